using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.V1;

namespace Skep.Networking.Tests.Routing;

public sealed class A_router_without_a_data_path : IDisposable
{
    private static readonly EndpointEntry Routes = new() { Key = "routes", Routes = new() { ServiceId = "web" } };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");
    private readonly List<string> _calls = [];
    private readonly RouteConnector _connector = new(Task.Run, TimeProvider.System);
    private string? _problem;
    private ulong _index;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Gets_the_saved_entries_at_once_and_then_the_changes_that_concern_it()
    {
        await using (NodeNetwork before = Start())
        {
            await ApplyAsync(before, new() { Complete = true, Put = { Routes, Wanted.Sample.Node(1) } });
            await ApplyAsync(before, new() { Put = { Entry("one", "other") } });
        }
        _calls.Clear();
        await using NodeNetwork network = Start();

        await ApplyAsync(network, new() { Put = { Wanted.Sample.Node(2), Routes } });
        await ApplyAsync(network, new() { Complete = true, Put = { Routes, Entry("two", "other") } });

        Assert.Equal(["put routes", "put one", "remove one", "put two"], _calls);
    }

    [Fact]
    public async Task Does_not_keep_an_update_from_the_node_when_it_fails()
    {
        _problem = "it does not respond";
        await using NodeNetwork network = Start();

        await ApplyAsync(network, new() { Complete = true, Put = { Entry("here", "self"), Entry("there", "other") } });

        Assert.True(network.IsRouted("here"));
        Assert.False(network.IsRouted("there"));
        Assert.Equal(_problem, Assert.Single(network.Statistics.Problems).Text);
    }

    [Fact]
    public async Task Has_a_saved_table_that_only_its_owner_can_read_even_if_the_file_was_deleted()
    {
        await using NodeNetwork network = Start();
        await ApplyAsync(network, new() { Complete = true });
        NodeNetwork.DeleteSavedTable(_directory.FullName);

        await ApplyAsync(network, new() { Put = { Routes } });

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_directory.FullName, "endpoints")));
    }

    [Theory]
    [InlineData("other", "127.0.0.2")]
    [InlineData("self", "127.0.0.2")]
    [InlineData("self", "127.0.0.1")]
    public async Task Reaches_a_process_at_the_address_of_its_node_and_a_local_one_also_on_the_loopback(string node, string listens)
    {
        using var process = new TcpListener(IPAddress.Parse(listens), 0);
        process.Start();
        await using NodeNetwork network = Start();
        await network.ServeAsync(TestMachines.Process("web"), IPAddress.Loopback, Ct);
        EndpointEntry entry = new(Entry("web", node)) { RouteTask = { HostAddress = "127.0.0.2" } };
        await ApplyAsync(network, new() { Complete = true, Put = { entry } });

        await using Stream stream = await _connector.ConnectAsync(entry.RouteTask, ((IPEndPoint)process.LocalEndpoint).Port, Ct);

        using Socket accepted = await process.AcceptSocketAsync(Ct);
        Assert.True(((NetworkStream)stream).Socket.NoDelay);
    }

    [Fact]
    public async Task Says_that_a_task_that_ended_before_it_got_a_route_is_not_running()
    {
        await using NodeNetwork network = Start();
        await network.ServeAsync(TestMachines.Process("web"), IPAddress.Loopback, Ct);
        await network.RemoveAsync("web", Ct);
        await ApplyAsync(network, new() { Complete = true, Put = { Entry("web", "self") } });

        IOException e = await Assert.ThrowsAsync<IOException>(
            async () => await _connector.ConnectAsync(Entry("web", "self").RouteTask, 80, Ct));

        Assert.Equal("the task is not running, or has no network", e.Message);
    }

    [Fact]
    public async Task Gives_up_on_a_task_that_does_not_accept()
    {
        // The kernel ignores connections while the backlog is full.
        using Socket listener = new(SocketType.Stream, ProtocolType.Tcp), waiting = new(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(0);
        int port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        await waiting.ConnectAsync(IPAddress.Loopback, port, Ct);
        Assert.True(listener.Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead));
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var connector = new RouteConnector(Task.Run, time);

        Task connecting = connector.ConnectAsync(new() { NodeId = "other", HostAddress = "127.0.0.1" }, port, Ct).AsTask();
        time.Advance(RouteConnector.ConnectTimeout);

        IOException e = await Assert.ThrowsAsync<IOException>(() => connecting);
        Assert.StartsWith($"connecting to port {port} timed out after 4 s", e.Message, StringComparison.Ordinal);
    }

    private static EndpointEntry Entry(string taskId, string nodeId) =>
        new() { Key = taskId, RouteTask = new() { TaskId = taskId, NodeId = nodeId } };

    private Task<string?> ServeAsync(TrafficChanges changes)
    {
        _calls.AddRange(changes.Items.Where(static item => item.Kind == TrafficItem.Types.Kind.Route)
            .Select(static item => $"{(item.Entry is null ? "remove" : "put")} {item.Key}"));
        _connector.Paths = changes.Paths!;
        return Task.FromResult(_problem);
    }

    private Task ApplyAsync(NodeNetwork network, EndpointUpdate update) =>
        network.ApplyAsync(new(update) { Version = new() { Index = ++_index } }, Ct);

    private NodeNetwork Start()
    {
        var network = new NodeNetwork(
            new() { Directory = _directory.FullName, NodeId = () => "self", IsRouter = true, ServeTraffic = ServeAsync },
            NullLogger.Instance);
        network.Start();
        return network;
    }
}

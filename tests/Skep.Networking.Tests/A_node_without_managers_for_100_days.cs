using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Linux;
using Skep.Networking.Dns;
using Skep.Networking.Tests.Dns;

namespace Skep.Networking.Tests;

/// <summary>That is longer than a timer's maximum of 49 days, and than 32 bits of milliseconds.</summary>
public sealed class A_node_without_managers_for_100_days : IDisposable
{
    private static readonly TimeSpan Outage = TimeSpan.FromDays(100);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");
    private readonly CancellationTokenSource _deadline = new(Limit);
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    public void Dispose()
    {
        _directory.Delete(recursive: true);
        _deadline.Dispose();
    }

    [Fact]
    [Slow]
    public async Task Keeps_its_table_and_its_published_ports_also_after_a_restart()
    {
        using TcpListener container = new(IPAddress.Parse("127.0.0.2"), 0), free = new(IPAddress.Loopback, 0);
        container.Start();
        free.Start();
        (IPEndPoint target, IPEndPoint published) = ((IPEndPoint)container.LocalEndpoint, (IPEndPoint)free.LocalEndpoint);
        free.Stop();
        var task = new SwarmTask
        {
            Id = "t",
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
            Endpoint = new() { Ports = { new PortConfig { PublishedPort = (uint)published.Port, TargetPort = (uint)target.Port } } },
        };
        await using (NodeNetwork running = Start(task))
        {
            await running.ServeAsync(task, target.Address, _deadline.Token);
            await running.ApplyAsync(
                new() { Complete = true, Version = new() { Epoch = 1, Index = 7 }, Put = { Entries.Service("net", "web", ["10.0.0.2"]) } },
                _deadline.Token);

            // This runs millions of timers, which is slow on a busy machine, and no wait for the node.
            _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            _time.Advance(Outage);
            _deadline.CancelAfter(Limit);

            await WorksAsync(running);
        }

        await using NodeNetwork restarted = Start(task);
        await WorksAsync(restarted);

        async Task WorksAsync(NodeNetwork network)
        {
            // A task without an address gets no traffic. This waits for a pass of the loop.
            await network.ServeAsync(new(task) { Id = "other" }, address: null, _deadline.Token);
            Assert.Equal((7UL, 1), (network.Statistics.TableIndex, network.Statistics.TableEntries));
            Assert.Empty(network.Statistics.Problems);
            using var client = new TcpClient();
            await client.ConnectAsync(published, _deadline.Token);
            using Socket accepted = await container.AcceptSocketAsync(_deadline.Token);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Resolves_the_names_of_services(bool tcp)
    {
        await using var server = new DnsTestServer();
        Assert.Equal(["127.0.7.2"], (await server.QueryAsync(Messages.Query("web"), tcp)).Records);

        server.Time.Advance(Outage);

        Assert.Equal(["127.0.7.2"], (await server.QueryAsync(Messages.Query("web"), tcp)).Records);
    }

    [Fact]
    public async Task Forwards_other_names()
    {
        await using var server = new DnsTestServer();
        using var resolver = new FakeResolver();
        server.Resolvers = [resolver.Address];
        server.Time.Advance(Outage);

        Task<Response> response = server.QueryAsync(Messages.Query("example.org"));
        await resolver.RespondAsync(ResponseCode.NoError, "192.0.2.7");

        Assert.Equal(["192.0.2.7"], (await response).Records);
    }

    [Fact]
    public void Still_retries_at_its_longest_delay()
    {
        TimeSpan first = TimeSpan.FromMilliseconds(200), longest = TimeSpan.FromSeconds(10);

        Assert.Equal(longest, Backoff.After((int)(Outage / first), first, longest));
    }

    private NodeNetwork Start(SwarmTask resumed)
    {
        var network = new NodeNetwork(new() { Directory = _directory.FullName, NodeId = () => "self", Time = _time }, NullLogger.Instance);
        network.Put(resumed);
        network.Start();
        return network;
    }
}

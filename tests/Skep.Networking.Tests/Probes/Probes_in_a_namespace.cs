using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Networking.Probes;
using Skep.V1;
using Outcome = Skep.V1.ConnectProbe.Types.Outcome;

namespace Skep.Networking.Tests.Probes;

/// <summary>The task is a process in a network namespace that has only a loopback link, with the subnet 10.9.0.0/24 on it.</summary>
[Needs(Need.Root, "iproute2")]
public sealed class Probes_in_a_namespace : IDisposable
{
    private static readonly OverlayNetwork Network =
        new("id", "back", 4097, new(IPNetwork.Parse("10.9.0.0/24"), IPAddress.Parse("10.9.0.1")), null, false, 1450);

    private readonly Process _task;

    public Probes_in_a_namespace()
    {
        const string Script = "ip link set lo up && ip addr add 10.9.0.2/24 dev lo && echo ready && exec cat";
        string[] arguments = ["--net", "sh", "-c", Script];
        _task = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("ready", _task.StandardOutput.ReadLine());
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _task.StandardInput.Close();
        _task.WaitForExit();
        _task.Dispose();
    }

    [Fact]
    public async Task Connect_from_there_and_list_its_listeners()
    {
        using Socket four = Bound(SocketType.Stream, "10.9.0.5:80"), six = Bound(SocketType.Stream, "[::1]:81");
        four.Listen();
        six.Listen();

        NetworkProbeResult result =
            await RunAsync(new() { Addresses = { "10.9.0.5", "10.9.0.6", "10.8.0.1" }, Port = 80, Listeners = true });

        Assert.Equal([Outcome.Connected, Outcome.Refused, Outcome.Unreachable], result.Connections.Select(static c => c.Outcome));
        Assert.Equal(["10.9.0.5:80", "[::1]:81"], result.Listeners);
    }

    [Theory]
    [InlineData("127.0.0.11:53")]
    [InlineData("10.9.0.1:53")]
    public async Task Query_the_engine_or_else_the_gateway(string address)
    {
        Assert.Equal("no DNS server is listening", (await RunAsync(new() { Name = "db" })).Lookup.Error);
        using Socket server = Bound(SocketType.Dgram, address);

        Task<NetworkProbeResult> probing = RunAsync(new() { Name = "db" });
        byte[] query = new byte[512];
        SocketReceiveFromResult received = await server.ReceiveFromAsync(query, new IPEndPoint(IPAddress.Any, 0), Ct);
        byte[] response = [.. query[..7], 1, .. query[8..received.ReceivedBytes], 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 10, 9, 0, 7];
        await server.SendToAsync(response, received.RemoteEndPoint, Ct);

        Assert.Equal(["10.9.0.7"], (await probing).Lookup.Addresses);
    }

    [Fact]
    public async Task Are_not_sent_if_the_process_does_not_have_the_address_of_the_task()
    {
        var probes = new TaskProbes(_task.Id, new(Network, IPAddress.Parse("10.8.0.2"), null), TimeProvider.System);

        NetworkException e = await Assert.ThrowsAsync<NetworkException>(() => probes.RunAsync(new() { Name = "db" }, null, _ => null, Ct));

        Assert.StartsWith("cannot enter the task's network namespace", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.9.0.3")]
    [InlineData("::1")]
    public async Task Measure_echo_replies_with_their_IP_header(string address)
    {
        var peer = IPAddress.Parse(address);
        using Socket socket = NamespaceThread.Run(_task.Id, () => TunnelEcho.OpenSocket(peer));

        Assert.Equal(1451, await new TunnelEcho(socket, peer, TimeProvider.System).LargestAsync([MtuSearch.Small, 1451], Ct));
    }

    private Task<NetworkProbeResult> RunAsync(NetworkProbeRequest request) =>
        new TaskProbes(_task.Id, new(Network, IPAddress.Parse("10.9.0.2"), null), TimeProvider.System)
            .RunAsync(request, null, _ => null, Ct);

    private Socket Bound(SocketType type, string address)
    {
        var local = IPEndPoint.Parse(address);
        Socket socket = NamespaceThread.Run(_task.Id, () => new Socket(local.AddressFamily, type, ProtocolType.Unspecified));
        socket.Bind(local);
        return socket;
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Skep.Networking.Model;
using Skep.Node.Agents;
using Skep.Node.DataPaths;
using Skep.Node.Services;

namespace Skep.Node.Tests.DataPaths;

public sealed class What_a_data_path_needs
{
    [Fact]
    public void Each_lack_is_named_with_its_fix()
    {
        (DataPathNeeds Machine, string Fix)[] cases =
        [
            (new() { IsPrivileged = false }, "run it as root"),
            (new() { Kernel = new(5, 4, 0) }, "Linux 5.4 is too old; upgrade to 5.10"),
            (new() { Nft = null }, "install the package nftables"),
            (new() { Nft = DataPathNeedsProbe.NftVersion("nftables v0.9.3 (Topsy)") }, "nft 0.9.3 is too old"),
            (new() { MissingModules = ["vxlan"] }, "modprobe vxlan"),
            (new() { AcceptsRules = false }, "modprobe -a nft_nat"),
            (new() { EngineSwarmPort = 4789 }, "run docker swarm leave, or choose another port on every node: --data-path-port 4790"),
            (new() { IsPortInUse = true }, "4789/udp is in use"),
        ];

        Assert.All(cases, static c => Assert.Contains(c.Fix, c.Machine.WhyUnmet(4789), StringComparison.Ordinal));
        Assert.Null(new DataPathNeeds { EngineSwarmPort = 4789 }.WhyUnmet(4790));
    }

    [Theory]
    [InlineData("{}", null)]
    [InlineData("""{"Swarm":{"LocalNodeState":"inactive"}}""", null)]
    [InlineData("""{"Swarm":{"LocalNodeState":"active"}}""", 4789)]
    [InlineData("""{"Swarm":{"LocalNodeState":"active","Cluster":{"DataPathPort":7777}}}""", 7777)]
    public void The_engine_reports_the_port_of_its_swarm_mode(string info, int? port) =>
        Assert.Equal(port, DataPathNeedsProbe.SwarmPort(JsonElement.Parse(info)));

    [Fact]
    public async Task Podman_is_not_asked_for_its_info_which_may_be_slow()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        using var podman = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        podman.Bind(new UnixDomainSocketEndPoint(path));
        podman.Listen();

        Task<int?> port = DataPathNeedsProbe.EngineSwarmPortAsync(path, ct);
        using Socket connection = await podman.AcceptAsync(ct);
        using var request = new StreamReader(new NetworkStream(connection));
        Assert.Equal("GET /_ping HTTP/1.1", await request.ReadLineAsync(ct));
        await connection.SendAsync("HTTP/1.1 200 OK\r\nLibpod-Api-Version: 5.4.2\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), ct);

        Assert.Null(await port);
    }

    [Fact]
    public void A_bound_port_is_found()
    {
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));

        Assert.True(DataPathNeedsProbe.IsBound(((IPEndPoint)socket.Client.LocalEndPoint!).Port));
        Assert.False(DataPathNeedsProbe.IsBound(0));
    }

    [Fact]
    public void Only_one_node_has_the_lock()
    {
        string name = $"skep.test.{Guid.NewGuid():N}";
        Assert.Equal(DataPathHolder.Nobody, DataPathLock.HolderOf("/one", name));

        using var held = DataPathLock.TryTake("/one", name);

        Assert.Null(DataPathLock.TryTake("/two", name));
        Assert.Equal(DataPathHolder.ThisNode, DataPathLock.HolderOf("/one", name));
        Assert.Equal(DataPathHolder.AnotherNode, DataPathLock.HolderOf("/two", name));
    }

    [Fact]
    public void A_worker_reserves_the_ports_of_a_manager_too()
    {
        Dictionary<PortKey, string> ports = OwnPorts.Of(new()
        {
            StateDirectory = "/state",
            JoinAddress = "192.0.2.1:4242",
            MetricsAddress = "127.0.0.1:9323",
            ServiceFlags = NodeServices.Parse("--coordination", "2181"),
        });

        Assert.Equal(
            ["2181/tcp", "4242/tcp", "4243/tcp", "4244/udp", "4789/udp", "7946/tcp", "7946/udp", "9323/tcp"],
            ports.Keys.Select(static port => $"{port}").Order(StringComparer.Ordinal));
        Assert.Equal("--coordination", ports[new(2181, IsUdp: false)]);
    }

    [Fact]
    public void A_broker_that_moves_its_peer_port_frees_the_default_one()
    {
        Dictionary<PortKey, string> ports = OwnPorts.Of(
            new() { StateDirectory = "/state", ServiceFlags = NodeServices.Parse("--streams", "9092", "--streams-peers", "0.0.0.0:5243") });

        Assert.Equal("--streams-peers", ports[new(5243, IsUdp: false)]);
        Assert.DoesNotContain(new PortKey(4243, IsUdp: false), ports);
    }
}

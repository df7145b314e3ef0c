using System.Net;
using System.Net.Sockets;
using Skep.Linux;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Networking.Tests.Routing;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking.Tests.Wanted;

/// <summary>The kernel runs them in a namespace without firewall rules, as after a flush.</summary>
[Needs(Need.Root, "iproute2")]
public sealed class The_filters_of_an_uplink : IDisposable
{
    private const string Own4 = "192.0.2.10", Own6 = "2001:db8::10";

    private readonly Namespace _machine = new();

    public The_filters_of_an_uplink() => _machine.Run($"""
        ip link add eth0 arp off type veth peer name switch
        ip link set switch up; ip link set eth0 up
        ip address add {Own4}/24 dev eth0; ip address add {Own6}/64 dev eth0 nodad
        ip route add local 172.17.0.0/16 dev lo
        """);

    [Theory]
    [InlineData(Own4)]
    [InlineData(Own6)]
    public void Drop_only_the_ports_of_tasks_among_600_ranges(string own)
    {
        IEnumerable<int> separate = Enumerable.Range(0, 599).Select(static n => 2000 + (2 * n));
        int[] guarded = [2000, 3196, 10_000, 10_500, 10_999], others = [22, 1999, 2001, 9999, 11_000];

        Assert.Empty(Apply(ProcessesOn([.. separate, .. Enumerable.Range(10_000, 1000)])));

        Assert.Equal(others, guarded.Concat(others).Where(port => Leaves(own, port)));
    }

    [Fact]
    public void Drop_only_the_addresses_of_1300_containers()
    {
        static LocalTask OnDefaultBridge(int n) =>
            Sample.Process(n, Sample.Web) with { IsOnHost = false, Address = IPAddress.Parse($"172.17.{n / 100}.{1 + (n % 100)}") };

        Assert.Empty(Apply(Encrypted([.. Enumerable.Range(0, 1300).Select(OnDefaultBridge)])));

        Assert.False(Leaves("172.17.0.1", 80));
        Assert.False(Leaves("172.17.12.100", 80));
        Assert.True(Leaves("172.17.12.101", 80));
        Assert.True(Leaves(Own4, 80));
    }

    [Theory]
    [InlineData("192.0.2.99", "169.254.64.16", "198.51.100.1")]
    [InlineData("2001:db8::99", "fd53:6b65:7000::10", "2001:db8:1::1")]
    public async Task Drop_the_ICMP_error_that_quotes_an_undeliverable_request_of_a_peer(string client, string onTransit, string other)
    {
        using var peer = new Namespace();
        _machine.Run($"""
            echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
            ip link add sk-transit address 02:00:00:00:00:01 type veth peer name eth0 address 02:00:00:00:00:01 netns {peer.Id}
            ip link set sk-transit up
            ip route add unreachable {onTransit}; ip route add unreachable {other}
            """);
        peer.Run($"""
            ip link set eth0 arp off up; ip address add {client} dev eth0
            ip route add {onTransit} dev eth0; ip route add {other} dev eth0
            """);
        Assert.Empty(Apply(Encrypted([])));
        AddressFamily family = IPAddress.Parse(client).AddressFamily;
        using Socket socket = NamespaceThread.Run(peer.Id, () => new Socket(family, SocketType.Dgram, ProtocolType.Udp));
        await Poll.UntilAsync(() => peer.Run("ip address show tentative").Length == 0);

        socket.SendTo(new byte[100], new IPEndPoint(IPAddress.Parse(other), 8080));
        Assert.Equal("dropped 0", Drops());
        socket.SendTo(new byte[100], new IPEndPoint(IPAddress.Parse(onTransit), 8080));

        await Poll.UntilAsync(() => Drops() == "dropped 1");
    }

    [Fact]
    public async Task Let_a_process_retransmit_over_TCP_as_after_any_loss()
    {
        using var outside = new Namespace();
        _machine.Run($"ip link set eth0 arp on; ip link set switch netns {outside.Id}");
        outside.Run("ip address add 192.0.2.99/24 dev switch; ip link set switch up");
        using Socket listener = NamespaceThread.Run(_machine.Id, static () => new Socket(SocketType.Stream, ProtocolType.Tcp));
        using Socket client = NamespaceThread.Run(outside.Id, static () => new Socket(SocketType.Stream, ProtocolType.Tcp));
        listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        listener.Listen();
        await client.ConnectAsync(IPAddress.Parse(Own4), 80);
        using Socket server = await listener.AcceptAsync();
        Assert.Empty(Apply(Encrypted([Sample.Process(0, Sample.Web, target: 80)])));

        server.Send(new byte[1]);

        // A socket that learns of the drop only probes, and gives up sooner than the node may repair its rules.
        await Poll.UntilAsync(() => _machine.Run("ss --no-header --tcp --info").Contains("retrans:", StringComparison.Ordinal));
        Assert.Equal(0, client.Available);
        Assert.Empty(Apply(Sample.State().With()));
        await Poll.UntilAsync(() => client.Available == 1);
    }

    [Fact]
    public void Report_more_ports_than_a_program_holds()
    {
        List<string> errors = Apply(ProcessesOn([.. Enumerable.Range(1000, 700).Select(static n => 2 * n)]));

        Assert.Contains("the kernel accepts 4096; publish consecutive ports", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Are_not_added_to_a_link_that_has_only_link_local_addresses()
    {
        _machine.Run("ip link add veth1 type veth peer name container");
        WantedState state = ProcessesOn([53]);
        (string, IPAddress)[] ofVeth = [("veth1", IPAddress.Parse("169.254.7.7")), ("veth1", IPAddress.Parse("fe80::7"))];
        state.SetHost(Sample.Host() with { Addresses = [.. Sample.Host().Addresses, .. ofVeth] });

        Assert.Empty(Apply(state.With()));

        Assert.Empty(_machine.Run("tc filter show dev veth1 egress"));
        Assert.False(Leaves(Own4, 53));
    }

    [Fact]
    public void Are_removed_by_a_daemon_that_starts_after_encryption_was_turned_off()
    {
        Assert.Empty(Apply(ProcessesOn([53])));
        Assert.False(Leaves(Own4, 53));

        Assert.Empty(Apply(Sample.State().With()));

        Assert.True(Leaves(Own4, 53));
    }

    public void Dispose() => _machine.Dispose();

    private static WantedState ProcessesOn(int[] ports) =>
        Encrypted([.. ports.Select(static port => Sample.Process(port, new PortKey(port, IsUdp: true), target: port))]);

    private static WantedState Encrypted(LocalTask[] tasks)
    {
        WantedState state = Sample.State([.. tasks.SelectMany(static t => t.Ingress.Keys).Distinct().Select(static p => Sample.Port(p))]);
        state.SetDataPath(Sample.Path, EncryptionPhase.Require);
        return state.With(tasks);
    }

    private List<string> Apply(WantedState state) => NamespaceThread.Run(_machine.Id, () =>
    {
        (UplinkGuard guard, SyncReport report, Changes none) = (new(), new(), new([], []));
        guard.RemoveUnwanted(state.Objects, none, report);
        guard.Install(state.Objects, none, rewrite: false, report);
        return report.Errors.Concat(report.FilterErrors).ToList();
    });

    private bool Leaves(string address, int port)
    {
        var source = new IPEndPoint(IPAddress.Parse(address), port);
        using Socket socket = NamespaceThread.Run(_machine.Id, () => new Socket(source.AddressFamily, SocketType.Dgram, ProtocolType.Udp));
        socket.Bind(source);
        string before = Drops();
        socket.SendTo(new byte[1], IPEndPoint.Parse(source.Address.IsIPv6() ? "[2001:db8::99]:9" : "192.0.2.99:9"));
        return Drops() == before;
    }

    private string Drops() => _machine.Run("tc -s qdisc show dev eth0 | grep -A 1 clsact | grep -o 'dropped [0-9]*'");
}

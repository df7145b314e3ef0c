using System.Net;
using System.Net.Sockets;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Networking.Tests.Wanted;
using Skep.Specs;
using Skep.V1;

namespace Skep.Networking.Tests.Routing;

/// <summary>
/// Nodes on one switch, as strict as a machine gets: no default route, a reverse path filter, and a firewall that drops by default.
/// </summary>
internal sealed class TestMachines : IDisposable
{
    private const string Strict = """
        echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter
        iptables -P INPUT DROP; iptables -P FORWARD DROP
        iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -p udp --dport 4789 -j ACCEPT
        iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT
        """;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");
    private readonly List<IDisposable> _owned = [];
    private readonly List<NodeProcess> _nodes = [];
    private ulong _index;

    public TestMachines(int count)
    {
        Namespace network = Own(new Namespace());
        network.Run("ip link add switch type bridge; ip link set switch up");
        Hosts = [.. Enumerable.Range(0, count).Select(_ => Own(new Namespace()))];
        foreach ((int n, Namespace host) in Hosts.Index())
        {
            network.Attach(host, "switch", AddressOf(n));
            host.Run(Strict);
            _nodes.Add(Start(n));
        }
    }

    public Namespace[] Hosts { get; }

    public NodeProcess this[int n] => _nodes[n];

    public static string AddressOf(int n) => Sample.Node(n).Node.TunnelAddress;

    public static SwarmTask Container(string id) => new()
    {
        Id = id,
        Spec = new() { Container = new() },
        DesiredState = TaskState.Running,
        Status = new() { State = TaskState.Running },
    };

    public static SwarmTask Process(string id) => new(Container(id)) { Spec = new() { Generic = new() } };

    /// <summary>A container with the address 10.0.N.2, on a network with the bridge sk-b100N.</summary>
    public static SwarmTask OnOverlay(string id, int n, bool isInternal)
    {
        var network = new Network
        {
            Id = $"net{n}",
            Spec = new() { Annotations = new() { Name = $"net{n}" }, Internal = isInternal },
            DriverState = new() { Name = OverlayNetworks.Driver, Options = { [OverlayNetworks.VxlanOption] = $"{0x1000 + n}" } },
            Ipam = new() { Configs = { new IPAMConfig { Subnet = $"10.0.{n}.0/24", Gateway = $"10.0.{n}.1" } } },
        };
        return new(Container(id)) { Networks = { new NetworkAttachment { Network = network, Addresses = { $"10.0.{n}.2/24" } } } };
    }

    /// <summary>Does what an engine would for a container with the address SUBNET.2.</summary>
    public Namespace AddContainer(int n, string bridge, string subnet, bool hasDefaultRoute = true)
    {
        Namespace container = Own(new Namespace());
        Hosts[n].Run($"ip link add {bridge} type bridge; ip address add {subnet}.1/24 dev {bridge}; ip link set {bridge} up");
        Hosts[n].Attach(container, bridge, $"{subnet}.2", mtu: bridge == "docker0" ? 1500 : Sample.Path.Mtu);
        container.Run(hasDefaultRoute ? $"ip route add default via {subnet}.1" : "");
        return container;
    }

    /// <summary>Sends every client more than a packet holds, and then a name.</summary>
    public void Serve(Namespace where, string address, string name)
    {
        Socket listener = Own(where.Listen(IPEndPoint.Parse(address)));
        _ = Task.Run(async () =>
        {
            // It ends with the exception of the closed listener.
            while (true)
            {
                using Socket client = await listener.AcceptAsync();
                await client.SendAsync(Encoding.ASCII.GetBytes($"{new string('x', 10_000)}\n{name}"));
            }
        });
    }

    /// <summary>Gives a node the complete table: all nodes, and these entries.</summary>
    public Task ApplyAsync(int n, params RouteTaskEntry[] tasks) => this[n].ApplyAsync(new()
    {
        Complete = true,
        Version = new() { Index = ++_index },
        Put =
        {
            Enumerable.Range(0, Hosts.Length).Select(static peer => new EndpointEntry(Sample.Node(peer)) { Node = { Number = 0 } }),
            tasks.Select(static task => new EndpointEntry { Key = task.TaskId, RouteTask = task }),
        },
    });

    /// <summary>Kills a node's daemon, and starts one that does nothing until it gets a table.</summary>
    public void Restart(int n)
    {
        _nodes[n].Dispose();
        _nodes[n] = Start(n);
    }

    public void Dispose()
    {
        _nodes.ForEach(static node => node.Dispose());
        _owned.ForEach(static owned => owned.Dispose());
        _directory.Delete(recursive: true);
    }

    private NodeProcess Start(int n) => new(Hosts[n], $"node{n}", AddressOf(n), _directory.CreateSubdirectory($"{n}").FullName);

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Add(owned);
        return owned;
    }
}

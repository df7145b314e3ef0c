using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking.Tests.Wanted;

/// <summary>A small cluster as node 0 sees it. Network n has the subnets 10.0.n.0/24 and fd00:n::/64.</summary>
internal static class Sample
{
    public static readonly DataPath Path = new(IPAddress.Parse("192.0.2.10"), 4789, "eth0", 1500);

    public static readonly PortKey Web = new(8080, IsUdp: false);

    public static HostFacts Host(params (PortKey, IPAddress)[] listeners) =>
        new([("eth0", Path.Address), ("eth0", IPAddress.Parse("2001:db8::10"))], listeners.ToHashSet(), HasIPv6: true);

    public static WantedState State(params EndpointEntry[] entries)
    {
        var state = new WantedState("node0");
        state.SetDataPath(Path);
        state.SetHost(Host());
        Array.ForEach(entries, entry => state.Change(null, entry));
        return state;
    }

    public static OverlayNetwork Network(int n) => new(
        $"net{n}", $"net{n}", 4097 + (uint)n, new(IPNetwork.Parse($"10.0.{n}.0/24"), IPAddress.Parse($"10.0.{n}.1")),
        new(IPNetwork.Parse($"fd00:{n}::/64"), IPAddress.Parse($"fd00:{n}::1")), IsInternal: n == 2, MaxMtu: 65535);

    public static EndpointEntry Node(int n, int port = 4789) => new()
    {
        Key = $"node{n}",
        Node = new() { NodeId = $"node{n}", TunnelAddress = $"192.0.2.{10 + n}", TunnelPort = (uint)port, Number = 100 + (uint)n },
    };

    public static EndpointEntry Service(int network, int s) => new()
    {
        Key = $"net{network}/service{s}",
        Service = new()
        {
            NetworkId = $"net{network}",
            ServiceId = $"service{s}",
            VirtualIps = { $"10.0.{network + (s / 50 * 10)}.{200 + (s % 50)}", $"fd00:{network}::1:{s}" },
        },
    };

    public static EndpointEntry Task(int network, int service, int t, int node, bool serving = true) => new()
    {
        Key = $"net{network}/task{t}",
        Task = new()
        {
            NetworkId = $"net{network}",
            ServiceId = $"service{service}",
            TaskId = $"task{t}",
            NodeId = $"node{node}",
            Addresses = { $"10.0.{network}.{t}", $"fd00:{network}::{t}" },
            Serving = serving,
        },
    };

    public static EndpointEntry Port(PortKey port, bool local = false, bool ipv6 = false) => new()
    {
        Key = $"{port}",
        Port = new() { ServiceId = "service0", Port = (uint)port.Port, Udp = port.IsUdp, Local = local, Ipv6 = ipv6 },
    };

    public static EndpointEntry PortNode(PortKey port, int node, int tasks) => new()
    {
        Key = $"{port}/node{node}",
        PortNode = new() { Port = (uint)port.Port, Udp = port.IsUdp, NodeId = $"node{node}", Tasks = (uint)tasks },
    };

    public static EndpointEntry RouteTask(int t, int node, params uint[] ports) => new()
    {
        Key = $"route/task{t}",
        RouteTask = new() { TaskId = $"task{t}", ServiceId = "service0", NodeId = $"node{node}", Ports = { ports } },
    };

    /// <summary>A running container of service 0, whose published ports lead to its port 80.</summary>
    public static LocalTask Container(int network, int t, params PortKey[] ports) => new(
        $"task{t}", "service0", [new(Network(network), IPAddress.Parse($"10.0.{network}.{t}"), IPAddress.Parse($"fd00:{network}::{t}"))],
        ports.ToDictionary(p => p, _ => 80), [new(81, IsUdp: false)], IsOnHost: false, UsesBuiltIns: false)
    {
        Address = IPAddress.Parse($"10.0.{network}.{t}"),
    };

    public static LocalTask Process(int t, PortKey port, int target = 80) =>
        new($"task{t}", "service0", [], new Dictionary<PortKey, int> { [port] = target }, [], IsOnHost: true, UsesBuiltIns: false)
        {
            Address = IPAddress.Loopback,
        };

    public static WantedState With(this WantedState state, params LocalTask[] tasks)
    {
        Array.ForEach(tasks, task => state.SetTask(task.Id, task));
        state.Commit();
        return state;
    }

    /// <summary>The values of a map, sorted.</summary>
    public static string[] Values(this WantedState state, string map) =>
        [.. state.Objects.All<Element>().Where(e => e.Set == map).Select(e => e.Value!).Order(StringComparer.Ordinal)];
}

using System.Net;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>Another node that this one can reach through a tunnel.</summary>
/// <param name="Endpoint">Where the tunnels send to: its data path's address, or its address inside WireGuard.</param>
internal sealed record Peer(NodeEntry Entry, IPEndPoint Endpoint)
{
    public uint Mark => Marks.ViaPeer | Entry.Number;

    public IPAddress TransitAddress(bool ipv6) => Reserved.TransitAddress(Entry.Number, ipv6);
}

/// <summary>The inputs of the wanted state, indexed: the endpoint table, the local tasks and the machine. Pure.</summary>
internal sealed class NodeView(string nodeId)
{
    private int _ipv6Ports;

    public string NodeId => nodeId;

    public DataPath? Path { get; set; }

    public EncryptionPhase Encryption { get; set; }

    public HostFacts Host { get; set; } = HostFacts.None;

    public Dictionary<string, NodeEntry> Nodes { get; } = [];

    public HashSet<string> KnownNetworks { get; } = [];

    public Dictionary<(string Network, string Service), ServiceEntry> Services { get; } = [];

    public Dictionary<(string Network, string Service), HashSet<TaskEntry>> TasksOfService { get; } = [];

    public Dictionary<string, HashSet<TaskEntry>> TasksOfNode { get; } = [];

    /// <summary>The entries of each task, one for each of its networks.</summary>
    public Dictionary<string, HashSet<EndpointEntry>> EntriesOfTask { get; } = [];

    public Dictionary<PortKey, PortEntry> Ports { get; } = [];

    public Dictionary<PortKey, HashSet<PortNodeEntry>> NodesOfPort { get; } = [];

    public Dictionary<string, HashSet<PortKey>> PortsOfNode { get; } = [];

    public Dictionary<string, LocalTask> LocalTasks { get; } = [];

    public Dictionary<PortKey, HashSet<string>> LocalTasksOfPort { get; } = [];

    /// <summary>The entries of this node's tasks that are targets of routes, by task.</summary>
    public Dictionary<string, RouteTaskEntry> LocalRouteTasks { get; } = [];

    /// <summary>Those of the other nodes. Only a router gets them.</summary>
    public Dictionary<string, HashSet<RouteTaskEntry>> RouteTasksOfNode { get; } = [];

    /// <summary>Whether a route leads to a process, whose listening sockets then matter.</summary>
    public bool HasRoutedHostTask => LocalRouteTasks.Keys.Any(id => LocalTasks.GetValueOrDefault(id)?.IsOnHost == true);

    /// <summary>The networks of the local tasks, with their number.</summary>
    public Dictionary<string, (OverlayNetwork Network, int Tasks)> LocalNetworks { get; } = [];

    /// <summary>The published ports that something else on this machine uses.</summary>
    public HashSet<PortKey> Conflicts { get; } = [];

    /// <summary>Whether published ports cross the transit link over IPv6, too.</summary>
    public bool HasTransit6 => Host.HasIPv6 && (_ipv6Ports > 0 || Path?.IsIPv6 == true);

    public static PortKey KeyOf(PortEntry port) => new((int)port.Port, port.Udp);

    public static PortKey KeyOf(PortNodeEntry port) => new((int)port.Port, port.Udp);

    /// <summary>A node's address inside WireGuard; null if it has none.</summary>
    public static IPAddress? InnerAddressOf(NodeEntry node) =>
        node.Wireguard is { } peer ? Addresses.Parse([peer.Address]).OfFamily(ipv6: false) : null;

    /// <summary>Null for this node, an unknown one, and one that the tunnels cannot send to.</summary>
    public Peer? PeerOf(string id) =>
        id != nodeId && Nodes.GetValueOrDefault(id) is { Number: > 0, TunnelPort: > 0 and <= IPEndPoint.MaxPort } node
        && DestinationOf(node) is { } address
            ? new(node, new(address, (int)node.TunnelPort))
            : null;

    /// <summary>This node knows first, and without managers, that one of its own tasks is stopping or has ended.</summary>
    public bool IsServing(TaskEntry task) =>
        task.Serving && (task.NodeId != nodeId || LocalTasks.GetValueOrDefault(task.TaskId) is { IsWithdrawn: false });

    /// <summary>Adds an entry of the table to the indexes, or removes it.</summary>
    public void Set(EndpointEntry entry, bool isPresent)
    {
        void Index<TKey, TValue>(Dictionary<TKey, TValue> index, TKey key, TValue value)
            where TKey : notnull
        {
            index.Remove(key);
            if (isPresent)
            {
                index.Add(key, value);
            }
        }

        switch (entry)
        {
            case { Node: { } node }:
                Index(Nodes, node.NodeId, node);
                break;
            case { Network: { } network }:
                _ = isPresent ? KnownNetworks.Add(network.NetworkId) : KnownNetworks.Remove(network.NetworkId);
                break;
            case { Service: { } service }:
                Index(Services, (service.NetworkId, service.ServiceId), service);
                break;
            case { Task: { } task }:
                TasksOfService.Set((task.NetworkId, task.ServiceId), task, isPresent);
                TasksOfNode.Set(task.NodeId, task, isPresent);
                EntriesOfTask.Set(task.TaskId, entry, isPresent);
                break;
            case { Port: { Port: > 0 and <= IPEndPoint.MaxPort } port }:
                Index(Ports, KeyOf(port), port);
                _ipv6Ports += !port.Ipv6 ? 0 : isPresent ? 1 : -1;
                break;
            case { PortNode: { } node }:
                NodesOfPort.Set(KeyOf(node), node, isPresent);
                PortsOfNode.Set(node.NodeId, KeyOf(node), isPresent);
                break;
            case { RouteTask: { } task } when task.NodeId == nodeId:
                Index(LocalRouteTasks, task.TaskId, task);
                break;
            case { RouteTask: { } task }:
                RouteTasksOfNode.Set(task.NodeId, task, isPresent);
                break;
        }
    }

    /// <summary>Adds a local task to the indexes, or removes it.</summary>
    public void Set(LocalTask task, bool isPresent)
    {
        _ = isPresent ? LocalTasks.TryAdd(task.Id, task) : LocalTasks.Remove(task.Id);
        foreach (PortKey port in task.Ingress.Keys)
        {
            LocalTasksOfPort.Set(port, task.Id, isPresent);
        }
        foreach (OverlayNetwork network in task.Attachments.Select(static a => a.Network))
        {
            int tasks = LocalNetworks.GetValueOrDefault(network.Id).Tasks + (isPresent ? 1 : -1);
            LocalNetworks[network.Id] = (network, tasks);
            if (tasks == 0)
            {
                LocalNetworks.Remove(network.Id);
            }
        }
    }

    private IPAddress? DestinationOf(NodeEntry node) => (Path, Encryption) switch
    {
        (null, _) => null,
        (_, >= EncryptionPhase.Send) => InnerAddressOf(node),
        ({ } path, _) => Addresses.Parse([node.TunnelAddress]).OfFamily(path.IsIPv6),
    };
}

using System.Net;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>Where a router's socket connects to.</summary>
/// <param name="PeerMark">The mark that routes it to a peer, through the transit link; null for a direct connection.</param>
internal sealed record RouteTarget(IPEndPoint Address, uint? PeerMark = null);

/// <summary>Both ends of a connection from a router to a task: where it goes, and what the task's node translates. Pure.</summary>
internal static class RoutePlan
{
    /// <summary>The state that lets the routers of other nodes reach the local tasks, whether or not these are serving.</summary>
    public static IEnumerable<KernelObject> OfLocalTasks(NodeView view)
    {
        (IPEndPoint Name, IPEndPoint Target)[] ports =
        [
            .. from entry in view.LocalRouteTasks.Values
               let task = view.LocalTasks.GetValueOrDefault(entry.TaskId)
               where task?.RoutedAddress?.IsIPv6() == false
               from port in entry.Ports.Where(static p => p is > 0 and <= IPEndPoint.MaxPort).Distinct().Select(static p => (int)p)
               select (RouteAddress.Of(task.Id, port), new IPEndPoint(TranslatedAddress(view.Host, task, port), port)),
        ];
        if (view.LocalRouteTasks.Count > 0)
        {
            yield return new Demand(IPv6: false);
        }

        // If two ports have the same name, neither is reachable: a request must never go to another service.
        foreach ((IPEndPoint name, IPEndPoint target) in ports.GroupBy(static p => p.Name).Where(static g => g.Count() == 1)
            .Select(static g => g.First()))
        {
            yield return new Element("routed", $"{name.Address} . {name.Port}", $"{target.Address} . {target.Port}");
            if (IPAddress.IsLoopback(target.Address))
            {
                yield return TransitSetting.RoutesToLoopback;
            }
        }
    }

    /// <summary>The part of a node's view that its router needs.</summary>
    public static RoutePaths PathsOf(NodeView view)
    {
        var paths = new RoutePaths
        {
            NodeId = view.NodeId,
            HasDataPath = view.Path is not null,
            IsEncrypted = view.Encryption >= EncryptionPhase.Send,
        };
        foreach (string nodeId in view.RouteTasksOfNode.Keys.Where(view.Nodes.ContainsKey))
        {
            paths.PeerMarks[nodeId] = view.PeerOf(nodeId)?.Mark ?? 0;
        }
        foreach (LocalTask task in view.LocalTasks.Values.Where(static t => t.RoutedAddress is not null))
        {
            paths.LocalAddresses[task.Id] = $"{task.RoutedAddress}";
        }
        foreach (int port in view.Host.Listeners.Where(static l => !l.Port.IsUdp).Select(static l => l.Port.Port))
        {
            if (BoundAddress(view.Host, port) is { } address)
            {
                paths.BoundAddresses[(uint)port] = $"{address}";
            }
        }
        return paths;
    }

    /// <summary>Where this node's router reaches a task's port. If a target refuses the connection, the next one is tried.</summary>
    /// <exception cref="IOException">There is no path; the message says what is missing.</exception>
    public static RouteTarget[] TargetsOf(RoutePaths paths, RouteTaskEntry task, int port)
    {
        if (port is <= 0 or > IPEndPoint.MaxPort)
        {
            throw new IOException($"invalid port {port}: expected 1 to {IPEndPoint.MaxPort}");
        }
        IPAddress[] host = Addresses.Parse([task.HostAddress]);
        RouteTarget[] Direct(IEnumerable<IPAddress> addresses) => [.. addresses.Distinct().Select(a => new RouteTarget(new(a, port)))];
        static IPAddress? Parse(string? address) => address is null ? null : IPAddress.Parse(address);
        if (task.NodeId == paths.NodeId)
        {
            return Parse(paths.LocalAddresses.GetValueOrDefault(task.TaskId)) switch
            {
                null => throw new IOException("the task is not running, or has no network"),
                var own when IPAddress.IsLoopback(own) =>
                    Direct([Parse(paths.BoundAddresses.GetValueOrDefault((uint)port)) ?? own, .. host]),
                var own => Direct([own]),
            };
        }
        if (paths.PeerMarks.GetValueOrDefault(task.NodeId) is > 0 and var mark)
        {
            return [new(RouteAddress.Of(task.TaskId, port), mark)];
        }
        if (paths.IsEncrypted)
        {
            throw new IOException(
                "traffic between nodes is encrypted, and the router's or the task's node cannot take part; see swarmctl cluster status");
        }
        return host.Length > 0 ? Direct(host) : throw new IOException(
            !paths.HasDataPath
                ? "the router's node has no data path, which it needs to reach containers on other nodes; `swarmctl node inspect` shows why"
            : paths.PeerMarks.ContainsKey(task.NodeId)
                ? "the data paths of the router's node and the task's node have different address families; give all nodes IPv4 or all "
                    + "IPv6 addresses with --data-path-addr"
            : $"the task's node has no data path, so only a router on that node reaches its containers; `swarmctl node inspect "
                + $"{task.NodeId}` shows why");
    }

    private static IPAddress TranslatedAddress(HostFacts host, LocalTask task, int port)
    {
        var key = new PortKey(port, IsUdp: false);
        return !IPAddress.IsLoopback(task.RoutedAddress!) ? task.RoutedAddress!
            : host.ListensOnAll(key, new(IsIPv6: false)) ? Reserved.Self4
            : BoundAddress(host, port) ?? (host.Listeners.Contains((key, IPAddress.Loopback)) ? IPAddress.Loopback : Reserved.Self4);
    }

    private static IPAddress? BoundAddress(HostFacts host, int port) => host.BoundAddress(new(port, IsUdp: false), new(IsIPv6: false));
}

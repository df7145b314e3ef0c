using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>Computes a node's table from scratch, for the objects that the simulation makes. It shares no code with the manager.</summary>
internal static class ExpectedTable
{
    /// <summary>The entries, without keys.</summary>
    public static List<EndpointEntry> Of(string nodeId, IStoreLists store, IReadOnlySet<string> withdrawn)
    {
        var nodes = store.List<Node>().Where(n => DataPathLabels.EndpointOf(n) is not null).ToDictionary(n => n.Id);
        SwarmTask[] tasks =
        [
            .. store.List<SwarmTask>()
                .Where(t => nodes.ContainsKey(t.NodeId) && t.Status.State is >= TaskState.Assigned and <= TaskState.Running),
        ];
        bool IsUp(SwarmTask t) => nodes[t.NodeId].Status.State != NodeStatus.Types.State.Down;
        bool IsWanted(SwarmTask t) => t.DesiredState < TaskState.Shutdown;
        bool MayRun(SwarmTask t) => IsWanted(t) && t.DesiredState != TaskState.Ready;
        bool IsStopping(SwarmTask t) => !IsWanted(t) && t.Status.State >= TaskState.Starting;
        bool IsServing(SwarmTask t) => t.Status.State == TaskState.Running && IsWanted(t) && IsUp(t) && !withdrawn.Contains(t.Id);
        IEnumerable<(Network Network, NetworkAttachmentConfig Config)> Attached(Service s) =>
            from config in s.Spec.Task.Networks
            from network in store.List<Network>()
            where IsSupported(network) && (config.Target == network.Id || config.Target == network.Spec.Annotations.Name)
            select (network, config);

        List<EndpointEntry> entries = [];
        foreach (Network network in tasks.Where(t => t.NodeId == nodeId).SelectMany(t => t.Networks, (_, a) => a.Network)
            .Where(IsSupported).DistinctBy(n => n.Id))
        {
            entries.Add(new() { Network = new() { NetworkId = network.Id, Name = network.Spec.Annotations.Name } });
            SwarmTask[] members =
            [
                .. tasks.Where(t => t.Networks.Any(a => a.Network.Id == network.Id))
                    .OrderBy(t => (IsUp(t), MayRun(t), IsStopping(t), t.Meta.CreatedAt.ToDateTimeOffset()))
                    .ThenBy(t => t.Id, StringComparer.Ordinal),
            ];
            string[] AddressesOf(SwarmTask t) => [.. t.Networks.First(a => a.Network.Id == network.Id).Addresses.Select(Plain)];
            entries.AddRange(members
                .Where((t, i) => !members.Skip(i + 1).SelectMany(AddressesOf).Intersect(AddressesOf(t)).Any())
                .Select(t => new EndpointEntry
                {
                    Task = new()
                    {
                        NetworkId = network.Id,
                        TaskId = t.Id,
                        ServiceId = t.ServiceId,
                        NodeId = t.NodeId,
                        Name = $"{t.ServiceId}.1.{t.Id}",
                        Addresses = { AddressesOf(t) },
                        Serving = IsServing(t),
                    },
                }));
            entries.AddRange(
                from service in store.List<Service>()
                let configs = Attached(service).Where(a => a.Network.Id == network.Id).Select(a => a.Config)
                where configs.Any() || members.Any(t => t.ServiceId == service.Id)
                select new EndpointEntry
                {
                    Service = new()
                    {
                        NetworkId = network.Id,
                        ServiceId = service.Id,
                        Name = service.Id,
                        HasOneTask = true,
                        Aliases = { configs.SelectMany(c => c.Aliases).Distinct() },
                        VirtualIps = { service.Endpoint.VirtualIps.Where(v => v.NetworkId == network.Id).Select(v => Plain(v.Addr)) },
                    },
                });
        }

        foreach ((Service service, PortConfig port) in store.List<Service>()
            .Where(s => s.Spec.Annotations.Labels.ContainsKey("skep.ingress"))
            .OrderBy(s => !s.Endpoint.Spec.Equals(s.Spec.Endpoint)).ThenBy(s => s.Id, StringComparer.Ordinal)
            .SelectMany(s => s.Endpoint.Ports, (service, port) => (service, port))
            .Where(p => p.port.PublishMode == PublishMode.Ingress && p.port.Protocol != Protocol.Sctp).DistinctBy(p => p.port))
        {
            bool udp = port.Protocol == Protocol.Udp;
            entries.Add(new()
            {
                Port = new()
                {
                    ServiceId = service.Id,
                    ServiceName = service.Id,
                    Port = port.PublishedPort,
                    Udp = udp,
                    Local = service.Spec.Annotations.Labels["skep.ingress"] == "local",
                    Ipv6 = Attached(service).Any(a => a.Network.Ipam.Configs.Count == 2),
                },
            });
            entries.AddRange(tasks.Where(t => t.ServiceId == service.Id && IsServing(t) && t.Endpoint.Ports.Contains(port))
                .CountBy(t => t.NodeId)
                .Select(n => new EndpointEntry
                {
                    PortNode = new() { Port = port.PublishedPort, Udp = udp, NodeId = n.Key, Tasks = (uint)n.Value },
                }));
        }

        string[] routers =
        [
            .. from node in store.List<Node>()
               where node.Description.Engine.Labels.ContainsKey("skep.router")
               where node.Role == NodeRole.Manager || SharedKinds.Routing.All(store).Any(s => s.Value.RouterNodeIds.Contains(node.Id))
               select node.Id,
        ];
        entries.AddRange(RouteEntries(store, withdrawn)
            .Where(e => routers.Contains(nodeId) || (routers.Length > 0 && e.RouteTask?.NodeId == nodeId)));

        foreach (Node node in entries.Count > 0 || routers.Contains(nodeId) ? nodes.Values.ToArray() : [])
        {
            IPEndPoint tunnel = DataPathLabels.EndpointOf(node)!;
            entries.Add(new()
            {
                Node = new()
                {
                    NodeId = node.Id,
                    Hostname = node.Description.Hostname,
                    TunnelAddress = tunnel.Address.ToString(),
                    TunnelPort = (uint)tunnel.Port,
                },
            });
        }
        return entries;
    }

    private static IEnumerable<EndpointEntry> RouteEntries(IStoreLists store, IReadOnlySet<string> withdrawn)
    {
        var declared = store.List<Service>().Where(s => s.Spec.Annotations.Labels.ContainsKey("skep.route"))
            .ToDictionary(s => s.Id, s => ServiceRoutes.Of(s, [], _ => null).Routes.Single().Route);
        foreach ((string host, StoredHost record) in SharedKinds.Hosts.All(store))
        {
            if (record.Claims.FirstOrDefault(c => declared.GetValueOrDefault(c.ServiceId)?.Host == host)?.ServiceId is not { } id)
            {
                continue;
            }
            yield return new() { Routes = new() { ServiceId = id, ServiceName = id, Routes = { declared[id] } } };
            foreach (SwarmTask task in store.List<SwarmTask>()
                .Where(t => t.ServiceId == id && t.Status.State is >= TaskState.Assigned and <= TaskState.Running))
            {
                Node? node = store.List<Node>().SingleOrDefault(n => n.Id == task.NodeId);
                yield return new()
                {
                    RouteTask = new()
                    {
                        TaskId = task.Id,
                        ServiceId = id,
                        NodeId = task.NodeId,
                        Name = $"{id}.1.{task.Id}",
                        Ports = { declared[id].Port },
                        Serving = task is { Status.State: TaskState.Running, DesiredState: < TaskState.Shutdown }
                            && node is { Status.State: not NodeStatus.Types.State.Down } && !withdrawn.Contains(task.Id),
                        HostAddress = task.Spec.Generic is null ? "" : node?.Status.Addr ?? "",
                        IsNodeDown = node is not { Status.State: not NodeStatus.Types.State.Down },
                    },
                };
            }
        }
    }

    private static bool IsSupported(Network network) => network.DriverState.Options.Keys.All(static key => key == "encrypted");

    private static string Plain(string address) => address.Split('/')[0];
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Allocation;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Listing;

/// <summary>The services of one network, with their addresses and those of their tasks.</summary>
internal static class NetworkServiceList
{
    private const int MaxTasks = 10;

    /// <summary>One page of services, and the usage of the network's subnets.</summary>
    public static NetworkServiceRows Of(NetworkServiceRowsRequest request, ClusterStore store)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        var scope = new LabelScope(request.AnyLabel);
        Network network = store.Read(view => view.Get<Network>(request.NetworkId)) is { } stored && scope.Allows(stored.Spec.Annotations)
            ? stored
            : throw Refusal.NotFound($"network {UserText.Short(request.NetworkId)} not found");
        (Service[] services, SwarmTask[] allTasks, Node[] nodes) =
            store.Read(static view => (view.List<Service>().ToArray(), view.List<SwarmTask>().ToArray(), view.List<Node>().ToArray()));
        ILookup<string, SwarmTask> tasks = allTasks.Where(t => !t.HasEnded() && t.Networks.Any(a => a.Network?.Id == network.Id))
            .ToLookup(static t => t.ServiceId, StringComparer.Ordinal);

        IEnumerable<string> Addresses(IEnumerable<NetworkAttachment> attachments) =>
            attachments.Where(a => a.Network?.Id == network.Id).SelectMany(static a => a.Addresses).Select(WithoutPrefix);
        IEnumerable<string> VirtualIps(Service service) =>
            (service.Endpoint?.VirtualIps ?? []).Where(ip => ip.NetworkId == network.Id).Select(static ip => WithoutPrefix(ip.Addr));
        IEnumerable<string> Aliases(Service service) =>
            SpecReferences.AttachmentsTo(service.Spec, network).SelectMany(static a => a.Aliases);
        bool Matches(Service s) => paging.MatchesAll || paging.Matches(
            [s.Spec.Annotations.Name, .. Aliases(s), .. VirtualIps(s), .. tasks[s.Id].SelectMany(t => Addresses(t.Networks))]);
        NetworkTaskRow TaskRow(SwarmTask task) => new()
        {
            Id = task.Id,
            Name = ObjectNames.ServiceAndSlot(task),
            Addresses = { Addresses(task.Networks) },
            NodeId = task.NodeId,
            NodeName = store.Read(view => view.Get<Node>(task.NodeId)) is { } node ? ObjectNames.Of(node) : "",
            State = task.Observed(),
        };

        // No spec names the ingress network, and a service that has left a network may still have tasks on it.
        Service[] found = Array.FindAll(services, s => scope.Allows(s.Spec.Annotations)
            && (SpecReferences.AttachmentsTo(s.Spec, network).Any() || VirtualIps(s).Any() || tasks.Contains(s.Id)) && Matches(s));
        IEnumerable<NetworkServiceRow> rows = paging
            .Page(found.OrderBy(static s => s.Spec.Annotations.Name, StringComparer.OrdinalIgnoreCase))
            .Select(s => new NetworkServiceRow
            {
                Id = s.Id,
                Name = s.Spec.Annotations.Name,
                VirtualIps = { VirtualIps(s) },
                Aliases = { Aliases(s) },
                Tasks =
                {
                    tasks[s.Id].OrderByDescending(t => paging.MatchesAll || paging.Matches([.. Addresses(t.Networks)]))
                        .ThenBy(static t => t.Slot).ThenBy(static t => t.Id, StringComparer.Ordinal).Take(MaxTasks).Select(TaskRow),
                },
                TotalTasks = (uint)tasks[s.Id].Count(),
            });
        string[] used =
        [
            .. services.SelectMany(VirtualIps),
            .. tasks.SelectMany(static own => own).SelectMany(t => Addresses(t.Networks)),
            .. nodes.SelectMany(n => Addresses(n.Attachments)),
        ];
        return new()
        {
            Rows = { rows },
            Total = (uint)found.Length,
            Network = RowParts.RowOf(network),
            Subnets = { (network.Ipam?.Configs ?? []).Select(config => UsageOf(config, used)) },
        };
    }

    private static SubnetUsage UsageOf(IPAMConfig config, string[] addresses)
    {
        var usage = new SubnetUsage { Subnet = config.Subnet, Gateway = config.Gateway };
        if (Subnet.Parse(config.Subnet) is { } subnet)
        {
            usage.Used = (ulong)addresses.Count(a => subnet.NumberOf(a) is not null);
            usage.Capacity = ulong.CreateSaturating(AddressPool.Of(subnet, config).Available);
        }
        return usage;
    }

    private static string WithoutPrefix(string address) => address.Split('/')[0];
}

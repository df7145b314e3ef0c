using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;

namespace Skep.Manager.Allocation;

/// <summary>Decides which ports and addresses one service, task or node gets, and reserves them.</summary>
internal sealed class AllocationRules(PortTable ports, NetworkTable networks, OwnedAddresses owned, Dictionary<string, Service> services)
{
    public bool IsAllocated(Service service)
    {
        if (!PublishedPorts.AreAllocated(service) || !Equals(service.Endpoint?.Spec ?? new(), service.Spec?.Endpoint ?? new()))
        {
            return false;
        }
        var wanted = new HashSet<(string NetworkId, bool IsV6)>();
        if (HasVirtualIps(service))
        {
            foreach (NetworkAttachmentConfig config in NetworksOf(service.Spec?.Task, service))
            {
                if (networks.Find(config.Target) is not { } network)
                {
                    return false;
                }
                wanted.UnionWith(networks.FamiliesOf(network.Id).Select(isV6 => (network.Id, isV6)));
            }
        }
        return wanted.SetEquals((service.Endpoint?.VirtualIps ?? []).Select(static v => (v.NetworkId, OwnedAddresses.IsV6(v.Addr))));
    }

    public ServiceAllocation? Allocate(Service service, Dictionary<string, string> refusals, out string? error)
    {
        var endpoint = new Endpoint { Spec = service.Spec?.Endpoint?.Clone() ?? new() };
        if (PublishedPorts.Allocate(ports, service, out error) is not { } published)
        {
            return null;
        }
        endpoint.Ports.Add(published);
        ILookup<string, string> kept = (service.Endpoint?.VirtualIps ?? []).ToLookup(static v => v.NetworkId, static v => v.Addr);
        owned.Free(service.Id);
        if (HasVirtualIps(service))
        {
            foreach (NetworkAttachmentConfig config in NetworksOf(service.Spec?.Task, service))
            {
                if (FindNetwork(config.Target, refusals, out error) is not { } network)
                {
                    return null;
                }
                if (endpoint.VirtualIps.Any(v => v.NetworkId == network.Id))
                {
                    continue;
                }
                if (owned.Take(service.Id, network, kept[network.Id], out error) is not { } addresses)
                {
                    return null;
                }
                endpoint.VirtualIps.Add(addresses.Select(a => new Endpoint.Types.VirtualIP { NetworkId = network.Id, Addr = a }));
            }
        }
        return new(service, endpoint);
    }

    public Allocation? Allocate(SwarmTask task, Dictionary<string, string> refusals)
    {
        Service? service = null;
        if (task.ServiceId.Length > 0 && !services.TryGetValue(task.ServiceId, out service))
        {
            // The service was removed; the task will be removed, too.
            return null;
        }
        if (service is not null && refusals.TryGetValue(service.Id, out string? error))
        {
            return Refuse(task, error);
        }
        var attachments = new List<NetworkAttachment>();
        foreach (NetworkAttachmentConfig config in NetworksOf(task.Spec, service))
        {
            var attachment = new NetworkAttachment { Aliases = { config.Aliases }, DriverAttachmentOpts = { config.DriverAttachmentOpts } };
            if (FindNetwork(config.Target, refusals, out error) is not { } network)
            {
                owned.Free(task.Id);
                return Refuse(task, error!);
            }
            attachment.Network = network;
            if (owned.Take(task.Id, network, config.Addresses, out error, OwnedAddresses.SlotOf(task)) is not { } addresses)
            {
                owned.Free(task.Id);
                return Refuse(task, error!);
            }
            attachment.Addresses.Add(addresses);
            attachments.Add(attachment);
        }
        return new TaskAllocation(task, attachments);
    }

    // A node keeps its addresses. If a network has no free address, the node's agent rejects the task with that reason.
    public NodeAllocation? Allocate(Node node, HashSet<string> wanted)
    {
        Dictionary<string, NetworkAttachment> had = [];
        foreach (NetworkAttachment attachment in node.Attachments)
        {
            had[attachment.Network?.Id ?? ""] = attachment;
        }
        owned.Free(node.Id);
        var attachments = new List<NetworkAttachment>();
        foreach (string networkId in wanted.Order(StringComparer.Ordinal))
        {
            // Docker's agent uses one address, for its load balancer.
            if (networks.Find(networkId) is { } network
                && (had.GetValueOrDefault(networkId)?.Addresses.FirstOrDefault() is { } kept
                    ? networks.TakeAddress(networkId, kept)
                    : networks.TakeAddress(networkId, networks.FamiliesOf(networkId).FirstOrDefault())) is { } address)
            {
                owned.Add(node.Id, networkId, address);
                attachments.Add(new NetworkAttachment { Network = network, Addresses = { address } });
            }
        }
        // A repeated allocation failure is not written again.
        return had.Keys.ToHashSet().SetEquals(attachments.Select(a => a.Network.Id)) ? null : new(node, attachments);
    }

    private static RepeatedField<NetworkAttachmentConfig> NetworksOf(TaskSpec? spec, Service? service) =>
        spec?.Networks is { Count: > 0 } own ? own
#pragma warning disable CS0612 // old clients still put the networks there
        : service?.Spec?.Networks ?? [];
#pragma warning restore CS0612

    private static bool HasVirtualIps(Service service) => service.Spec?.Endpoint?.Mode is null or EndpointSpec.Types.ResolutionMode.Vip;

    private static TaskRefusal? Refuse(SwarmTask task, string why) => task.Status?.Err == why ? null : new(task, why);

    private Network? FindNetwork(string target, Dictionary<string, string> refusals, out string? error)
    {
        Network? network = networks.Find(target);
        error = network is not null ? null : refusals.GetValueOrDefault(target) ?? $"network {target} not found";
        return network;
    }
}

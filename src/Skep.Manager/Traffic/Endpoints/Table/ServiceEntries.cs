using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Maintains the entries of services. A service is on the networks of its spec, and on those that its older tasks still use. It passes
/// services on to the ports, whose entries also depend on the networks.
/// </summary>
internal sealed class ServiceEntries(Topics topics, PortEntries ports)
{
    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Network> _networks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Network> _networksByName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string[]> _listedOn = new(StringComparer.Ordinal);
    private readonly Counts<string> _servicesOfTarget = new();
    private readonly Counts<string> _networksOfTasks = new();

    /// <summary>Adds or replaces a service, or removes it if it is null.</summary>
    public void SetService(string id, Service? service)
    {
        _services.Remove(id, out Service? old);
        foreach (NetworkAttachmentConfig config in SpecReferences.NetworksOf(old?.Spec))
        {
            _servicesOfTarget.Remove(config.Target.ToUpperInvariant(), id);
        }
        foreach (NetworkAttachmentConfig config in SpecReferences.NetworksOf(service?.Spec))
        {
            _servicesOfTarget.Add(config.Target.ToUpperInvariant(), id);
        }
        if (service is not null)
        {
            _services[id] = service;
        }
        Publish(id);
    }

    /// <summary>Adds or replaces a network, or removes it if it is null.</summary>
    public void SetNetwork(string id, Network? network)
    {
        if (_networks.Remove(id, out Network? old))
        {
            _networksByName.Remove(NameOf(old));
        }
        if (network is not null)
        {
            _networks[id] = _networksByName[NameOf(network)] = network;
        }
        string[] targets = [id, NameOf(old), NameOf(network)];
        foreach (string serviceId in targets.SelectMany(target => _servicesOfTarget.Of(target.ToUpperInvariant())).Distinct())
        {
            Publish(serviceId);
        }
    }

    /// <summary>Replaces one state of a task by the next. Either may be null.</summary>
    public void Replace(ActiveTask? old, ActiveTask? next)
    {
        foreach (NetworkAttachment attachment in next?.Networks ?? [])
        {
            if (_networksOfTasks.Add(next!.Task.ServiceId, attachment.Network.Id))
            {
                Publish(next.Task.ServiceId);
            }
        }
        foreach (NetworkAttachment attachment in old?.Networks ?? [])
        {
            if (_networksOfTasks.Remove(old!.Task.ServiceId, attachment.Network.Id))
            {
                Publish(old.Task.ServiceId);
            }
        }
    }

    private static string NameOf(Network? network) => network?.Spec?.Annotations?.Name ?? "";

    private static bool HasIPv6(Network network) => network.Ipam.Configs.Any(static c => c.Subnet.Contains(':', StringComparison.Ordinal));

    private static string KeyOf(string networkId, string serviceId) => $"service/{networkId}/{serviceId}";

    private static ServiceEntry EntryOf(Service service, string networkId, IEnumerable<string> aliases) => new()
    {
        NetworkId = networkId,
        ServiceId = service.Id,
        Name = service.Spec?.Annotations?.Name ?? "",
        Aliases = { aliases.Distinct() },
        Stack = StackLabels.StackOf(service.Spec?.Annotations) ?? "",
        HasOneTask = service.Spec is { } spec && NamedVolumes.HasOneTask(spec),
        VirtualIps =
        {
            EntryAddresses.OnePerFamily(
                (service.Endpoint?.VirtualIps ?? []).Where(vip => vip.NetworkId == networkId).Select(static vip => vip.Addr)),
        },
    };

    private void Publish(string id)
    {
        Service? service = _services.GetValueOrDefault(id);
        (Network Network, NetworkAttachmentConfig Config)[] attached =
        [
            .. from config in SpecReferences.NetworksOf(service?.Spec)
               let network = _networks.GetValueOrDefault(config.Target) ?? _networksByName.GetValueOrDefault(config.Target)
               where ActiveTask.IsSupported(network)
               select (network, config),
        ];
        string[] networkIds = service is null ? [] : [.. attached.Select(static a => a.Network.Id).Union(_networksOfTasks.Of(id))];
        foreach (string networkId in networkIds)
        {
            IEnumerable<string> aliases = attached.Where(a => a.Network.Id == networkId).SelectMany(static a => a.Config.Aliases);
            topics.Set(networkId, KeyOf(networkId, id), new() { Service = EntryOf(service!, networkId, aliases) });
        }
        _listedOn.Remove(id, out string[]? before);
        foreach (string networkId in (before ?? []).Except(networkIds))
        {
            topics.Set(networkId, KeyOf(networkId, id), null);
        }
        if (networkIds.Length > 0)
        {
            _listedOn[id] = networkIds;
        }
        ports.SetService(id, service, attached.Any(static a => HasIPv6(a.Network)));
    }
}

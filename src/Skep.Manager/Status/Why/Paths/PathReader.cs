using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Reads the facts of a path. It resolves a name by the rules of the nodes' DNS servers. Not thread-safe.</summary>
internal sealed class PathReader(ClusterStore store, WhySnapshot cluster, LabelScope scope)
{
    private const string TasksPrefix = "tasks.";

    private readonly Service[] _services =
    [
        .. store.Read(static view => view.List<Service>().ToArray())
            .Where(s => scope.Allows(s.Spec.Annotations)).OrderBy(NameOf, StringComparer.Ordinal),
    ];

    /// <exception cref="Grpc.Core.RpcException">The source does not exist.</exception>
    public PathFacts Read(WhyNetworkRequest request)
    {
        (string from, SwarmTask[] candidates) = SourcesOf(request);

        // A node that can send probes is better than one that cannot.
        PlacedTask? source = Placed(candidates).Where(static t => t.IsServing)
            .OrderByDescending(static t => t.Node.Status?.State == NodeStatus.Types.State.Ready && SkepMark.IsOn(t.Node))
            .FirstOrDefault();
        Network[] networks = [.. (source?.Task.Networks ?? []).Select(static a => a.Network).Where(OverlayNetworks.Is)];
        string name = request.To.TrimEnd('.');
        Destination[] found = [.. networks.Select(n => Resolve(name, n)).OfType<Destination>()];
        found = found.Length > 0 ? found : [.. networks.Select(n => Resolve(WithoutSuffix(name, n), n)).OfType<Destination>()];
        return new(from, source, request.To, request.Port, [.. networks.Select(NameOf)], found, found.Length > 0 ? null : Elsewhere(name));
    }

    private (string Name, SwarmTask[] Tasks) SourcesOf(WhyNetworkRequest request)
    {
        if (request.HasTaskId)
        {
            SwarmTask task = TaskOf(request.TaskId) ?? throw Refusal.NotFound($"task {UserText.Short(request.TaskId)} not found");
            return (ObjectNames.ServiceAndSlot(task), [task]);
        }
        Service service = cluster.Service(request.ServiceId)
            ?? throw Refusal.NotFound($"service {UserText.Short(request.ServiceId)} not found");

        // A label that the service got later does not open the tasks that started without it.
        return (NameOf(service), Array.FindAll(cluster.TasksOf(service.Id), t => scope.Allows(t.ServiceAnnotations)));
    }

    private Destination? Resolve(string name, Network network)
    {
        Service[] WithName(string wanted) => Array.FindAll(_services, s => NamesOn(s, network).Any(n => Same(n, wanted)));
        Service[] services = WithName(name);
        if (services.Length > 0)
        {
            return DestinationOf(network, services, services.SelectMany(s => cluster.TasksOf(s.Id)), useVirtualIps: true);
        }
        if (TaskNamed(name) is var (task, owner) && task.Networks.Any(a => a.Network?.Id == network.Id))
        {
            return DestinationOf(network, [owner], [task], useVirtualIps: false);
        }
        services = WithName(WithoutPrefix(name));
        return services.Length > 0
            ? DestinationOf(network, services, services.SelectMany(s => cluster.TasksOf(s.Id)), useVirtualIps: false)
            : null;
    }

    private Destination DestinationOf(Network network, Service[] services, IEnumerable<SwarmTask> tasks, bool useVirtualIps)
    {
        var virtualIps = services
            .Select(s => (s.Id, Address: PathFacts.IPv4Of(
                (s.Endpoint?.VirtualIps ?? []).Where(ip => ip.NetworkId == network.Id).Select(static ip => ip.Addr)) ?? ""))
            .Where(s => useVirtualIps && s.Address.Length > 0)
            .ToDictionary(static s => s.Id, static s => s.Address, StringComparer.Ordinal);
        PlacedTask[] placed =
        [
            .. from task in Placed(tasks)
               let address = PathFacts.IPv4Of(task.Task.Networks.FirstOrDefault(a => a.Network?.Id == network.Id)?.Addresses ?? [])
               where address is not null
               select task with { Address = address },
        ];
        HashSet<string> addresses =
            [.. virtualIps.Values, .. placed.Where(t => !virtualIps.ContainsKey(t.Task.ServiceId)).Select(static t => t.Address)];
        string? option = network.DriverState.Options.GetValueOrDefault(OverlayNetworks.MtuOption);
        uint mtu = uint.TryParse(option, CultureInfo.InvariantCulture, out uint parsed) ? parsed : 0;
        return new(NameOf(network), mtu, NameOf(services[0]), [.. virtualIps.Values], addresses, placed);
    }

    private OtherService? Elsewhere(string name)
    {
        Network[] all = [.. store.Read(static view => view.List<Network>().ToArray()).Where(OverlayNetworks.Is)];
        string[] names = [name, WithoutPrefix(name), .. all.Select(n => WithoutPrefix(WithoutSuffix(name, n))).Distinct()];
        bool IsWanted(string candidate) => names.Contains(candidate, StringComparer.OrdinalIgnoreCase);
        Service? service = TaskNamed(name)?.Service ?? Array.Find(_services, s => IsWanted(NameOf(s)))
            ?? Array.Find(_services, s => SpecReferences.NetworksOf(s.Spec).SelectMany(static a => a.Aliases).Any(IsWanted));
        return service is null ? null : new(NameOf(service), [.. all.Where(n => NamesOn(service, n).Any()).Select(NameOf)]);
    }

    // The name of a task ends with its ID.
    private (SwarmTask Task, Service Service)? TaskNamed(string name) =>
        TaskOf(name[(name.LastIndexOf('.') + 1)..].ToLowerInvariant()) is { } task && Same(ObjectNames.Of(task), name)
        && Array.Find(_services, s => s.Id == task.ServiceId) is { } service ? (task, service) : null;

    private SwarmTask? TaskOf(string id) => store.Read(view => view.Get<SwarmTask>(id));

    private IEnumerable<PlacedTask> Placed(IEnumerable<SwarmTask> tasks) =>
        from task in tasks.OrderBy(static t => t.Slot).ThenBy(static t => t.Id, StringComparer.Ordinal)
        let node = task.HasEnded() ? null : cluster.NodeOf(task)
        where node is not null
        select new PlacedTask(task, node);

    // The specs that the caller may view have the ID.
    private string NameOf(Network network) => scope.Allows(network.Spec.Annotations) ? network.Spec.Annotations.Name : network.Id;

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private static IEnumerable<string> NamesOn(Service service, Network network) =>
        SpecReferences.AttachmentsTo(service.Spec, network).SelectMany(a => a.Aliases.Prepend(NameOf(service)));

    private static string WithoutPrefix(string name) =>
        name.StartsWith(TasksPrefix, StringComparison.OrdinalIgnoreCase) ? name[TasksPrefix.Length..] : name;

    // Otherwise the response would confirm a guess at the name of a network that the caller may not view.
    private string WithoutSuffix(string name, Network network) =>
        scope.Allows(network.Spec.Annotations) && name.EndsWith($".{network.Spec.Annotations.Name}", StringComparison.OrdinalIgnoreCase)
            ? name[..^(network.Spec.Annotations.Name.Length + 1)]
            : name;

    private static bool Same(string a, string b) => a.Equals(b, StringComparison.OrdinalIgnoreCase);
}

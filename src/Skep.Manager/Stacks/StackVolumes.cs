using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The named volumes of a stack's services.</summary>
internal static class StackVolumes
{
    // A name with the slot's number in it stands for one volume per replica.
    private const int MaxSlots = 100;
    private const int MaxVolumes = 2_000;

    /// <summary>The names of the volumes that have the stack's label, as the services mount them.</summary>
    public static IEnumerable<string> Declared(string stack, IEnumerable<Service> services) => services
        .SelectMany(static s => MountsOf(s.Spec))
        .Where(m => m.VolumeOptions?.Labels.GetValueOrDefault(StackLabels.Namespace) == stack)
        .Select(static m => m.Source).Distinct().Order(StringComparer.Ordinal);

    /// <summary>Another service than these, existing or removed, whose data a volume may hold; null if there is none.</summary>
    public static string? OtherUser(IStoreView view, string volume, IEnumerable<Service> services) =>
        (StoredVolumes.Find(view, volume)?.Copies ?? []).SelectMany(static copy => copy.Services)
            .Except(services.Select(static s => s.Spec.Annotations.Name), StringComparer.OrdinalIgnoreCase).FirstOrDefault();

    /// <summary>Where the volumes of these specs are.</summary>
    public static List<PlannedVolume> Plan(ClusterStore store, IEnumerable<ServiceSpec> specs) =>
    [
        .. specs.SelectMany(UsesOf).GroupBy(static use => use.Volume).Take(MaxVolumes).OrderBy(static g => g.Key, StringComparer.Ordinal)
            .Select(uses => new PlannedVolume
            {
                Name = uses.Key,
                Services = { uses.Select(static use => use.Service).Distinct().Order(StringComparer.Ordinal) },
                Nodes = { store.Read(view => NodesOf(view, uses.Key)) },
                Pinned = uses.Any(static use => use.IsPinned),
            }),
    ];

    private static IEnumerable<Mount> MountsOf(ServiceSpec spec) =>
        (spec.Task?.Container?.Mounts ?? []).Where(static m => m is { Type: Mount.Types.Type.Volume, Source.Length: > 0 });

    private static IEnumerable<(string Volume, string Service, bool IsPinned)> UsesOf(ServiceSpec spec)
    {
        var service = new Service { Spec = spec, SpecVersion = SkepLabels.SpecVersionOf(spec, null, 0, SkepLabels.Level) };
        bool hasTemplates = MountsOf(spec).Any(static m => m.Source.Contains("{{", StringComparison.Ordinal));
        for (ulong slot = 1; slot <= Math.Clamp(hasTemplates ? spec.Replicated?.Replicas ?? 1 : 1, 1, MaxSlots); slot++)
        {
            SwarmTask task = LocalVolumes.NextTask(service, slot);
            HashSet<string> pinned = [.. LocalVolumes.TiedTo(service, task)];
            foreach (string name in MountsOf(spec).Select(m => NamedVolumes.NameInSlot(m, task, slot) ?? m.Source))
            {
                yield return (name, spec.Annotations.Name, pinned.Contains(name));
            }
        }
    }

    private static List<string> NodesOf(IStoreView view, string volume) =>
    [
        .. (StoredVolumes.Find(view, volume)?.Copies ?? []).Where(static copy => !copy.Released).Select(static copy => copy.NodeName)
            .Order(StringComparer.Ordinal),
    ];
}

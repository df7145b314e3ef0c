using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Specs;

/// <summary>Finds the volumes that belong on one node with a service, for its label <c>skep.volume-group</c>. Pure.</summary>
public static class VolumeGroups
{
    /// <summary>The volumes that a service with several replicas shares with others that are pinned to them.</summary>
    public static List<string> SharedWithPinned(ServiceSpec spec, IEnumerable<ServiceSpec> others)
    {
        List<string> mounted = MountedBy(spec);
        if (NamedVolumes.HasOneTask(spec) || mounted.Count == 0)
        {
            return [];
        }
        IEnumerable<ServiceSpec> pinned =
            others.Where(other => other.Annotations?.Name != spec.Annotations?.Name && NamedVolumes.HasOneTask(other));
        return [.. mounted.Intersect(pinned.SelectMany(MountedBy))];
    }

    /// <summary>
    /// Makes replicas follow the volumes that they begin to share with a pinned service. Those that already run on
    /// several nodes with a volume keep their placement. The spec is changed in place.
    /// </summary>
    public static void AddShared(ServiceSpec spec, ServiceSpec? stored, IEnumerable<ServiceSpec> others)
    {
        List<string> spread = stored is null || NamedVolumes.HasOneTask(stored) ? [] : MountedBy(stored);
        IEnumerable<string> followed = SkepLabels.Requested(stored).GroupedVolumes.Intersect(spread).Intersect(MountedBy(spec));
        Add(spec, SharedWithPinned(spec, others).Except(spread).Concat(followed));
    }

    /// <summary>
    /// Tells each service of a stack the volumes that other services mount together with its own. The scheduler may
    /// place it before those services exist. The specs are changed in place.
    /// </summary>
    public static void AddConnected(IReadOnlyList<ServiceSpec> stack)
    {
        List<(ServiceSpec Spec, List<string> Volumes)> pinned =
            [.. stack.Where(NamedVolumes.HasOneTask).Select(static spec => (spec, MountedBy(spec)))];
        Dictionary<string, HashSet<string>> groups = [];
        foreach (List<string> volumes in pinned.Select(static service => service.Volumes))
        {
            HashSet<string> merged = [.. volumes.SelectMany(volume => groups.GetValueOrDefault(volume) ?? [volume])];
            foreach (string volume in merged)
            {
                groups[volume] = merged;
            }
        }
        foreach ((ServiceSpec spec, List<string> volumes) in pinned.Where(static service => service.Volumes.Count > 0))
        {
            Add(spec, groups[volumes[0]].Except(volumes));
        }
    }

    /// <summary>The local volumes that could pin the service, and that are the same for all its tasks.</summary>
    public static List<string> MountedBy(ServiceSpec spec)
    {
        if (spec.Task?.Container is not { Mounts.Count: > 0 } container || spec.IsGlobal() || SkepLabels.Requested(spec).HasPerNodeVolumes)
        {
            return [];
        }
        return [.. container.Mounts.Where(NamedVolumes.IsLocal).Select(static m => m.Source).Where(NamedVolumes.IsValid).Distinct()];
    }

    /// <summary>Adds volumes to the label. The spec is changed in place.</summary>
    public static void Add(ServiceSpec spec, IEnumerable<string> volumes)
    {
        List<string> added = [.. volumes.Except(SkepLabels.Requested(spec).GroupedVolumes)];
        if (added.Count > 0 && spec.Annotations is not null)
        {
            IEnumerable<string> all = SkepLabels.Requested(spec).GroupedVolumes.Concat(added).Order(StringComparer.Ordinal);
            spec.Annotations.Labels[SkepLabels.VolumeGroup.Name] = CsvLine.Join(all.Take(ListLabel.MaxEntries));
        }
    }
}

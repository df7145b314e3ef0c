using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>
/// Finds the volumes whose data was split by scaling up a pinned service: its replicas on other nodes write to copies of their own. Those
/// writes are out of use after scaling back, so a split is reported until these copies are deleted. Pure.
/// </summary>
internal static class SplitVolumes
{
    /// <summary>Describes the split of a volume; null if it has none.</summary>
    public static Reason? Explain(IStoreView view, StoredVolume volume)
    {
        List<StoredVolumeCopy> others = [.. volume.Copies.Where(copy => HasOwnWrites(view, volume.Name, copy))];
        if (others is not [{ SplitBy: var name } first, ..] || volume.CopyFor(name) is not { } pinned)
        {
            return null;
        }
        string nodes = UserText.List(others.Select(static copy => copy.NodeName));
        string delete = $"Copy what you need from the unused copies, and then delete each: swarmctl volume rm {volume.Name} --node "
            + first.NodeName;
        if (!IsStillSpread(view.ByName<Service>(name), volume.Name))
        {
            return new()
            {
                Summary = $"volume {volume.Name} on node {pinned.NodeName} lacks what other replicas of {name} have written on {nodes}",
                Mend = $"To continue with that data instead: swarmctl volume release {volume.Name} --to {first.NodeName}. {delete}",
            };
        }
        return new()
        {
            Summary = $"the replicas of {name} write to different data: volume {volume.Name} is on node {pinned.NodeName}, and those on "
                + $"{nodes} have copies of their own",
            Mend = $"If it is a cache: swarmctl service update {name} --label-add {SkepLabels.Volumes.Name}={SkepLabels.PerNode}. "
                + $"Otherwise: swarmctl service scale {name}=1. {delete}",
        };
    }

    // A node that does not report its volumes may have such writes.
    private static bool HasOwnWrites(IStoreView view, string volume, StoredVolumeCopy copy) =>
        copy is { Released: true, SplitBy.Length: > 0 } && view.Get<Node>(copy.NodeId) is not null
        && !(view.ByName<Service>(copy.SplitBy) is { } service && SkepLabels.Of(service).HasPerNodeVolumes)
        && StoredVolumes.Inventories.Find(view, copy.NodeId)?.Volumes.Any(disk => disk.Name == volume && disk.HasData) != false;

    private static bool IsStillSpread(Service? service, string volume)
    {
        if (service is null)
        {
            return false;
        }
        SwarmTask replica = LocalVolumes.NextTask(service, slot: 2);
        return LocalVolumes.SharedByReplicas(service, replica).Contains(volume)
            && NamedVolumes.WrittenBy(replica).Any(mount => mount.Volume == volume);
    }
}

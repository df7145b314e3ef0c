using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>What <c>why</c> and plans say about data that is not in a volume to which the service is pinned. Pure.</summary>
internal sealed class DataNotes(IStoreView view, Service service)
{
    private const int MaxDrainWarnings = 20;

    // As long as for a node that stays down.
    private static readonly TimeSpan RemovalShownFor = TimeSpan.FromHours(24);

    private string Name => service.Spec.Annotations.Name;

    private string Update => $"swarmctl service update {Name}";

    private string FinalizeFirst => FinalizedRelease.Has(view, Feature.FoundData) ? "" : $"{FinalizedRelease.Command}, and then ";

    private string IfCache =>
        $"If it is a cache, whose data may be lost: {Update} --label-add {SkepLabels.Volumes.Name}={SkepLabels.PerNode}";

    /// <summary>The volumes of the image and the directories that pin the service.</summary>
    public IEnumerable<Reason> Pins()
    {
        // For a task that waits for its data, this advice would start it empty.
        bool isWaiting = view.TasksByService(service.Id).Any(static t => t.IsWanted() && t.Observed() < TaskState.Starting);
        string advice = isWaiting ? "" : $"That keeps it with its data. {IfCache}";
        foreach (KeptVolume kept in ImageVolumes.Of(service.Spec))
        {
            string node = StoredVolumes.Find(view, kept.Name)?.CopyFor(Name)?.NodeName ?? "(none)";
            yield return new()
            {
                Summary = $"it has written to {UserText.Short(kept.Path)}, a volume of its image, and stays on node {node} with it: "
                    + $"volume {kept.Name}",
                Mend = advice,
            };
        }
        if (HostBinds.NodeOf(service.Spec) is { } nodeId && view.Get<Node>(nodeId) is { } bound)
        {
            yield return new() { Summary = $"it stays on node {NodeNames.Of(bound)} with directory {BoundPaths()}", Mend = advice };
        }
    }

    /// <summary>The data that a new task would not find.</summary>
    public IEnumerable<Reason> Risks(DateTimeOffset now) =>
        UnkeptVolumes().Concat(HiddenVolumes()).Concat(PossibleWrites(now)).Concat(OtherVolumes()).Concat(UnpinnedBinds())
            .Concat(SpreadReplicas()).Concat(Splits());

    /// <summary>Warnings about a node's tasks whose replacements on other nodes would start without their data.</summary>
    public static IEnumerable<string> OfDrain(IStoreView view, string nodeId)
    {
        IEnumerable<string> warnings =
            from id in view.TasksByNode(nodeId).Where(static t => t.IsWanted() && !t.HasEnded()).Select(static t => t.ServiceId).Distinct()
            let service = view.Get<Service>(id)
            where service is not null
            let notes = new DataNotes(view, service)
            from risk in notes.UnkeptVolumes().Concat(notes.UnpinnedBinds())
            select $"service {notes.Name} would restart without its data: {risk.Summary}. {risk.Mend}";
        return warnings.Order(StringComparer.Ordinal).Take(MaxDrainWarnings);
    }

    /// <summary>The volumes of the image to which a replaced task may have written after its node's last report.</summary>
    public IEnumerable<Reason> PossibleWrites(DateTimeOffset now) => WritesOnDownNodes().Concat(WritesOnRemovedNode(now));

    /// <summary>What lost tasks have written to the volumes of the image, while the service has continued without it.</summary>
    public IEnumerable<Reason> OtherVolumes() =>
        from other in ServiceData.Of(view, service).OtherVolumes
        let copy = StoredVolumes.Find(view, other.Key)?.CopyFor(Name)
        where copy is not null && service.Spec.Task.Container?.Mounts.Any(mount => mount.Source == other.Key) == false
        select new Reason
        {
            Summary = $"another task has written to {UserText.Short(other.Value)} on node {copy.NodeName}, and the service does not use "
                + $"that data: volume {other.Key}",
            Mend = $"To use it instead, mount that volume by its name at that path. To delete it: swarmctl volume rm {other.Key}",
        };

    private IEnumerable<Reason> WritesOnDownNodes() =>
        from id in ServiceData.Of(view, service).WatchedTaskIds
        let task = view.Get<SwarmTask>(id)
        where task is not null && !task.IsWanted() && !SkepLabels.Of(service).HasPerNodeVolumes
        let node = view.Get<Node>(task.NodeId)
        where node is not null && TaskFacts.IsUnreachable(node)
        from path in UnreportedWrites.PathsOf(view, task)
        select new Reason
        {
            Summary = $"node {NodeNames.Of(node)} is down, and had reported no write to {UserText.Short(path)}, a volume of the image. "
                + "If its task has written there since, the next one lacks that data",
            Mend = $"Start that node, and any such data is kept. {IfCache}",
        };

    private IEnumerable<Reason> WritesOnRemovedNode(DateTimeOffset now)
    {
        if (ServiceData.Of(view, service).RemovedWriter is { } removed && now - removed.RemovedAt.ToDateTimeOffset() < RemovalShownFor
            && !SkepLabels.Of(service).HasPerNodeVolumes)
        {
            yield return new()
            {
                Summary = $"node {removed.NodeName} was removed, and had reported no write to {UserText.Short(removed.Path)}, a volume of "
                    + "the image. If its task has written there since, the next one lacks that data",
                Mend = $"Look for the task's container on that machine: docker ps --all --filter name={Name}. {IfCache}",
            };
        }
    }

    private string BoundPaths() => UserText.List(HostBinds.PathsOf(service.Spec.Task).Select(static path => UserText.Short(path)));

    private IEnumerable<Reason> UnkeptVolumes()
    {
        bool canKeep = HostBinds.HasOneWriter(service.Spec) && !ImageVolumeAdoption.StartsFirst(service.Spec);
        if (canKeep && SkepLabels.Of(service)[SkepLabels.ImageVolumes] == SkepLabels.Keep
            && ServiceData.MayPin(view, service, SkepLabels.ImageVolumes))
        {
            return [];
        }
        string keep = canKeep
            ? $"To keep it: {FinalizeFirst}{Update} --force --label-add {SkepLabels.ImageVolumes.Name}={SkepLabels.Keep}"
            : "To keep new data, mount a named volume there";
        return ServiceData.UnkeptPaths(view, service).Select(path => new Reason
        {
            Summary = $"it writes to {UserText.Short(path)}, a volume of its image that is deleted with each task",
            Mend = $"{keep}. {IfCache}",
        });
    }

    private IEnumerable<Reason> HiddenVolumes() =>
        from kept in SkepLabels.Of(service).KeptVolumes
        where service.Spec.Task.Container?.Mounts.Any(mount => mount.Source == kept.Name) == false
        where ImageVolumes.MountsPath(service.Spec.Task, kept.Path) && StoredVolumes.Find(view, kept.Name) is not null
        select new Reason
        {
            Summary = $"its earlier data from {UserText.Short(kept.Path)} is in volume {kept.Name}, and another mount takes that path",
            Mend = "To take the data along, restore a backup of that volume into the new one. Then delete it with swarmctl volume rm",
        };

    private IEnumerable<Reason> UnpinnedBinds()
    {
        string nodeId = ServiceData.Of(view, service).UnpinnedNodeId;
        if (nodeId.Length > 0 && HostBinds.HasOneWriter(service.Spec) && HostBinds.NodeOf(service.Spec) is null
            && HostBinds.WrittenBy(service.Spec.Task).Any() && service.Spec.Task.Placement is not { Constraints.Count: > 0 })
        {
            yield return new()
            {
                Summary = $"it writes to directory {BoundPaths()} of its node, but its next task may start on another",
                Mend = $"To keep it there: {FinalizeFirst}{BindAdvice.SetNode(Name, nodeId)}. {IfCache}",
            };
        }
    }

    // Only its own, because the caller may not see other services.
    private IEnumerable<Reason> Splits() =>
        VolumeGroups.MountedBy(service.Spec).Select(name => StoredVolumes.Find(view, name)).OfType<StoredVolume>()
            .Where(volume => volume.Copies.All(copy => copy.SplitBy.Length == 0 || copy.SplitBy == Name))
            .Select(volume => SplitVolumes.Explain(view, volume)).OfType<Reason>();

    private IEnumerable<Reason> SpreadReplicas()
    {
        IReadOnlyList<string> grouped = SkepLabels.Of(service).GroupedVolumes;
        List<string> spread =
            [.. VolumeGroups.SharedWithPinned(service.Spec, view.List<Service>().Select(static s => s.Spec)).Except(grouped)];
        if (spread.Count > 0)
        {
            yield return new()
            {
                Summary = $"it shares volume {UserText.List(spread)} with a pinned service, and its replicas on other nodes lack that data",
                Mend = $"To run them on the volume's node: {Update} --force --label-add {SkepLabels.VolumeGroup.Name}="
                    + string.Join(',', grouped.Concat(spread)),
            };
        }
    }
}

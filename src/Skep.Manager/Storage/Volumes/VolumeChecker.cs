using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Asks nodes whether they have data in any of these directories.</summary>
internal delegate Task<BindSearch> FindDirectories(List<Node> nodes, IEnumerable<string> paths, CancellationToken ct);

/// <summary>
/// Stores what nodes report of their disks, applies <see cref="CopyReview"/>, and decides whether a task may start.
/// </summary>
internal sealed partial class VolumeChecker(
    ClusterStore store, FindDirectories search, UnreportedVolumes unreported, TimeProvider time, ILogger logger)
{
    private const int MaxReportBytes = 1024 * 1024;
    private const int MaxTextChars = 256;
    private const int MaxPathChars = 4_096;

    /// <exception cref="StoreException">This manager does not lead.</exception>
    public async Task<VolumeInstructions> ReportAsync(string nodeId, VolumeReport report, CancellationToken ct)
    {
        Validate(report);

        // An empty transaction fails unless this manager leads, and waits for the commit that has assigned the task.
        await store.UpdateAsync(static _ => { }, ct);
        Node node = store.Read(view => view.Get<Node>(nodeId)) ?? throw Refusal.NotFound($"node {nodeId} not found");
        if (report.TaskId.Length > 0)
        {
            return await CheckTaskAsync(node, report, ct);
        }
        unreported.Note(nodeId, report);
        await ReviewAsync(node, [.. report.Volumes, .. store.Read(view => FindAbsent(view, nodeId, report))], ct);
        if (!report.Equals(store.Read(view => StoredVolumes.Inventories.Find(view, nodeId))))
        {
            await store.UpdateAsync(tx => PutInventory(tx, nodeId, report), ct);
        }
        return store.Read(view => Instruct(view, node, report));
    }

    private async Task<VolumeInstructions> CheckTaskAsync(Node node, VolumeReport report, CancellationToken ct)
    {
        if (await unreported.TryAdoptAsync(node, report, ct))
        {
            return new() { WaitReason = "waiting for its replacement, because its volume is on another node" };
        }
        if (report.ImageVolumes.Count > 0)
        {
            await store.UpdateAsync(tx => ImageVolumeAdoption.Write(tx, node, report, time.GetUtcNow().ToTimestamp()), ct);
        }
        if (store.Read(view => ImageVolumeAdoption.HasChangedSlot(view, node, report)))
        {
            await store.UpdateAsync(tx => ImageVolumeAdoption.WriteSlot(tx, node, report, time.GetUtcNow().ToTimestamp()), ct);
        }
        if (store.Read(view => BindReview.FindRemounted(view, node, report)) is { } remounted)
        {
            await store.UpdateAsync(tx => ServiceData.Change(tx, remounted, static found => found.MissingPath = ""), ct);
        }
        var ofBinds = new VolumeInstructions();
        bool needsPerson = false;
        if (store.Read(view => BindReview.Of(view, node, report)) is { } binds)
        {
            (List<Node> others, List<string> paths) = store.Read(binds.PlanSearch);
            BindSearch found = others.Count == 0 ? BindSearch.None : await search(others, paths, ct);
            await store.UpdateAsync(tx => needsPerson = BindReview.Of(tx, node, report)?.Write(tx, found, ofBinds) == true, ct);
        }
        if (ofBinds.WaitReason.Length == 0
            && store.Read(view => WhyWaitForDirectory(view, node, report) ?? WhyWaitForTwin(view, node, report)) is { } reason)
        {
            (ofBinds.WaitReason, needsPerson) = (reason, true);
        }
        await NoteWaitAsync(node, report.TaskId, needsPerson ? ofBinds.WaitReason : "", ct);
        await ReviewAsync(node, report.Volumes, ct);
        VolumeInstructions instructions = store.Read(view => Instruct(view, node, report));
        instructions.MergeFrom(ofBinds);
        instructions.IsProvisional = report.ImageVolumes.Count + report.BindSources.Count > 0
            && !store.Read(static view => FinalizedRelease.Has(view, Feature.FoundData));
        return instructions;
    }

    private static string? WhyWaitForDirectory(IStoreView view, Node node, VolumeReport report)
    {
        if (view.Get<SwarmTask>(report.TaskId) is not { } task || !task.IsWanted() || task.Observed() == TaskState.Running)
        {
            return null;
        }

        // The identity of a volume with the option device is in the engine's directory, so it stays when the disk of its files is missing.
        HashSet<string> devices = [.. HostBinds.DevicesOf(task.Spec).Select(static device => device.Path)];
        return report.BindSources.Where(source => devices.Contains(source.Path)).WhyWaitForMount(node)
            ?? ReplacedDirectories.WhyWait(view, node, task, report.BindSources);
    }

    // Other containers may share a task's data. One with its image and command is the same server, such as a leftover of Compose.
    private static string? WhyWaitForTwin(IStoreView view, Node node, VolumeReport report) =>
        report.Twin.Length > 0 && view.Get<Service>(view.Get<SwarmTask>(report.TaskId)?.ServiceId ?? "") is { } service
        && HostBinds.HasOneWriter(service.Spec)
            ? $"waiting, because container {UserText.Quote(UserText.Short(report.Twin))} on node {NodeNames.Of(node)}, which is not a "
                + "task, has the same image and command, and is writing to its data. Remove it, for example with docker compose down"
            : null;

    // The task's status has the reason too, but as a text that nothing may decide on.
    private async Task NoteWaitAsync(Node node, string taskId, string reason, CancellationToken ct)
    {
        if (store.Read(FindChanged) is not null)
        {
            await store.UpdateAsync(Write, ct);
        }

        Service? FindChanged(IStoreView view) =>
            view.Get<SwarmTask>(taskId) is { } task && task.NodeId == node.Id && view.Get<Service>(task.ServiceId) is { } service
            && ServiceData.WaitOf(view, task) != reason && !IsOtherSlotWaiting(view, task, service) ? service : null;

        void Write(WriteTransaction tx)
        {
            if (FindChanged(tx) is { } service)
            {
                ServiceData.Change(tx, service, found => (found.WaitingTaskId, found.WaitReason) = (taskId, reason));
            }
        }
    }

    // A service records one wait. Replicas that replaced each other's would write to the store at each of their attempts.
    private static bool IsOtherSlotWaiting(IStoreView view, SwarmTask task, Service service) =>
        ServiceData.Of(view, service) is { WaitReason.Length: > 0 } recorded && view.Get<SwarmTask>(recorded.WaitingTaskId) is { } other
        && (task.Slot > 0 ? other.Slot != task.Slot : other.NodeId != task.NodeId)
        && other.IsWanted() && other.Observed() <= TaskState.Ready;

    // Changes the records that disagree with a node's disk.
    private async Task ReviewAsync(Node node, IEnumerable<DiskVolume> disks, CancellationToken ct)
    {
        var now = time.GetUtcNow().ToTimestamp();
        HashSet<string> started = store.Read(view => view.TasksByNode(node.Id)
            .Where(static task => task.Observed() is TaskState.Running or TaskState.Complete or TaskState.Failed)
            .SelectMany(LocalVolumes.MountedBy).ToHashSet());
        List<(StoredVolume Before, StoredVolume After)> written = [];
        await store.BatchAsync(
            disks.Where(disk => store.Read(view => Review(view, disk)) is not null).ToList(),
            (tx, disk) =>
            {
                if (Review(tx, disk) is { } change)
                {
                    StoredVolumes.Put(tx, change.After);
                    written.Add(change);
                }
            },
            ct);
        written.ForEach(change => Log(node, change.Before, change.After));

        (StoredVolume Before, StoredVolume After)? Review(IStoreView view, DiskVolume disk)
        {
            if (StoredVolumes.Find(view, disk.Name) is not { } before)
            {
                return null;
            }
            StoredVolume after = new CopyReview(node, disk).Apply(before, started.Contains(disk.Name), Ids.New(), now);
            if (IsDuplicate(view, after, node, disk))
            {
                after = after.WithReleasedCopy(node, now).Clone();
                after.CopyOn(node.Id)?.Identity = disk.Identity;
                after.CopyOn(node.Id)?.Incomplete = false;
            }
            return after.Equals(before) ? null : (before, after);
        }
    }

    // A cloned disk, or a copy by hand, has the identity of the pinned copy. Once it is listed as released, its node marks it as
    // superseded, so a restored cluster does not take it for the data. If the pinned copy is in doubt, this may be the real one.
    private static bool IsDuplicate(IStoreView view, StoredVolume volume, Node node, DiskVolume disk)
    {
        if (disk.Identity is not { IsSuperseded: false } found || volume.Hold is not null || volume.CopyOn(node.Id) is { Released: false }
            || volume.CopyFor("") is not { Fault: StoredVolumeCopy.Types.Fault.None, Identity: { } recorded } pinned)
        {
            return false;
        }
        bool isUp = view.Get<Node>(pinned.NodeId)?.Status?.State == NodeStatus.Types.State.Ready;
        return isUp && found.Id == recorded.Id && found.Generation <= recorded.Generation && !IsPinnedDirectory(view, volume, disk);
    }

    private static void Validate(VolumeReport report)
    {
        if (report.Volumes.Count > NamedVolumes.MaxReported || report.CalculateSize() > MaxReportBytes)
        {
            throw Refusal.Invalid($"a report may have {NamedVolumes.MaxReported} volumes and {MaxReportBytes} bytes at most");
        }
        if (report.BindSources.Count > HostBinds.MaxPerTask || report.ImageVolumes.Count > ImageVolumes.MaxPerService
            || !report.ImageVolumes.All(IsValidOfImage))
        {
            throw Refusal.Invalid("a task's report has too many binds or volumes of its image, or an invalid one");
        }
        if (!report.Volumes.All(IsValid))
        {
            throw Refusal.Invalid($"a volume's report has an invalid identity, or a text of more than {MaxTextChars} characters");
        }

        static bool IsValidOfImage(ImageVolume volume) =>
            NamedVolumes.IsAnonymous(volume.Name) && volume.Path is ['/', ..] and { Length: <= MaxPathChars };

        static bool IsValid(DiskVolume disk) =>
            disk.Identity is null or { Generation: < long.MaxValue, Id.Length: <= Ids.Length, SupersededBy.Length: <= MaxTextChars }
            && disk.Compose is null or { Project.Length: <= MaxTextChars, Service.Length: <= MaxTextChars, Path.Length: <= MaxTextChars }
            && disk is { ForeignWriter.Length: <= MaxTextChars, Error.Length: <= MaxTextChars };
    }

    // The volumes that the node had before, or that its tasks mount. Looking at all records would not scale with the
    // nodes.
    private static List<DiskVolume> FindAbsent(IStoreView view, string nodeId, VolumeReport report)
    {
        if (report.IsTruncated)
        {
            return [];
        }
        IEnumerable<string> expected = (StoredVolumes.Inventories.Find(view, nodeId)?.Volumes ?? []).Select(static disk => disk.Name)
            .Concat(view.TasksByNode(nodeId).SelectMany(LocalVolumes.MountedBy).Where(static n => !NamedVolumes.IsAnonymous(n)));
        return [.. expected.Except(report.Volumes.Select(static disk => disk.Name)).Select(static name => new DiskVolume { Name = name })];
    }

    private static void PutInventory(WriteTransaction tx, string nodeId, VolumeReport report)
    {
        if (tx.Get<Node>(nodeId) is not null)
        {
            StoredVolumes.Inventories.Put(tx, nodeId, report);
        }
    }

    private static VolumeInstructions Instruct(IStoreView view, Node node, VolumeReport report)
    {
        var instructions = new VolumeInstructions { WaitReason = report.TaskId.Length > 0 ? WhyWait(view, node, report) ?? "" : "" };
        foreach (DiskVolume disk in report.Volumes)
        {
            if (StoredVolumes.Find(view, disk.Name) is { } volume
                && new CopyReview(node, disk).FindMark(volume) is { } identity
                && !(identity.IsSuperseded && IsPinnedDirectory(view, volume, disk)))
            {
                instructions.Marks.Add(new VolumeMark { Volume = disk.Name, Identity = identity });
            }
        }
        return instructions;
    }

    // Nodes that share an engine see one directory.
    private static bool IsPinnedDirectory(IStoreView view, StoredVolume volume, DiskVolume disk) =>
        disk.DirectoryKey.Length > 0 && volume.CopyFor("") is { } pinned
        && StoredVolumes.Inventories.Find(view, pinned.NodeId)?.Volumes.Any(other => other.DirectoryKey == disk.DirectoryKey) == true;

    private static string? WhyWait(IStoreView view, Node node, VolumeReport report)
    {
        if (view.Get<SwarmTask>(report.TaskId) is not { } task || task.NodeId != node.Id)
        {
            return "waiting for its removal, because the managers do not know it";
        }

        // The directories of such a task are not reviewed, and its node may not have its new state yet.
        if (!task.IsWanted() && report.BindSources.Count > 0)
        {
            return "waiting for its shutdown";
        }
        if (ImageVolumeAdoption.WhyWait(view, task) is { } notKept)
        {
            return notKept;
        }

        // The successors of an operation are prepared before their data is there.
        bool isInOperation = LocalVolumes.MountedBy(task).Any(name => StoredVolumes.Find(view, name)?.Hold?.OperationId.Length > 0);
        if (isInOperation && !report.IsStarting)
        {
            return null;
        }
        if (VolumeFaults.Of(view, task) is { } fault)
        {
            return $"waiting, because {fault.Summary}";
        }
        return VolumeHolds.IsLeftBehind(view, task) ? "waiting for its replacement, because its volume has left this node" : null;
    }

    private void Log(Node node, StoredVolume before, StoredVolume after)
    {
        (StoredVolumeCopy? old, StoredVolumeCopy copy) = (before.CopyOn(node.Id), after.CopyOn(node.Id)!);
        if (copy.Released && old is null)
        {
            LogDuplicate(logger, after.Name, copy.NodeName);
        }
        else if (!copy.Released && old?.Released != false)
        {
            LogNewer(logger, after.Name, copy.NodeName);
        }
        else if (copy.Fault != old?.Fault && store.Read(view => VolumeFaults.Explain(view, after, copy)) is { } fault)
        {
            LogFault(logger, fault.Summary, fault.Advice);
        }
    }

    [LoggerMessage(EventId = 1125, Level = LogLevel.Error, Message = "No task starts, because {Reason}. {Advice}")]
    private static partial void LogFault(ILogger logger, string reason, string advice);

    [LoggerMessage(
        EventId = 1126,
        Level = LogLevel.Warning,
        Message = "Node {Node} has a newer copy of volume {Volume} than the restored cluster knew; its tasks continue there")]
    private static partial void LogNewer(ILogger logger, string volume, string node);

    [LoggerMessage(
        EventId = 1127,
        Level = LogLevel.Warning,
        Message = "Node {Node} has a duplicate of volume {Volume}, from a cloned disk or a copy by hand; it is listed as released")]
    private static partial void LogDuplicate(ILogger logger, string volume, string node);
}

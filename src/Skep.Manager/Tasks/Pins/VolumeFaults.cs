using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Fault = Skep.V1.StoredVolumeCopy.Types.Fault;

namespace Skep.Manager.Pins;

/// <summary>
/// What is wrong with the data of pinned volumes, for tasks, <c>why</c>, the status, incidents and refusals. Pure.
/// </summary>
internal static class VolumeFaults
{
    /// <summary>The faults of all volumes, and of the directories that pin services.</summary>
    public static List<(string Volume, VolumeWait Fault)> All(IStoreView view) =>
    [
        .. from stored in StoredVolumes.Kind.All(view)
           let fault = Of(view, stored.Value)
           where fault is not null
           orderby stored.Value.Name
           select (stored.Value.Name, fault),
        .. from stored in ServiceData.Stored.All(view)
           let fault = OfBinds(view, view.Get<Service>(stored.Key), stored.Value)
           where fault is not null
           select (stored.Value.MissingPath, fault),
    ];

    /// <summary>The fault of a volume's pinned copy, or null.</summary>
    public static VolumeWait? Of(IStoreView view, StoredVolume? volume)
    {
        return (volume?.Copies ?? []).Where(Matters)
            .Select(copy => Explain(view, volume!, copy))
            .FirstOrDefault(static fault => fault is not null);

        // Another container may write to a volume for which no task waits.
        bool Matters(StoredVolumeCopy copy) => copy.Fault != Fault.ForeignWriter
            || view.TasksByNode(copy.NodeId).Any(t => t.IsWanted() && LocalVolumes.MountedBy(t).Contains(volume!.Name));
    }

    /// <summary>The fault that keeps a task from starting on its node, or null.</summary>
    public static VolumeWait? Of(IStoreView view, SwarmTask task)
    {
        if (task.Spec?.Container is not { Mounts.Count: > 0 } || view.Get<Service>(task.ServiceId) is not { } service
            || !LocalVolumes.CanTie(service))
        {
            return null;
        }
        IEnumerable<VolumeWait?> faults =
            from name in LocalVolumes.MountedBy(task)
            let volume = StoredVolumes.Find(view, name)
            let copy = volume?.CopyOn(task.NodeId)
            where copy is not null
            select Explain(view, volume!, copy);
        return faults.FirstOrDefault(static fault => fault is not null) ?? OfBinds(view, service, ServiceData.Of(view, service));
    }

    /// <summary>What else the leader has told a task to wait for, until a person acts; null if nothing.</summary>
    public static VolumeWait? OfWait(IStoreView view, SwarmTask task) =>
        ServiceData.WaitOf(view, task) is { Length: > 0 } reason ? new(reason, Advice: "") : null;

    /// <summary>The failed file system that keeps a node from reporting a task's directories; null if there is none.</summary>
    public static VolumeWait? OfFileSystem(IStoreView view, SwarmTask task) =>
        TaskErrors.IsFileSystemFault(task.Status.Err) && view.Get<Node>(task.NodeId) is { } node
            ? new($"on node {UserText.Short(ObjectNames.Of(node))}: {task.Status.Err}", Advice: "")
            : null;

    /// <summary>The fault of a copy in one word; empty if it has none.</summary>
    public static string NameOf(StoredVolumeCopy copy, Node? node) => FaultOf(copy, node) switch
    {
        Fault.None => "",
        Fault.Missing => "missing",
        Fault.Outdated => "outdated",
        Fault.ForeignWriter => "busy",
        _ => "replaced",
    };

    /// <summary>Null if the copy has no fault.</summary>
    public static VolumeWait? Explain(IStoreView view, StoredVolume record, StoredVolumeCopy copy)
    {
        Node? node = view.Get<Node>(copy.NodeId);
        if (FaultOf(copy, node) == Fault.None)
        {
            return null;
        }
        bool hasReplica = VolumeReplicas.HasHealthyReplica(view, record.Name);
        string restore = hasReplica
            ? "No backup is needed, because the member copies what it lacks from a healthy one"
            : AdviseRestore(view, record, copy);
        return Describe(record.Name, copy, node, restore) with { HasHealthyReplica = hasReplica };
    }

    // The stack whose backups have a volume that has no schedule of its own; null if there is none.
    private static string? FindBackedUpStack(IStoreView view, string volume) =>
        StoredVolumes.Schedules.Find(view, StoredVolumes.KeyOf(volume)) is not null ? null : StoredVolumes.Schedules.All(view)
            .Where(stored => stored.Value.Schedule.Volumes.Contains(volume))
            .Select(static stored => VolumeBackups.StackOf(stored.Value.Schedule.Volume)).FirstOrDefault();

    private static string AdviseRestore(IStoreView view, StoredVolume record, StoredVolumeCopy copy)
    {
        string restore = FindBackedUpStack(view, record.Name) is { } stack
            ? $"To restore the whole stack from its backup: swarmctl stack restore {stack} --replace"
            : $"To restore a backup: swarmctl volume restore {record.Name} --replace";

        // A machine that has rejoined has two IDs in the record.
        IEnumerable<StoredVolumeCopy> others = record.Copies.Where(c => c.NodeName != copy.NodeName);
        return others.Where(static c => c is { Released: true, Identity: not null }).MaxBy(static c => c.Since) is { } earlier
            ? $"{restore}. To return to an earlier copy: swarmctl volume release {record.Name} --to {earlier.NodeName}"
            : restore;
    }

    private static VolumeWait Describe(string volume, StoredVolumeCopy copy, Node? node, string restore)
    {
        string name = node is null ? copy.NodeName : UserText.Short(ObjectNames.Of(node));
        string detail = string.Concat(copy.FaultDetail.Select(static c => char.IsControl(c) ? ' ' : c));
        string accept = $"To continue with this data: swarmctl volume release {volume} --to {name}";
        return copy.Fault switch
        {
            Fault.Missing => new(
                $"the data of volume {volume} is missing on node {name}",
                $"If its disk is not mounted, mount it and restart the engine, and the tasks continue. {restore}. "
                + $"To start with an empty volume: swarmctl volume release {volume}"),
            Fault.Outdated when detail.Length > 0 => new(
                $"node {name} has an outdated copy of volume {volume}, which was superseded by the one on node {detail}",
                $"The tasks follow when {detail} is up. If it is, and they do not: swarmctl volume release {volume} --to {detail}. "
                + $"{restore}. {accept}"),
            Fault.Outdated => new($"node {name} has an outdated copy of volume {volume}", $"{restore}. {accept}"),
            Fault.ForeignWriter => new(
                $"container {detail} on node {name}, which is not a task, is writing to volume {volume}",
                "Stop that container, for example with docker compose down, and the tasks start"),
            _ when detail.Length > 0 => new(
                $"node {name} cannot read volume {volume}: {detail}",
                $"Mount its disk, or give swarmd access to the engine's directory. {accept}"),
            _ => new(
                $"volume {volume} on node {name} has other data than before, because it was deleted and created again",
                $"If its disk is not mounted, mount it and restart the engine. {restore}. {accept}"),
        };
    }

    private static VolumeWait? OfBinds(IStoreView view, Service? service, StoredServiceData found) =>
        HostBinds.NodeOf(service?.Spec) is { } nodeId && view.Get<Node>(nodeId) is { } node
        && HostBinds.PathsOf(service!.Spec.Task).Contains(found.MissingPath)
            ? BindAdvice.Missing(service, found.MissingPath, node)
            : null;

    // A node without the feature sends no reports, so nothing would clear its fault.
    private static Fault FaultOf(StoredVolumeCopy copy, Node? node) =>
        copy.Released || node?.Supports(Feature.VolumeIdentities) == false ? Fault.None : copy.Fault;
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>
/// The tasks that use an operation's volumes at one moment. Each <c>Why</c> method returns what the operation waits for, or null, and
/// throws a refusal if waiting cannot help. Pure.
/// </summary>
internal sealed class VolumeTasks(IStoreView view, VolumeOperation operation)
{
    // Those on the operation's node that are held for their directories.
    private List<Service> HeldServices { get; init; } = [];

    // The node may still have tasks of a service that is removed, or has other mounts by now.
    private List<SwarmTask> All => field ??=
    [
        .. ServicesWithVolumes(view).SelectMany(s => view.TasksByService(s.Id))
            .Concat(operation.NodeId.Length > 0 ? view.TasksByNode(operation.NodeId) : [])
            .Where(t => (t.IsWanted() || !t.HasEnded()) && LocalVolumes.MountedBy(t).Any(operation.Volumes.Contains))
            .Concat(HeldServices.SelectMany(s => view.TasksByService(s.Id)).Where(static t => t.IsWanted() || !t.HasEnded()))
            .DistinctBy(static t => t.Id),
    ];

    /// <summary>Stand-ins for the next tasks that are pinned to the volumes, also of services that have none now.</summary>
    public IEnumerable<SwarmTask> Next => ServicesWithVolumes(view).SelectMany(s => NextTasks(view, s)).Where(IsPinned);

    private IEnumerable<SwarmTask> Pinned => All.Where(t => t.IsWanted() && IsPinned(t));

    // A restore elsewhere is how a lost node is replaced.
    private bool IgnoresNode => operation.Kind == VolumeOperation.Types.Kind.Restore && operation.MakesCopy()
        && TaskFacts.IsUnreachable(view.Get<Node>(operation.NodeId));

    /// <summary>The backup of a stack has volumes on several nodes. Any other operation has one part.</summary>
    public static IEnumerable<VolumeTasks> OnEachNode(IStoreView view, VolumeOperation operation)
    {
        if (!operation.IsOfStack())
        {
            return [new(view, operation)];
        }
        ILookup<string, string> volumes = operation.Volumes.Skip(1).ToLookup(volume => VolumeChecks.FindNode(view, volume) ?? "");
        ILookup<string, Service> services = StoredOperations.HeldServices(view, operation).Select(view.Get<Service>).OfType<Service>()
            .ToLookup(static service => HostBinds.NodeOf(service.Spec) ?? "");
        return
            from nodeId in volumes.Select(static ofNode => ofNode.Key).Union(services.Select(static ofNode => ofNode.Key))
            let part = new VolumeOperation { Kind = operation.Kind, NodeId = nodeId, Volumes = { volumes[nodeId] } }
            select new VolumeTasks(view, part) { HeldServices = [.. services[nodeId]] };
    }

    /// <summary>A volume, and all that must be on its node because a service mounts them together.</summary>
    public static List<string> GroupOf(IStoreView view, string volume)
    {
        ILookup<string, IReadOnlyList<string>> mounts = ServicesWithVolumes(view)
            .SelectMany(
                s => view.TasksByService(s.Id).Where(static t => t.IsWanted() && !t.HasEnded()).Concat(NextTasks(view, s)),
                LocalVolumes.TiedTo)
            .SelectMany(static names => names, static (names, name) => (Name: name, All: names))
            .ToLookup(static mount => mount.Name, static mount => mount.All);
        List<string> group = [volume];
        for (int i = 0; i < group.Count; i++)
        {
            group.AddRange([.. mounts[group[i]].SelectMany(static names => names).Except(group)]);
        }
        return group;
    }

    /// <summary>Only pinned tasks can be stopped for an operation, and only if that deletes none of the data.</summary>
    public void CheckPinned()
    {
        CheckImageVolumes();

        // A job's next run could write between two checks.
        IEnumerable<SwarmTask> writers = view.List<Service>().Where(IsJob).Select(static job => LocalVolumes.NextTask(job, slot: 1))
            .Where(t => LocalVolumes.MountedBy(t).Any(operation.Volumes.Contains))
            .Concat(All.Where(t => t.NodeId == operation.NodeId && t.IsWanted() && !t.HasEnded()));
        if (writers.FirstOrDefault(t => !IsPinned(t) && !MayKeepReading(t) && view.Get<Service>(t.ServiceId) is not null) is { } task)
        {
            throw Refusal.Precondition(
                $"service {task.ServiceAnnotations?.Name} uses the volume but is not pinned to it: it is global, has several tasks on one "
                + "volume, or has the label skep.volumes; scale it down or remove it first");
        }
    }

    /// <summary>The task in which a command runs.</summary>
    public SwarmTask ForCommand(string service) =>
        All.FindAll(t => t is { DesiredState: TaskState.Running, Status.State: TaskState.Running }
        && t.NodeId == operation.NodeId && (service.Length == 0 || t.ServiceAnnotations?.Name == service)) switch
        {
            [] => throw Refusal.Precondition(
                $"no task{(service.Length > 0 ? $" of service {UserText.Short(service)}" : "")} is running with volume "
                + $"{operation.Volumes[0]}, so the command cannot run; start the service first"),
            var tasks when tasks.Find(t => t.ServiceId != tasks[0].ServiceId) is { } other => throw Refusal.Invalid(
                $"both {NameOf(tasks[0])} and {NameOf(other)} use volume {operation.Volumes[0]}; choose a service with --service"),
            var tasks => tasks[0],
        };

    public string? WhyJobsRun() =>
        !IgnoresNode && Pinned.FirstOrDefault(static t => t.DesiredState == TaskState.Complete && NodeState.Holds(t)) is { } job
            ? $"waiting for job {NameOf(job)} to finish"
            : null;

    public string? WhyNotPrepared()
    {
        bool moves = operation.Kind == VolumeOperation.Types.Kind.Move;
        CheckPinned();
        CheckGroup();
        CheckBinds();

        // Otherwise the successor is not the task that will run, or nothing that runs is stopped.
        return WhyJobsRun() ?? Pinned
            .Where(t => t.JobIteration is null && (moves || (!operation.MakesCopy() && t.Observed() == TaskState.Running)))
            .Select(WhyNoSuccessor).FirstOrDefault(static why => why is not null);
    }

    public string? WhyNotStopped()
    {
        CheckPinned();
        CheckGroup();
        return All.Find(t => !t.HasEnded() && (t.IsWanted()
            ? t.DesiredState > TaskState.Ready && IsPinned(t) && !(IgnoresNode && t.JobIteration is not null)
            : t.NodeId == operation.NodeId && NodeState.Holds(t) && !IgnoresNode)) switch
        {
            null => null,
            _ when !IgnoresNode && TaskFacts.IsUnreachable(view.Get<Node>(operation.NodeId)) =>
                throw Refusal.Precondition($"node {VolumeChecks.NameOf(view, operation.NodeId)} is down"),
            var task => $"waiting for task {NameOf(task)} to stop",
        };
    }

    public string? WhyNotRunning() =>
        Pinned.FirstOrDefault(static t => t.JobIteration is null && t.Observed() != TaskState.Running) is { } task
        && (operation.MakesCopy() || !StoredMoves.IsDrained(view.Get<Node>(operation.NodeId)))
        ? $"waiting for task {NameOf(task)} to start"
        : null;

    /// <summary>A successor that is still being prepared would create the volume again.</summary>
    public string? WhyTargetIsBusy() => operation.Kind == VolumeOperation.Types.Kind.Move
        && !TaskFacts.IsUnreachable(view.Get<Node>(operation.TargetNodeId))
        && All.Exists(t => t.NodeId == operation.TargetNodeId && !t.HasEnded()) ? "removing the prepared tasks" : null;

    private static IEnumerable<Service> ServicesWithVolumes(IStoreView view) =>
        view.List<Service>().Where(static s => LocalVolumes.AreMountedBy(s) && !s.Spec!.IsGlobal());

    private static IEnumerable<SwarmTask> NextTasks(IStoreView view, Service service) => view.TasksByService(service.Id)
        .Where(static t => t.IsWanted()).Select(static t => t.Slot).DefaultIfEmpty(1UL).Distinct()
        .Select(slot => LocalVolumes.NextTask(service, slot));

    private static bool IsJob(Service service) => service.Spec is { ReplicatedJob: not null } or { GlobalJob: not null };

    private static string NameOf(SwarmTask task) => ObjectNames.ServiceAndSlot(task);

    // A task may write to a volume of its image for the first time while it stops.
    private void CheckGroup()
    {
        if (operation.Kind == VolumeOperation.Types.Kind.Move
            && GroupOf(view, operation.Volumes[0]).Except(operation.Volumes).FirstOrDefault(HasCopyElsewhere) is { } added)
        {
            throw Refusal.Precondition($"a service has also mounted volume {added} meanwhile; start the move again");
        }
    }

    // The successor would continue with other files, which nobody has chosen.
    private void CheckBinds()
    {
        if (!IgnoresNode && Pinned.FirstOrDefault(static t => TaskErrors.HasDisplacedBind(t.Status)) is { } task)
        {
            throw Refusal.Precondition($"task {NameOf(task)} cannot be restarted for this: {task.Status.Err}");
        }
    }

    // Users take such a path for a part of the volume, as with a database that is mounted one level too high.
    private void CheckImageVolumes()
    {
        IEnumerable<string> refusals =
            from serviceId in Pinned.Select(static task => task.ServiceId).Distinct()
            let service = view.Get<Service>(serviceId)!
            from path in ServiceData.UnkeptPaths(view, service)
            from target in operation.Volumes.SelectMany(volume => BackupGaps.TargetsOf(service, volume))
            where ImageVolumes.IsInside(path, target) || ImageVolumes.IsInside(target, path)
            select $"service {service.Spec.Annotations.Name} writes to {UserText.Short(path)}, a volume of its image that is deleted when "
                + $"its task stops for this; see swarmctl service why {service.Spec.Annotations.Name}";
        if (refusals.FirstOrDefault() is { } refusal)
        {
            throw Refusal.Precondition(refusal);
        }
    }

    private bool MayKeepReading(SwarmTask task) => operation.Kind == VolumeOperation.Types.Kind.Backup
        && !NamedVolumes.WrittenBy(task).Any(mount => operation.Volumes.Contains(mount.Volume))
        && view.Get<Node>(operation.NodeId)?.Supports(Feature.ExtendedVolumeSteps) == true;

    private bool HasCopyElsewhere(string volume) =>
        StoredVolumes.Find(view, volume)?.CopyFor("") is { } copy && copy.NodeId != operation.TargetNodeId;

    private bool IsPinned(SwarmTask task) => HeldServices.Exists(held => held.Id == task.ServiceId)
        || (view.Get<Service>(task.ServiceId) is { } service && LocalVolumes.TiedTo(service, task).Any(operation.Volumes.Contains));

    private string? WhyNoSuccessor(SwarmTask task) => view.TasksBySlot(task.ServiceId, task.Slot)
        .FirstOrDefault(t => VolumeHolds.IsSuccessor(t) && (!operation.MakesCopy() || t.NodeId == operation.TargetNodeId)) switch
    {
        { Status: { State: > TaskState.Running } or { State: TaskState.Pending, Err.Length: > 0 } } next =>
            throw Refusal.Precondition($"task {NameOf(task)} could not start again, so it was not stopped: {next.Status.Err}"),
        { NodeId.Length: > 0 } next when TaskFacts.IsLost(view.Get<Node>(next.NodeId)) => throw Refusal.Precondition(
            $"node {VolumeChecks.NameOf(view, next.NodeId)} is {VolumeWait.StateOf(view.Get<Node>(next.NodeId))}"),
        { Status.State: TaskState.Ready } => null,
        var next => $"preparing the successor of task {NameOf(task)}{(next?.Status?.Err is { Length: > 0 } error ? $" ({error})" : "")}",
    };
}

using System.Globalization;
using System.Runtime.InteropServices;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Condition = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;

namespace Skep.Specs.Convergence;

/// <summary>The slots of a service at one moment. <see cref="ServiceHealth"/> concludes from them. Pure.</summary>
public sealed class ProgressView
{
    // A single failure may be transient; after this many, the output refers to the command that explains them.
    private const int FailuresToMention = 2;

    // The default timeout of a deployment's step.
    private static readonly TimeSpan LongestRunToCompletion = TimeSpan.FromMinutes(15);

    private readonly ServiceSnapshot _snapshot;
    private readonly Dictionary<string, Node> _nodes;

    public ProgressView(ServiceSnapshot snapshot)
    {
        _snapshot = snapshot;
        _nodes = snapshot.Nodes.ToDictionary(static node => node.Id);
        ServiceSpec spec = snapshot.Service.Spec;
        (IsJob, IsGlobal) = (spec.IsJob(), spec.IsGlobal());
        List<SlotProgress> slots = FindSlots();
        IsStopped = spec.IsStopped();
        Wanted = IsStopped ? 0 : spec.Replicated?.Replicas ?? spec.ReplicatedJob?.TotalCompletions ?? (ulong)slots.Count;
        Slots = MarkEarlyExits(WithoutSurplus(slots));
        Serving = (ulong)Slots.Count(slot => IsServing(slot.Task) || slot.History.Any(IsServing));
    }

    public bool IsJob { get; }

    public bool IsGlobal { get; }

    public bool IsStopped { get; }

    public IReadOnlyList<SlotProgress> Slots { get; }

    /// <summary>How many tasks should run, or complete for a job.</summary>
    public ulong Wanted { get; }

    /// <summary>How many slots have a running task, of any spec.</summary>
    public ulong Serving { get; }

    /// <summary>Whether it is a job, or all its tasks have exited and are not restarted.</summary>
    public bool RunsToCompletion => IsJob || (Slots.Count > 0 && Slots.All(static slot => slot.State == SlotState.Exited));

    /// <summary>What the slots that are done have done: running, completed, or updated while older tasks still serve.</summary>
    public string Verb
    {
        get
        {
            if (RunsToCompletion)
            {
                return "completed";
            }
            return HasOlderServing ? "updated" : "running";
        }
    }

    /// <summary>How many slots <see cref="Verb"/> is true of. A task that has exited does not run.</summary>
    public int DoneCount => Slots.Count(slot => RunsToCompletion ? slot.IsDone : slot.State == SlotState.Done);

    /// <summary>The other slots, such as ", 2 serving" during an update; usually empty.</summary>
    public string Others
    {
        get
        {
            int exited = Slots.Count(static slot => slot.IsDone || slot.State == SlotState.ExitedEarly) - DoneCount;
            int impaired = Slots.Count(
                slot => slot.State is SlotState.Impaired or SlotState.Differs or SlotState.Unhealthy && IsServing(slot.Task));
            return (HasOlderServing ? $", {Serving} serving" : "") + (exited > 0 ? $", {exited} completed" : "")
                + (impaired > 0 ? $", {impaired} running with a problem" : "");
        }
    }

    /// <summary>How many slots are done, as text.</summary>
    public string Count => $"{DoneCount}/{Wanted} {Verb}{Others}";

    /// <summary>The state of the whole service in one line.</summary>
    public string Headline
    {
        get
        {
            Service service = _snapshot.Service;
            int failures = IsConverged ? 0 : _snapshot.Tasks.Count(task => IsFailure(task) && _snapshot.UpToDate.Contains(task.Id));
            string update = service.UpdateStatus is { } status ? $", {WireNames.Of(status.State)}: {status.Message}" : "";
            string hint = failures >= FailuresToMention
                ? $"; tasks exit right after they start: `swarmctl service why {service.Spec.Annotations?.Name}` explains why"
                : "";
            return SkepLabels.Of(service).IsScheduled ? "scheduled" : Count + update + hint;
        }
    }

    /// <summary>Whether exactly the wanted tasks run or are complete.</summary>
    public bool IsConverged =>
        (ulong)Slots.Count == Wanted && Slots.All(static slot => slot.IsDone) && (Wanted > 0 || !IsGlobal || IsStopped);

    /// <summary>Whether no task is starting, and the missing ones cannot start.</summary>
    public bool IsStuck
    {
        get
        {
            bool isStarting = Slots.Any(static slot => slot.IsUnderWay);
            return !IsConverged && !isStarting && (Blocked is not null || (IsGlobal && Slots.Count == 0));
        }
    }

    /// <summary>The first slot whose task cannot start.</summary>
    public SlotProgress? Blocked => Slots.FirstOrDefault(static slot => slot.IsBlocked);

    /// <summary>Whether a task that should stop has not ended, on a node that is up.</summary>
    public bool HasStoppingTask => _snapshot.Tasks.Any(task =>
        task is { DesiredState: > TaskState.Complete and < TaskState.Remove, Status.State: <= TaskState.Running } && !IsLost(task));

    private bool HasOlderServing =>
        !IsJob && Slots.Any(slot => !slot.IsDone && slot.History.Any(task => IsServing(task) && !_snapshot.UpToDate.Contains(task.Id)));

    // Whoever publishes a port or a route expects a server.
    private bool HasClients => _snapshot.Service.Spec is var spec
        && (spec.Endpoint?.Ports.Count > 0 || SkepLabels.Requested(spec).BoundPorts.Count > 0 || ServiceRoutes.MayHave(spec));

    /// <summary>Whether a task's node tells a container that has finished from one that was stopped with its engine.</summary>
    public static bool TellsWhyItEnded(SwarmTask task, Node? node) =>
        task.Spec?.Container is null || node is null
        || (node.Supports(Feature.StopDetection) && (IsKilledByPodmanStop(task) || !NodeTraits.HasPodman4(node.Description)));

    /// <summary>On Podman 4, <c>podman stop</c> kills the container of such a task, so that it cannot exit with 0.</summary>
    public static bool IsKilledByPodmanStop(SwarmTask task) => task.JobIteration is not null && SkepLabels.Of(task)[SkepLabels.Run] is null;

    internal static bool IsFailure(SwarmTask task) => task.Status?.State is TaskState.Failed or TaskState.Rejected;

    private static bool IsWanted(SwarmTask task) => task.DesiredState <= TaskState.Complete;

    // In the order of their names. A leader does this for all tasks of each changed service, so it avoids LINQ's grouping.
    private List<SlotProgress> FindSlots()
    {
        Dictionary<string, List<SwarmTask>> histories = new(_snapshot.Tasks.Count);
        foreach (SwarmTask task in _snapshot.Tasks)
        {
            if (task.DesiredState < TaskState.Remove && _snapshot.Service.IsCurrent(task))
            {
                string key = IsGlobal ? task.NodeId : task.Slot.ToString(CultureInfo.InvariantCulture);
                ref List<SwarmTask>? history = ref CollectionsMarshal.GetValueRefOrAddDefault(histories, key, out _);
                history ??= new(capacity: 1);
                history.Add(task);
            }
        }
        List<SlotProgress> slots = new(histories.Count);
        foreach ((string key, List<SwarmTask> history) in histories)
        {
            if (SlotOf(key, history.Count == 1 ? history : [.. history.OrderBy(TaskTimes.CreatedAt)]) is { } slot)
            {
                slots.Add(slot);
            }
        }
        return [.. slots.OrderBy(static slot => slot.Name.Length).ThenBy(static slot => slot.Name, StringComparer.Ordinal)];
    }

    // A slot that was added after an exit, such as for a new node, says nothing about it.
    private List<SlotProgress> MarkEarlyExits(List<SlotProgress> slots)
    {
        if (!slots.Exists(static slot => slot.State == SlotState.Exited))
        {
            return slots;
        }
        DateTimeOffset runningSince = slots.Where(static slot => slot.State == SlotState.Done).SelectMany(static slot => slot.History)
            .Where(task => _snapshot.UpToDate.Contains(task.Id)).Select(TaskTimes.CreatedAt).DefaultIfEmpty(DateTimeOffset.MaxValue).Min();
        return slots.ConvertAll(slot => slot.State == SlotState.Exited && TaskTimes.ReportedAt(slot.Task) >= runningSince
            ? slot with { Condition = SlotState.ExitedEarly }
            : slot);
    }

    private bool IsLost(SwarmTask task) => LostTasks.IsLost(task, _nodes.GetValueOrDefault(task.NodeId));

    private bool IsServing(SwarmTask task) => IsWanted(task) && TaskErrors.IsAlive(task.Status) && !IsLost(task);

    // A slot without further restarts does not count if the service has been scaled down since.
    private List<SlotProgress> WithoutSurplus(List<SlotProgress> slots)
    {
        List<SlotProgress> ended = slots.FindAll(static slot => slot.Condition is SlotState.GivenUp or SlotState.Exited);
        long free = (long)Math.Min(Wanted, int.MaxValue) - (slots.Count - ended.Count);
        HashSet<string> surplus = [.. ended.Skip((int)Math.Max(0, free)).Select(static slot => slot.Name)];
        return IsGlobal || surplus.Count == 0 ? slots : slots.FindAll(slot => !surplus.Contains(slot.Name));
    }

    // Null for a slot that the service has no more, after scaling down or because its node is down or does not match any more.
    private SlotProgress? SlotOf(string key, List<SwarmTask> tasks)
    {
        Node? node = IsGlobal ? _nodes.GetValueOrDefault(key) : null;
        string name = node is null ? key : ObjectNames.Of(node);
        SwarmTask? completed = IsJob ? tasks.Find(static task => task.Status?.State == TaskState.Complete) : null;
        if ((completed ?? tasks.FindLast(IsWanted)) is { } task)
        {
            bool isOutdated = !_snapshot.UpToDate.Contains(task.Id);
            return IsGlobal && IsLost(task) ? null : new(name, task, ConditionOf(task, tasks), isOutdated, tasks);
        }
        SwarmTask last = tasks[^1];
        bool hasEndedItself = IsFailure(last) || last.Status?.State == TaskState.Complete;
        bool hasNode = !IsGlobal
            || node is { Status.State: NodeStatus.Types.State.Ready, Spec.Availability: not NodeSpec.Types.Availability.Drain };

        // With restarts left, a global service has not given up on the node. It does not want a task there any more.
        bool restartsAlways =
            ServiceDefaults.RestartConditionAfter(last) == Condition.Any && last.Spec?.Restart is not { MaxAttempts: > 0 };
        return hasEndedItself && hasNode && !(IsGlobal && !IsJob && restartsAlways) && _snapshot.UpToDate.Contains(last.Id)
            ? new(name, last, HasFinished(last) ? SlotState.Exited : SlotState.GivenUp, IsOutdated: false, tasks)
            : null;
    }

    // Compose files often have a service that does its work, exits with 0 and is not restarted.
    private bool HasFinished(SwarmTask task) => task.Status?.State == TaskState.Complete
        && ServiceDefaults.RestartConditionAfter(task) != Condition.Any && !HasClients && !MayHaveBeenStopped(task);

    private bool MayHaveBeenStopped(SwarmTask task) => !TellsWhyItEnded(task, _nodes.GetValueOrDefault(task.NodeId))
        && TaskTimes.ReportedAt(task) - TaskTimes.CreatedAt(task) > LongestRunToCompletion;

    private SlotState ConditionOf(SwarmTask task, List<SwarmTask> slot)
    {
        TaskState state = task.Status?.State ?? TaskState.New;
        string error = task.Status?.Err ?? "";
        bool followsFailure = slot is [.., var before, var last] && last == task && IsFailure(before) && Equals(before.Spec, task.Spec);
        return state switch
        {
            _ when IsLost(task) => SlotState.Lost,
            TaskState.Complete when IsJob => SlotState.Done,
            TaskState.Complete when HasFinished(task) => SlotState.Exited,
            > TaskState.Running => SlotState.Restarting,
            TaskState.Running when TaskErrors.IsFailingItsCheck(task.Status) => SlotState.Unhealthy,
            TaskState.Running when !IsJob && TaskReplacement.IsAdvisedIn(error) => SlotState.Differs,
            TaskState.Starting when error == TaskErrors.NotHealthyYet => SlotState.Starting,
            TaskState.Starting or TaskState.Running when error.Length > 0 => SlotState.Impaired,
            TaskState.Running when TaskErrors.IsStoppingWithMachine(task.Status) => SlotState.Starting,
            TaskState.Running => task.DesiredState == state ? SlotState.Done : SlotState.Starting,
            <= TaskState.Pending when error.Length > 0 => SlotState.Unschedulable,
            _ when _snapshot.WaitsForData(task) => SlotState.Unschedulable,
            _ => followsFailure ? SlotState.Restarting : SlotState.Starting,
        };
    }
}

using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Specs.Convergence;

/// <summary>The progress of one slot of a service.</summary>
public enum SlotState
{
    /// <summary>Its task has an older spec, or it has no task yet: the manager will replace or create it.</summary>
    Waiting,

    /// <summary>Its task is starting.</summary>
    Starting,

    /// <summary>Its task runs, or is complete if it belongs to a job.</summary>
    Done,

    /// <summary>The manager reports why its task cannot be placed.</summary>
    Unschedulable,

    /// <summary>Its task ended, and the restart policy does not allow another start.</summary>
    GivenUp,

    /// <summary>Its task is on a node that is down, and has no replacement.</summary>
    Lost,

    /// <summary>Its task runs, but its container differs from its spec, and only a replacement repairs that.</summary>
    Differs,
}

/// <summary>A slot of a service with its newest task.</summary>
public sealed record SlotProgress(string Name, string Text, SlotState State, SwarmTask Task);

/// <summary>The state of a service at one moment, as the manager reports it.</summary>
/// <param name="Tasks">All tasks of the service.</param>
/// <param name="UpToDate">The ids of the tasks that match the current spec.</param>
public sealed record ServiceSnapshot(
    Service Service, IReadOnlyCollection<SwarmTask> Tasks, IReadOnlySet<string> UpToDate, IReadOnlyCollection<Node> Nodes);

/// <summary>The progress of a service at one moment. Pure.</summary>
public sealed class ProgressView
{
    // A single failure may be transient; after this many, the output refers to the command that explains them.
    private const int FailuresToMention = 2;

    private readonly Service _service;
    private readonly Dictionary<string, Node> _nodes;

    public ProgressView(ServiceSnapshot snapshot)
    {
        _service = snapshot.Service;
        _nodes = snapshot.Nodes.ToDictionary(n => n.Id);
        ServiceSpec spec = _service.Spec;
        IsJob = spec.IsJob();
        IsGlobal = spec.IsGlobal();
        List<SlotProgress> slots = [.. snapshot.Tasks
            .Where(t => t.DesiredState < TaskState.Remove && _service.IsCurrent(t))
            .GroupBy(t => IsGlobal ? t.NodeId : t.Slot.ToString(CultureInfo.InvariantCulture))
            .Select(place => SlotOf(place.Key, [.. place.OrderBy(t => t.Meta?.CreatedAt?.ToDateTimeOffset())], snapshot))
            .OfType<SlotProgress>()
            .OrderBy(x => x.Name.Length).ThenBy(x => x.Name, StringComparer.Ordinal)];
        ulong? requested = spec.Replicated?.Replicas ?? spec.ReplicatedJob?.TotalCompletions;

        // A slot without further restarts does not count if the service has been scaled down since.
        ulong filled = (ulong)slots.Count(x => x.State != SlotState.GivenUp);
        Slots = requested is null ? slots : [.. slots.Where(x => x.State != SlotState.GivenUp || filled++ < requested)];
        Wanted = requested ?? (ulong)slots.Count;
        int ended = IsConverged
            ? 0
            : snapshot.Tasks.Count(t => t.Status?.State is TaskState.Failed or TaskState.Rejected && snapshot.UpToDate.Contains(t.Id));
        string update = _service.UpdateStatus is { } u ? $", {WireNames.Of(u.State)}: {u.Message}" : "";
        string hint = ended >= FailuresToMention
            ? $"; tasks exit right after they start: `swarmctl service why {spec.Annotations?.Name}` explains why"
            : "";
        Headline = SkepLabels.Of(_service).IsScheduled ? "scheduled" : Count + update + hint;
    }

    public bool IsJob { get; }

    public bool IsGlobal { get; }

    public IReadOnlyList<SlotProgress> Slots { get; }

    /// <summary>How many tasks should run, or complete for a job.</summary>
    public ulong Wanted { get; }

    /// <summary>How many of them do, as text.</summary>
    public string Count => $"{Slots.Count(x => x.State == SlotState.Done)}/{Wanted} {(IsJob ? "completed" : "running")}";

    /// <summary>The state of the whole service in one line.</summary>
    public string Headline { get; }

    /// <summary>Whether exactly the wanted tasks run or are complete.</summary>
    public bool IsConverged => (ulong)Slots.Count == Wanted && Slots.All(x => x.State == SlotState.Done) && (Wanted > 0 || !IsGlobal);

    /// <summary>Whether no task is starting, and the missing ones cannot start.</summary>
    public bool IsStuck =>
        !IsConverged && Slots.All(x => x.State != SlotState.Starting) && (Slots.Any(IsBlocked) || (IsGlobal && Slots.Count == 0));

    /// <summary>The first slot whose task cannot start.</summary>
    public SlotProgress? Blocked => Slots.FirstOrDefault(IsBlocked);

    private static bool IsBlocked(SlotProgress slot) =>
        slot.State is SlotState.Unschedulable or SlotState.GivenUp or SlotState.Lost or SlotState.Differs;

    // Null for a slot that the service has no more, after scaling down or because its node is down or does not match any more.
    private SlotProgress? SlotOf(string key, List<SwarmTask> tasks, ServiceSnapshot snapshot)
    {
        Node? node = _nodes.GetValueOrDefault(key);
        string name = IsGlobal && node is not null ? ObjectNames.Of(node) : key;
        SwarmTask? wanted = tasks.FindLast(t => t.DesiredState <= TaskState.Complete);
        SwarmTask task = (IsJob ? tasks.Find(t => t.Status?.State == TaskState.Complete) : null) ?? wanted ?? tasks[^1];
        TaskState state = task.Status?.State ?? TaskState.New;
        string why = task.Status?.Err is { Length: > 0 } err ? $" ({err})" : "";
        string text = WireNames.Of(state).ToLowerInvariant() + why;
        if (wanted is null && !(IsJob && state == TaskState.Complete))
        {
            bool givenUp = state is TaskState.Complete or TaskState.Failed or TaskState.Rejected && snapshot.UpToDate.Contains(task.Id)
                && (!IsGlobal
                    || node is { Status.State: NodeStatus.Types.State.Ready, Spec.Availability: not NodeSpec.Types.Availability.Drain });
            return givenUp ? new(name, text + ", and will not be restarted", SlotState.GivenUp, task) : null;
        }
        if (LostTasks.IsLost(task, _nodes.GetValueOrDefault(task.NodeId)))
        {
            return IsGlobal ? null : new(name, "lost (its node is down)", SlotState.Lost, task);
        }
        bool isAsDesired = IsJob ? state == TaskState.Complete : state == TaskState.Running && task.DesiredState == state;
        SlotState progress = state switch
        {
            _ when !snapshot.UpToDate.Contains(task.Id) => SlotState.Waiting,
            TaskState.Running when isAsDesired && TaskReplacement.IsAdvisedIn(why) => SlotState.Differs,
            _ when isAsDesired => SlotState.Done,
            <= TaskState.Pending when why.Length > 0 => SlotState.Unschedulable,
            _ => SlotState.Starting,
        };
        return new(name, progress == SlotState.Waiting ? text + ", to be replaced" : text, progress, task);
    }
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using RowState = Skep.V1.ServiceRow.Types.State;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Why;

/// <summary>Explains why a service does not match its spec.</summary>
internal sealed class ServiceExplainer(WhySnapshot cluster)
{
    private const int MaxTasks = 50;
    private const int MaxReasons = 8;
    private readonly TaskExplainer _tasks = new(cluster);

    /// <summary>Whether all tasks of a service run with the current spec, and keep running.</summary>
    public bool HasConverged(Service service)
    {
        if (cluster.ScheduleOf(service) is not null)
        {
            return Digest(service).HasConverged;
        }
        TaskCounts count = cluster.CountOf(service);
        if (service.HasUnfinishedUpdate() || Instability(service) is not null || cluster.RouteOutageOf(service) is not null)
        {
            return false;
        }
        return service.Spec.ModeCase switch
        {
            ServiceSpec.ModeOneofCase.ReplicatedJob when service.Spec.ReplicatedJob.TotalCompletions == 0 => true,
            ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob => JobProgress.Of(cluster, service).IsComplete,
            _ => count.RunningTasks >= count.DesiredTasks && Troubled(service).Count == 0 && !IsWithoutNode(service)
                && (ulong)cluster.TasksOf(service.Id).Count(static t => t.IsWanted()) >= (service.Spec.Replicated?.Replicas ?? 0),
        };
    }

    /// <summary>Explains a service: the reasons, and the tasks that are not in their desired state.</summary>
    public ServiceExplanation Explain(Service service)
    {
        TaskCounts count = cluster.CountOf(service);
        List<SwarmTask> troubled = Troubled(service);
        List<TaskExplanation> shown = [.. troubled.Take(MaxTasks).Select(_tasks.Explain)];
        var explanation = new ServiceExplanation
        {
            ServiceId = service.Id,
            Name = service.Spec.Annotations.Name,
            Mode = ObjectNames.ModeOf(service.Spec),
            WantedTasks = Wanted(service),
            RunningTasks = count.RunningTasks,
            CompletedTasks = count.CompletedTasks,
            LostTasks = count.LostTasks,
            Crashes = Instability(service)?.Crashes ?? 0,
            Converged = HasConverged(service),
            UpdateStatus = service.UpdateStatus,
            Schedule = cluster.ScheduleOf(service),
            Tasks = { shown },
            MoreTasks = (uint)(troubled.Count - shown.Count),
        };
        explanation.Reasons.Add(ServiceWideReasons(service, count));
        explanation.Reasons.Add(Summed(shown, isSample: troubled.Count > MaxTasks).Take(MaxReasons));
        if (shown.SelectMany(static t => t.Reasons).SelectMany(static r => r.Filters).Any(static f => f.Filter == "resources")
            && cluster.HolderFor(service) is { } holder)
        {
            explanation.Reasons.Add(holder);
        }
        explanation.Reasons.Add(LeftBehind(service).Take(MaxReasons));
        explanation.Reasons.Add(ServiceWarnings.OfInactiveLabels(service).Select(warning => new Reason
        {
            Summary = warning.Message,
            Mend = $"Upgrade all managers, then run swarmctl service update {service.Spec.Annotations.Name}",
        }));
        explanation.Reasons.Add(UnservedUses(service));
        explanation.Reasons.Add(cluster.DataNotesOf(service));
        return explanation;
    }

    /// <summary>Aggregates the tasks of a service.</summary>
    public ServiceDigest Digest(Service service)
    {
        (RowState state, SwarmTask? cause) = cluster.ScheduleOf(service) is { } schedule ? StateOf(service, schedule)
            : !HasConverged(service) ? TroubleOf(service)
            : JobProgress.IsJob(service) ? (RowState.Complete, null)
            : (service.Spec.Replicated is { Replicas: 0 } ? RowState.Stopped : RowState.Running, null);
        return new(service, state, cluster.CountOf(service), Wanted(service), cause)
        {
            Crashes = Instability(service)?.Crashes ?? 0,
            Failures = cluster.FailuresOf(service)?.Total ?? 0,
            Schedule = cluster.ScheduleOf(service),
        };
    }

    /// <summary>The first reason of a service; null if it has none.</summary>
    public Reason? FirstReason(Service service) => ServiceWideReasons(service, cluster.CountOf(service)).FirstOrDefault()
        ?? Troubled(service).Select(t => _tasks.Explain(t).Reasons.FirstOrDefault()).FirstOrDefault(r => r is not null);

    /// <summary>The reason for the state of a service; null if it has none.</summary>
    public Reason? ReasonFor(ServiceDigest service) =>
        (service.Cause is { } task ? TaskExplainer.MainReason(_tasks.Explain(task)) : null) ?? FirstReason(service.Service);

    /// <inheritdoc cref="Headline.Of"/>
    public string HeadlineOf(ServiceDigest service, Reason? reason) => Headline.Of(service, reason, cluster);

    private IEnumerable<Reason> UnservedUses(Service service) => SkepLabels.Of(service) is { Used.Count: > 0 } labels
        ? UsesRules.Unserved(labels, cluster.Nodes).Select(static u => new Reason { Summary = u.Problem, Mend = $"Run {u.Fix}" })
        : [];

    private ulong Wanted(Service service) => cluster.ScheduleOf(service) is { Runs.Count: 0 } ? 0
        : JobProgress.IsJob(service) ? JobProgress.Of(cluster, service).Wanted : cluster.CountOf(service).DesiredTasks;

    // A service that was scaled to zero cannot crash.
    private CrashSeries? Instability(Service service) =>
        service.Spec.Replicated is { Replicas: 0 } ? null : ServiceFailures.Instability(cluster.FailuresOf(service));

    // Starting tasks is what a healthy scheduled job does.
    private (RowState State, SwarmTask? Cause) StateOf(Service service, JobSchedule schedule)
    {
        RowState state = ScheduleExplainer.StateOf(schedule);
        return state == RowState.Running && TroubleOf(service) is { Cause: not null } trouble ? trouble : (state, null);
    }

    private (RowState State, SwarmTask? Cause) TroubleOf(Service service)
    {
        if (service.IsPausedByFailure())
        {
            return (RowState.Paused, null);
        }
        List<SwarmTask> troubled = Troubled(service);

        // An unstable service keeps its state between two restarts, but not when the restart policy gives up.
        if (Instability(service) is not null && !troubled.Exists(static t => t.HasEnded() && !t.IsWanted()))
        {
            return (RowState.Unstable, null);
        }
        SwarmTask? refused = troubled.Find(IsRefused) ?? troubled.Find(cluster.IsLost)
            ?? troubled.Take(MaxTasks).FirstOrDefault(task => cluster.VolumeFaultOf(task) is not null);
        return troubled.Take(MaxTasks).FirstOrDefault(IsFailing) is { } failing ? (RowState.Failing, failing)
            : cluster.RouteOutageOf(service) is not null ? (RowState.Failing, null)
            : refused is not null || IsWithoutNode(service) ? (RowState.Waiting, refused)
            : service.HasUnfinishedUpdate() ? (RowState.Updating, null)
            : (RowState.Starting, null);
    }

    // The allocator or the scheduler has processed the task and reported what is missing.
    private static bool IsRefused(SwarmTask task) => task.IsWanted() && task.Status is { State: <= TaskState.Pending, Err.Length: > 0 };

    // The task has ended too early, has a problem, or is the next try after one of the same spec that failed.
    private bool IsFailing(SwarmTask task) => task.HasEnded()
        || (TaskExplainer.IsImpaired(task) && !cluster.IsLost(task))
        || (task.IsWanted() && task.Observed() < TaskState.Running && !IsRefused(task)
            && cluster.SlotOf(task).Tasks is [.., { Observed: TaskState.Failed or TaskState.Rejected } before, _]
            && Equals(before.Task.Spec, task.Spec));

    private List<SwarmTask> Troubled(Service service) =>
    [
        .. cluster.TasksOf(service.Id)
            .Where(t => cluster.ScheduleOf(service) is null || service.IsCurrent(t) || !t.HasEnded())
            .Where(t => cluster.IsLost(t) ? IsMissed(t, service) : t.DesiredState < TaskState.Remove && !TaskExplainer.IsAsDesired(t))
            .Concat(AbandonedSlots(service))
            .OrderBy(t => t.IsWanted() ? 0 : 1)
            .ThenBy(t => t.Slot)
            .ThenBy(t => t.Id, StringComparer.Ordinal),
    ];

    // Names the nodes of lost tasks that the service does not wait for.
    private IEnumerable<Reason> LeftBehind(Service service) => cluster.TasksOf(service.Id)
        .Where(t => cluster.IsLost(t) && !IsMissed(t, service))
        .GroupBy(static t => t.NodeId)
        .OrderBy(static g => g.Key, StringComparer.Ordinal)
        .Select(g => TaskExplainer.Unavailable(g.First(), cluster.NodeOf(g.First()), $"has {UserText.Count(g.Count(), "lost task")}"));

    // A lost task blocks nothing once another task has taken its slot, or if its slot is the node that is down.
    private static bool IsMissed(SwarmTask lost, Service service) => lost.IsWanted() && !IsGlobal(service);

    private static bool IsGlobal(Service service) =>
        service.Spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob;

    // The newest task of each slot that should have a running task and has none.
    private IEnumerable<SwarmTask> AbandonedSlots(Service service)
    {
        if (JobProgress.IsJob(service))
        {
            return JobProgress.Of(cluster, service).GivenUp;
        }
        if (service.Spec.Replicated is not { Replicas: > 0 } replicated || cluster.CountOf(service).RunningTasks >= replicated.Replicas)
        {
            return [];
        }
        SwarmTask[] tasks = cluster.TasksOf(service.Id);
        HashSet<ulong> filled = [.. tasks.Where(t => t.IsWanted()).Select(t => t.Slot)];
        return Slot.Group(tasks.Where(t => !filled.Contains(t.Slot)), cluster.KeyOf).Values
            .OrderBy(s => s.Key.Slot)
            .Where(s => s.Newest is { HasEnded: true, Observed: TaskState.Failed or TaskState.Rejected or TaskState.Complete })
            .Select(s => s.Newest!.Task)
            .Take((int)Math.Max(0, Math.Min((long)replicated.Replicas - filled.Count, int.MaxValue)));
    }

    private IEnumerable<Reason> ServiceWideReasons(Service service, TaskCounts count) => (cluster.ScheduleOf(service) is { } schedule
        ? ScheduleExplainer.Explain(schedule, service.Spec.Annotations.Name)
        : ReasonsWithoutSchedule(service, count)).Concat(NotCreated(service, count));

    private IEnumerable<Reason> ReasonsWithoutSchedule(Service service, TaskCounts count)
    {
        if (service.UpdateStatus is { } update && OfUpdate(service, update) is { } reason)
        {
            yield return reason;
        }
        if (Instability(service) is { } series)
        {
            yield return ServiceFailures.Explain(series, cluster.Now);
        }
        if (cluster.RouteOutageOf(service) is { } outage)
        {
            yield return RouteOutages.Explain(outage);
        }
        if (JobProgress.IsJob(service) && JobProgress.Of(cluster, service).Ending is { } over)
        {
            yield return over;
        }
        if (service.Spec.Replicated is { Replicas: 0 })
        {
            yield return WithoutReplicas(service);
        }
        if (IsWithoutNode(service))
        {
            Reason placement = PlacementExplainer.Explain(cluster.RequirementsOf(service), cluster.States);
            placement.Kind = Kind.NoEligibleNode;
            placement.Summary = $"no node is eligible for this global service: {placement.Summary}";
            yield return placement;
        }
    }

    private static Reason WithoutReplicas(Service service)
    {
        if (service.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.StoppedFor) is { } successor)
        {
            return new()
            {
                Summary = $"a deployment has stopped it, because {UserText.Short(successor)} takes over its volume",
                Mend = "Deploy the corrected file, or the earlier one, with --prune.",
            };
        }
        return new()
        {
            Kind = Kind.NoReplicas,
            Summary = "it has no replicas",
            Mend = $"swarmctl service update {service.Spec.Annotations.Name} --replicas 1",
        };
    }

    private IEnumerable<Reason> NotCreated(Service service, TaskCounts count)
    {
        if (cluster.Waiting.Queue.TasksOf(service.Id) is > 0 and var queued)
        {
            yield return new()
            {
                Kind = Kind.NotAllocated,
                Summary = $"it has {UserText.Count(queued, "queued task")}, of {cluster.Waiting.Queue.Tasks} in the cluster; "
                    + "tasks are created as fast as the nodes confirm earlier ones",
            };
        }
        else if (service.Spec.Replicated is { Replicas: > 0 } && count.DesiredTasks > 0 && cluster.TasksOf(service.Id).Length == 0)
        {
            yield return new() { Kind = Kind.NotAllocated, Summary = "its tasks have not been created yet" };
        }
    }

    private Reason? OfUpdate(Service service, UpdateStatus update)
    {
        string name = service.Spec.Annotations.Name;
        switch (update.State)
        {
            case State.Paused when service.AwaitsPromotion():
                return new()
                {
                    Kind = Kind.Canary,
                    Summary = update.Message,
                    Mend = $"Run swarmctl service promote {name} to continue, or swarmctl service rollback {name} to cancel.",
                    Since = update.StartedAt,
                };
            case State.Paused or State.RollbackPaused:
                // The message ends with the id of the failed task.
                string taskId = update.Message.Split(' ')[^1];
                SwarmTask? failed = cluster.TasksOf(service.Id).FirstOrDefault(t => t.Id == taskId);
                Reason? ending = failed is null ? null : EndingExplainer.Explain(failed, cluster.NodeOf(failed), name);
                return new()
                {
                    Kind = Kind.UpdatePaused,
                    Summary = ending is null ? update.Message : $"{update.Message}: {ending.Summary}",
                    Mend = $"{(ending is null ? "Run" : ending.Mend + " Then run")} swarmctl service update {name} with a corrected spec, "
                        + "to restart the update.",
                    FailedTaskId = ending?.FailedTaskId ?? "",
                    TaskId = failed?.Id ?? "",
                    EngineMessage = ending?.EngineMessage ?? "",
                    Since = update.StartedAt,
                };
            case State.Updating or State.RollbackStarted:
                var check = new DirtyCheck(service);
                int done = cluster.TasksOf(service.Id)
                    .Where(t => t.IsWanted() && TaskExplainer.IsAsDesired(t) && !cluster.IsLost(t) && !check.IsDirty(t, cluster.NodeOf(t)))
                    .Where(t => !cluster.IsCanary(t))
                    .DistinctBy(cluster.KeyOf)
                    .Count();
                return new()
                {
                    Kind = update.State == State.Updating ? Kind.Updating : Kind.RollingBack,
                    Summary = $"{update.Message}: {done} of {cluster.CountOf(service).DesiredTasks} tasks run the new spec",
                    Since = update.StartedAt,
                };
            default:
                return null;
        }
    }

    private bool IsWithoutNode(Service service)
    {
        if (!IsGlobal(service) || cluster.TasksOf(service.Id).Any(t => t.IsWanted() && !cluster.IsLost(t)))
        {
            return false;
        }
        var eligibility = new NodeEligibility(cluster.RequirementsOf(service), cluster.Nodes, []);
        return !cluster.Nodes.Any(eligibility.IsFor);
    }

    private static IEnumerable<Reason> Summed(List<TaskExplanation> explained, bool isSample)
    {
        foreach (IGrouping<(Kind, string), (TaskExplanation Task, Reason Reason)> group in explained
            .SelectMany(t => t.Reasons.Select(r => (Task: t, Reason: r)))
            .GroupBy(p => (p.Reason.Kind, p.Reason.Summary))
            .OrderByDescending(g => g.Count()))
        {
            (TaskExplanation task, Reason first) = group.First();
            Reason reason = first.Clone();
            reason.Summary = group.Count() == 1 ? $"{task.Name}: {first.Summary}"
                : $"{group.Count()}{(isSample ? " or more" : "")} tasks: {first.Summary}";
            reason.TaskId = group.Count() == 1 ? task.TaskId : "";
            yield return reason;
        }
    }
}

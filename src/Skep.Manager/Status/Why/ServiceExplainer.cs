using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Convergence;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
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
            Crashes = cluster.InstabilityOf(service)?.Crashes ?? 0,
            Converged = Digest(service).HasConverged,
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
        explanation.Reasons.Add(UncertainExits(service).Take(1));
        explanation.Reasons.Add(UnservedUses(service));
        explanation.Reasons.Add(cluster.DataNotesOf(service));
        return explanation;
    }

    /// <summary>Aggregates the tasks of a service.</summary>
    public ServiceDigest Digest(Service service)
    {
        ServiceHealth health = cluster.HealthOf(service);
        (RowState state, SwarmTask? cause) =
            cluster.ScheduleOf(service) is { } schedule ? StateOf(health, schedule) : (health.State, health.Cause);
        return new(service, state, cluster.CountOf(service), Wanted(service), cause)
        {
            Crashes = cluster.InstabilityOf(service)?.Crashes ?? 0,
            IsDown = health.IsDown,
            Failures = cluster.FailuresOf(service)?.Total ?? 0,
            Schedule = cluster.ScheduleOf(service),
            UncertainExit =
                health.View.Slots.FirstOrDefault(static slot => slot.IsDone && TaskErrors.IsUncertainExit(slot.Task.Status))?.Task,
        };
    }

    /// <summary>The first reason of a service; null if it has none.</summary>
    public Reason? FirstReason(Service service) => ServiceWideReasons(service, cluster.CountOf(service)).FirstOrDefault()
        ?? Troubled(service).Select(t => TaskExplainer.MainReason(_tasks.Explain(t))).FirstOrDefault(r => r is not null);

    /// <summary>The reason for the state of a service; null if it has none.</summary>
    public Reason? ReasonFor(ServiceDigest service) =>
        (service.Cause is { } task ? TaskExplainer.MainReason(_tasks.Explain(task)) : null) ?? FirstReason(service.Service);

    /// <summary>Why the first task without a node has none; null if there is no such task, or the reason quotes an engine.</summary>
    public Reason? WhyUnschedulable(Service service)
    {
        SlotProgress? slot = cluster.HealthOf(service).View.Slots.FirstOrDefault(static s => s.Condition == SlotState.Unschedulable);
        return slot is not null && TaskExplainer.MainReason(_tasks.Explain(slot.Task)) is { EngineMessage: "" } reason ? reason : null;
    }

    /// <inheritdoc cref="Headline.Of"/>
    public string HeadlineOf(ServiceDigest service, Reason? reason) => Headline.Of(service, reason, cluster);

    /// <summary>For a task that has exited with 0 on a node that reports a stop in the same way.</summary>
    public Reason OfUncertainExit(Service service, SwarmTask task)
    {
        string name = service.Spec.Annotations.Name;
        string node = cluster.NodeOf(task) is { } known ? NodeNames.Of(known) : task.NodeId;
        (string stop, string upgrade) = RanOnPodman4(task) ? ("podman stop", "Podman 5") : ("its engine or machine", "Skep 0.4");
        return new()
        {
            Summary = $"node {node} cannot tell whether a task has finished, or was stopped with {stop}",
            Mend = service.Spec.IsJob()
                ? $"See swarmctl service logs {name}. To run it again: swarmctl service update {name} --force"
                : $"For a server: swarmctl service update {name} --restart-condition any. If it has finished, scale it to 0, or run it "
                    + $"on a node with {upgrade} or later",
        };
    }

    /// <summary>One reason for each task that has exited with 0 on such a node.</summary>
    public IEnumerable<Reason> UncertainExits(Service service) =>
        from slot in cluster.HealthOf(service).View.Slots
        where slot.Task.Observed() == TaskState.Complete && slot.State != SlotState.Restarting
        where TaskErrors.IsUncertainExit(slot.Task.Status) || !ProgressView.TellsWhyItEnded(slot.Task, cluster.NodeOf(slot.Task))
        select OfUncertainExit(service, slot.Task);

    private bool RanOnPodman4(SwarmTask task) =>
        task.Spec?.Container is not null && NodeTraits.HasPodman4(cluster.NodeOf(task)?.Description);

    private IEnumerable<Reason> UnservedUses(Service service) => SkepLabels.Of(service) is { Used.Count: > 0 } labels
        ? UsesRules.Unserved(labels, cluster.Nodes).Select(static u => new Reason { Summary = u.Problem, Mend = $"Run {u.Fix}" })
        : [];

    private ulong Wanted(Service service) => cluster.ScheduleOf(service) is { Runs.Count: 0 } ? 0
        : JobProgress.IsJob(service) ? JobProgress.Of(cluster, service).Wanted : cluster.CountOf(service).DesiredTasks;

    // Starting tasks is what a healthy scheduled job does.
    private static (RowState State, SwarmTask? Cause) StateOf(ServiceHealth run, JobSchedule schedule)
    {
        RowState state = ScheduleExplainer.StateOf(schedule);
        return state == RowState.Running && run.Cause is not null ? (run.State, run.Cause) : (state, null);
    }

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
        .Select(g => TaskExplainer.Unavailable(cluster, g.First(), $"has {UserText.Count(g.Count(), "lost task")}"));

    // A lost task blocks nothing once another task has taken its slot, or if its slot is the node that is down.
    private static bool IsMissed(SwarmTask lost, Service service) => lost.IsWanted() && !IsGlobal(service);

    private static bool IsGlobal(Service service) =>
        service.Spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob;

    // The newest task of each slot that should have a running task and has none.
    private IEnumerable<SwarmTask> AbandonedSlots(Service service) =>
        cluster.HealthOf(service).View.Slots.Where(static slot => slot.IsAbandoned).Select(static slot => slot.Task);

    private IEnumerable<Reason> ServiceWideReasons(Service service, TaskCounts count)
    {
        if (service.Spec.IsStopped())
        {
            return [OfStop(service)];
        }
        IEnumerable<Reason> reasons = cluster.ScheduleOf(service) is { } schedule
            ? ScheduleExplainer.Explain(schedule, service.Spec.Annotations.Name)
            : ReasonsWithoutSchedule(service, count);
        return reasons.Concat(NotCreated(service, count));
    }

    private Reason OfStop(Service service)
    {
        string alone = $"swarmctl service update {service.Spec.Annotations.Name} --label-rm {SkepLabels.Stopped.Name}";
        string? stack = StackLabels.StackOf(service.Spec.Annotations);
        if (service.Spec.StopPhase() == StoppedServices.Starting)
        {
            return new() { Summary = "it starts once the services that it depends on are ready", Mend = $"To start it now: {alone}" };
        }
        if (stack is not null && cluster.IsBlockedByRestore(stack))
        {
            return new()
            {
                Summary = "it is stopped until the restore of its stack completes",
                Mend = "If the restore has failed, swarmctl cluster status shows how to continue",
            };
        }
        return new() { Summary = "it was stopped", Mend = stack is null ? alone : $"swarmctl stack start {ShellWords.Quote(stack)}" };
    }

    private IEnumerable<Reason> ReasonsWithoutSchedule(Service service, TaskCounts count)
    {
        if (service.UpdateStatus is { } update && OfUpdate(service, update) is { } reason)
        {
            yield return reason;
        }
        if (cluster.InstabilityOf(service) is { } series && cluster.HealthOf(service).State != RowState.Waiting)
        {
            yield return ServiceFailures.Explain(series, cluster.Now);
        }
        if (cluster.RouteOutageOf(service) is { } outage)
        {
            yield return RouteOutages.Explain(outage, service.Spec.Annotations.Name);
        }
        if (JobProgress.IsJob(service) && JobProgress.Of(cluster, service).Ending is { } over)
        {
            yield return over;
        }
        if (!JobProgress.IsJob(service) && cluster.HealthOf(service).State == RowState.Complete)
        {
            yield return new() { Kind = Kind.JobOver, Summary = "it has exited with code 0, and its restart policy does not restart it" };
        }
        if (service.Spec.Replicated is { Replicas: 0 })
        {
            yield return WithoutReplicas(service);
        }
        if (cluster.HasNoEligibleNode(service))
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
                    Mend = $"{(ending is null ? "Run" : ending.Mend.TrimEnd('.') + ". Then run")} swarmctl service update {name} with a "
                        + "corrected spec, to restart the update.",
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
                    Summary = $"{update.Message}: {done} of {cluster.CountOf(service).DesiredTasks} tasks run the "
                        + (update.State == State.Updating ? "new spec" : "previous spec"),
                    Since = update.StartedAt,
                };
            default:
                return null;
        }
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

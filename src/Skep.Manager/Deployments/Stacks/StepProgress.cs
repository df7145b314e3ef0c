using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Convergence;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.V1;
using Condition = Skep.V1.StackDependency.Types.Condition;
using UpdateState = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Manager.Stacks;

/// <summary>How far the service of a step has come with the step's spec.</summary>
/// <param name="Text">Its state, with the cause if it is blocked.</param>
internal sealed record StepProgress(string Text)
{
    private const string Removed = "the service was removed during the deployment: deploy the stack again";

    // A task is STARTING from just before its container starts until its health check passes.
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(3);

    public bool HasStarted { get; init; }

    /// <summary>Whether all tasks run and no update is in progress, or the job is complete.</summary>
    public bool IsHealthy { get; init; }

    /// <summary>Whether it is healthy and its tasks have outlasted the monitor period.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether no task is starting, and the missing ones have no node.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>The end of the wait for a promotion. Canaries have their own deadline, so the step's timeout starts then.</summary>
    public DateTimeOffset? HeldUntil { get; init; }

    /// <summary>Why waiting longer would not help; null otherwise.</summary>
    public string? Failure { get; init; }

    /// <summary>Whether a task has failed and its restart policy allows no other.</summary>
    public bool HasGivenUp { get; init; }

    /// <summary>Explains that a service is not the one that a step was planned for; null if it is.</summary>
    public static string? ChangeOf(StoredStep step, Service? service) => service switch
    {
        null => Removed,
        _ when StackObjects.SpecVersionOf(service) == step.SpecVersion => null,

        // The plan has inherited settings from the rejected spec, and was checked against it.
        _ when Updater.IsAutomaticRollback(service) =>
            "another update of the service was rolled back during the deployment, so the plan is outdated: deploy the stack again",
        _ => "the service was changed by someone else during the deployment: review that change, then deploy the stack again",
    };

    /// <summary>The progress of a step that is applied, or that changes nothing.</summary>
    public static StepProgress Of(StoredStep step, WhySnapshot cluster)
    {
        Service? service = cluster.Service(step.ServiceId);
        if (ChangeOf(step, service) is { } change)
        {
            return Failed(service is not null && step.AppliedAt is not null ? RollbackOf(service, step, cluster) ?? change : change);
        }

        if (step.Takeover is { } takeover)
        {
            return OfStop(service!, takeover, cluster);
        }

        // Earlier crashes of an unchanged service are no failure of this deployment.
        return Of(service!, step.AppliedAt?.ToDateTimeOffset() ?? cluster.Now, cluster);
    }

    /// <summary>The progress of a service with its current spec.</summary>
    /// <param name="since">Only later crashes make a crash loop.</param>
    public static StepProgress Of(Service service, DateTimeOffset since, WhySnapshot cluster)
    {
        if (SkepLabels.Of(service)[SkepLabels.Schedule] is { } schedule)
        {
            return new($"scheduled: {schedule}") { HasStarted = true, IsHealthy = true, IsReady = true };
        }
        ServiceHealth health = cluster.HealthOf(service);
        ProgressView view = health.View;
        bool hasGivenUp = health.Failure?.State == SlotState.GivenUp;
        if (health.State == ServiceRow.Types.State.Paused)
        {
            string why = new ServiceExplainer(cluster).FirstReason(service)?.Summary ?? service.UpdateStatus!.Message;
            return Failed(why) with { HasGivenUp = hasGivenUp };
        }
        if ((health.Failure ?? health.FindEarlyExit(cluster.Now)) is { } failure)
        {
            return Failed(Describe(failure, view, cluster)) with { HasGivenUp = hasGivenUp };
        }
        if (view.IsJob && view.Slots.FirstOrDefault(static slot => TaskErrors.IsUncertainExit(slot.Task.Status)) is { } doubted)
        {
            string doubt = new ServiceExplainer(cluster).OfUncertainExit(service, doubted.Task).Summary;
            return Failed($"the job may have been interrupted: {doubt}; deploy the stack again to repeat it");
        }
        bool isComplete = (ulong)view.Slots.Count == view.Wanted && (view.Wanted > 0 || !view.IsGlobal);
        bool isHealthy = health.IsReady;
        bool isReady = health.IsReadyFor(ServiceDefaults.TimeOf(service.Spec.Update?.Monitor, ServiceDefaults.UpdateMonitor), cluster.Now);
        if (!isReady && CrashLoopOf(service, health, since, cluster) is { } loop)
        {
            return Failed(loop);
        }
        string count = $"{view.DoneCount} of {UserText.Count(view.Wanted, "task")} {view.Verb}{view.Others}";
        Reason? cause = isHealthy ? DoubtAbout(service, cluster) : CauseOf(service, view, cluster);
        return new(cause is null ? count : $"{count}: {cause.Summary}")
        {
            HasStarted = view.IsJob ? isHealthy || view.Slots.Any(HasStarted) : isComplete && view.Slots.All(HasStarted),
            IsHealthy = isHealthy,
            IsReady = isReady,
            IsBlocked = view.IsStuck && !isHealthy,
            HeldUntil = service.AwaitsPromotion() ? cluster.Now
                : SkepLabels.Of(service).Canaries is null ? null : service.UpdateStatus?.StartedAt?.ToDateTimeOffset(),
        };

        bool HasStarted(SlotProgress slot) => slot.IsDone || (!slot.IsOutdated && slot.Task.Observed() switch
        {
            TaskState.Running => slot.State != SlotState.Lost,
            TaskState.Complete => slot.State == SlotState.ExitedEarly,
            TaskState.Starting => slot.State != SlotState.Lost && cluster.Now - slot.Task.ReportedAt() >= StartTime,
            _ => false,
        });
    }

    /// <summary>Whether a dependent service may be deployed.</summary>
    public bool Meets(Condition condition) => Failure is null && (condition == Condition.Started ? HasStarted : IsHealthy);

    // A task on a node that is down may still be writing, so it counts, unless the data has left that node.
    private static StepProgress OfStop(Service service, StoredTakeover takeover, WhySnapshot cluster)
    {
        SwarmTask? writer =
            cluster.TasksOf(service.Id).FirstOrDefault(task => !task.HasEnded() && !(cluster.IsLost(task) && HasLeft(task.NodeId)));
        if (writer is null)
        {
            return new("stopped") { HasStarted = true, IsHealthy = true, IsReady = true };
        }
        string stopping = $"stopping, because it writes to {WrittenData.Describe(takeover.Volume)}";
        return cluster.IsLost(writer) && cluster.NodeOf(writer) is { } down
            ? new($"{stopping}. Its task may still run on node {NodeNames.Of(down)}, which is down") { IsBlocked = true }
            : new(stopping);

        bool HasLeft(string nodeId) => WrittenData.IsDirectory(takeover.Volume)
            ? HostBinds.NodeOf(service.Spec) is { } pinned && pinned != nodeId
            : cluster.IsReleasedOn(takeover.Volume, nodeId);
    }

    private static StepProgress Failed(string why) => new(why) { Failure = why };

    private static string Describe(SlotProgress failure, ProgressView view, WhySnapshot cluster) => failure switch
    {
        { State: SlotState.Differs, Task: var task } => $"task {ObjectNames.ServiceAndSlot(task)} differs from its spec: {task.Status.Err}",
        { Task.Status.State: TaskState.Complete } => "a task has exited with code 0 and is not restarted, but it should keep running",
        _ when view.IsJob => $"the job failed: {EndingOf(failure.Task, cluster)}",
        _ => $"a task failed and is not restarted: {EndingOf(failure.Task, cluster)}",
    };

    private static Reason? DoubtAbout(Service service, WhySnapshot cluster) =>
        new ServiceExplainer(cluster).UncertainExits(service).FirstOrDefault();

    // The service's own first reason would only say that it is being updated.
    private static Reason? CauseOf(Service service, ProgressView view, WhySnapshot cluster) =>
        (view.Blocked ?? view.Slots.FirstOrDefault(static slot => slot.IsUnderWay)) is { } slot
            ? TaskExplainer.MainReason(new TaskExplainer(cluster).Explain(slot.Task))
            : new ServiceExplainer(cluster).FirstReason(service);

    // The record of failures leaves out jobs and rejected tasks, and the task history may be too short to show a loop.
    private static string? CrashLoopOf(Service service, ServiceHealth health, DateTimeOffset since, WhySnapshot cluster)
    {
        var check = new DirtyCheck(service);
        bool hasCrashed = cluster.TasksOf(service.Id)
            .Any(t => ServiceFailures.IsFailure(t) && t.ReportedAt() > since && !check.IsDirty(t, cluster.NodeOf(t)));
        if (hasCrashed && cluster.InstabilityOf(service) is { } series && series.Last.Since.ToDateTimeOffset() > since)
        {
            return ServiceFailures.Explain(series, cluster.Now).Summary;
        }

        // A limited number of attempts ends by itself.
        bool hasLimit = service.Spec.Task?.Restart is { MaxAttempts: > 0 };
        return hasCrashed && !hasLimit && health.FindCrashLoop(since, cluster.Now) is [.., var last] failures
            ? $"{failures.Count} tasks failed in a row: {EndingOf(last, cluster)}"
            : null;
    }

    private static string? RollbackOf(Service service, StoredStep step, WhySnapshot cluster)
    {
        if (!Updater.IsAutomaticRollback(service))
        {
            return null;
        }
        string recorded = cluster.RevisionsOf(service).RollbackCause?.Message ?? service.UpdateStatus.Message;
        SwarmTask? failed = cluster.TasksOf(service.Id)
            .Where(t => t.SpecVersion?.Index == step.SpecVersion && t.HasEnded() && t.Observed() != TaskState.Shutdown)
            .MinBy(static t => t.ReportedAt());
        return $"the update was rolled back: {(failed is null ? recorded : EndingOf(failed, cluster))}";
    }

    private static string EndingOf(SwarmTask task, WhySnapshot cluster) =>
        EndingExplainer.Explain(task, cluster.NodeOf(task), task.ServiceAnnotations?.Name ?? "")?.Summary ?? $"task {task.Id} has ended";
}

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
    /// <summary>The failure of a step whose service is gone.</summary>
    public const string Removed = "the service was removed during the deployment: deploy the stack again";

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
    public static string? ChangeOf(StoredStep step, Service? service) =>
        service is null ? Removed
        : StackObjects.SpecVersionOf(service) != step.SpecVersion
            ? "the service was changed by someone else during the deployment: review that change, then deploy the stack again"
        : null;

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
        SwarmTask[] tasks = cluster.TasksOf(service.Id);
        var check = new DirtyCheck(service);
        List<SwarmTask> current = [.. tasks.Where(t => service.IsCurrent(t) && !check.IsDirty(t, cluster.NodeOf(t)))];
        Node[] nodes = [.. tasks.Select(cluster.NodeOf).OfType<Node>().DistinctBy(static n => n.Id)];
        var view = new ProgressView(new(service, tasks, current.Select(static t => t.Id).ToHashSet(), nodes));
        SlotProgress? ended = view.Slots.FirstOrDefault(static s => s.State == SlotState.GivenUp && !IsDone(s));
        if (service.IsPausedByFailure())
        {
            string why = new ServiceExplainer(cluster).FirstReason(service)?.Summary ?? service.UpdateStatus!.Message;
            return Failed(why) with { HasGivenUp = ended is not null };
        }
        if (ended is not null)
        {
            string what = view.IsJob ? "the job failed" : "a task failed and is not restarted";
            return Failed($"{what}: {EndingOf(ended.Task, cluster)}") with { HasGivenUp = true };
        }
        if (view.Slots.FirstOrDefault(static s => s.State == SlotState.Differs) is { } differing)
        {
            return Failed($"task {ObjectNames.ServiceAndSlot(differing.Task)} differs from its spec: {differing.Task.Status.Err}");
        }
        bool isComplete = (ulong)view.Slots.Count == view.Wanted && (view.Wanted > 0 || !view.IsGlobal);
        bool isHealthy = isComplete && view.Slots.All(IsDone) && !service.HasUnfinishedUpdate();
        TimeSpan monitor = view.IsJob ? TimeSpan.Zero : ServiceDefaults.TimeOf(service.Spec.Update?.Monitor, ServiceDefaults.UpdateMonitor);
        bool isReady = isHealthy && (view.IsJob || view.Slots.All(s => s.Task.HasEnded() || cluster.Now - s.Task.ReportedAt() >= monitor));
        if (!isReady && CrashLoopOf(service, current, since, cluster) is { } loop)
        {
            return Failed(loop);
        }
        string count = $"{view.Slots.Count(IsDone)} of {UserText.Count(view.Wanted, "task")} {(view.IsJob ? "completed" : "running")}";
        Reason? cause = isHealthy ? null : CauseOf(service, view, cluster);
        return new(cause is null ? count : $"{count}: {cause.Summary}")
        {
            HasStarted = view.IsJob ? isHealthy || view.Slots.Any(HasStarted) : isComplete && view.Slots.All(HasStarted),
            IsHealthy = isHealthy,
            IsReady = isReady,
            IsBlocked = view.IsStuck && !isHealthy,
            HeldUntil = service.AwaitsPromotion() ? cluster.Now
                : SkepLabels.Of(service).Canaries is null ? null : service.UpdateStatus?.StartedAt?.ToDateTimeOffset(),
        };

        bool HasStarted(SlotProgress slot) => IsDone(slot) || slot is { State: SlotState.Starting, Task.Status.State: TaskState.Running }
            || (slot is { State: SlotState.Starting, Task.Status.State: TaskState.Starting }
                && cluster.Now - slot.Task.ReportedAt() >= StartTime);
    }

    /// <summary>Whether a dependent service may be deployed.</summary>
    public bool Meets(Condition condition) => Failure is null && (condition == Condition.Started ? HasStarted : IsHealthy);

    // A task on a node that is down may still be writing, so it counts.
    private static StepProgress OfStop(Service service, StoredTakeover takeover, WhySnapshot cluster) =>
        cluster.TasksOf(service.Id).FirstOrDefault(static task => !task.HasEnded()) is { } writer
            ? new($"stopping, because it writes to {WrittenData.Describe(takeover.Volume)}") { IsBlocked = cluster.IsLost(writer) }
            : new("stopped") { HasStarted = true, IsHealthy = true, IsReady = true };

    private static StepProgress Failed(string why) => new(why) { Failure = why };

    // Compose files often have a service that does its work, exits with 0 and is not restarted.
    private static bool IsDone(SlotProgress slot) =>
        slot.State == SlotState.Done || (slot.State == SlotState.GivenUp && slot.Task.Observed() == TaskState.Complete);

    // The service's own first reason would only say that it is being updated.
    private static Reason? CauseOf(Service service, ProgressView view, WhySnapshot cluster) =>
        (view.Blocked ?? view.Slots.FirstOrDefault(static s => s.State == SlotState.Starting)) is { } slot
            ? TaskExplainer.MainReason(new TaskExplainer(cluster).Explain(slot.Task))
            : new ServiceExplainer(cluster).FirstReason(service);

    // The record of failures leaves out jobs and rejected tasks, and the task history may be too short to show a loop.
    private static string? CrashLoopOf(Service service, List<SwarmTask> current, DateTimeOffset since, WhySnapshot cluster)
    {
        if (ServiceFailures.Instability(cluster.FailuresOf(service)) is { } series && series.Last.Since.ToDateTimeOffset() > since
            && current.Exists(t => ServiceFailures.IsFailure(t) && t.ReportedAt() > since))
        {
            return ServiceFailures.Explain(series, cluster.Now).Summary;
        }
        bool hasLimit = service.Spec.Task?.Restart is { MaxAttempts: > 0 };
        SwarmTask[]? failures = current.Where(t => !hasLimit && ServiceFailures.IsFailure(t) && t.ReportedAt() > since)
            .GroupBy(cluster.KeyOf).Select(static slot => slot.ToArray())
            .FirstOrDefault(static slot => slot.Length >= ServiceFailures.UnstableRounds);
        return failures is null
            ? null
            : $"{failures.Length} tasks failed in a row: {EndingOf(failures.MaxBy(static t => t.ReportedAt())!, cluster)}";
    }

    private static string? RollbackOf(Service service, StoredStep step, WhySnapshot cluster)
    {
        // A rollback on request keeps the rejected spec as the previous one.
        if (!Updater.IsRollback(service) || service.PreviousSpec is not null)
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

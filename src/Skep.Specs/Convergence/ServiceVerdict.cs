using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using State = Docker.Swarmkit.V1.UpdateStatus.Types.UpdateState;

namespace Skep.Specs.Convergence;

/// <summary>The result of waiting for a service.</summary>
public enum Outcome
{
    /// <summary>The service may still converge.</summary>
    Open,

    /// <summary>The service has been in the requested state for long enough.</summary>
    Converged,

    /// <summary>The service is not in the requested state, and waiting longer would not help.</summary>
    Failed,
}

/// <summary>Decides whether a service has converged, from its current state and the previous verdict. Pure.</summary>
/// <remarks>
/// Both outcomes must last for the monitor time in the service's update settings: running tasks may still fail, and if no node fits,
/// another may join or a task may free resources.
/// </remarks>
public sealed record ServiceVerdict(ProgressView View, Outcome Outcome, string Reason, string Detail = "")
{
    // The result that the tasks point to, and since when they have.
    private string _trend = "";
    private DateTimeOffset _since;
    private (string Message, string Ending)? _rolledBack;

    /// <summary>Decides for one moment.</summary>
    /// <param name="requested">The service as the manager returned it after the change.</param>
    /// <param name="snapshot">Its current state.</param>
    /// <param name="before">The previous verdict, if there is one.</param>
    public static ServiceVerdict Of(Service requested, ServiceSnapshot snapshot, DateTimeOffset now, ServiceVerdict? before)
    {
        var health = ServiceHealth.Evaluate(snapshot);
        ProgressView view = health.View;
        Service service = snapshot.Service;
        State? update = service.UpdateStatus?.State;
        string message = service.UpdateStatus?.Message ?? "";
        (string Message, string Ending)? rolledBack = before?._rolledBack;
        if (IsRollback(service) && !IsRollback(requested))
        {
            rolledBack ??= (message, EndingIn(message, snapshot.Tasks));
        }
        else if (!HasSpec(service, requested.Spec))
        {
            return new(view, Outcome.Failed, "another change replaced this one before the service had converged");
        }
        if (SkepLabels.Of(service)[SkepLabels.Schedule] is { } schedule)
        {
            return new(view, Outcome.Converged, $"its schedule is {schedule}");
        }
        if (service.IsPausedByFailure() || (update == State.RollbackCompleted && rolledBack is not null))
        {
            (string why, string ending) = rolledBack ?? (message, EndingIn(message, snapshot.Tasks));
            return new(view, Outcome.Failed, why, ending);
        }

        // An update pauses or rolls back by itself, and a limited number of attempts ends by itself.
        DateTimeOffset changedAt = requested.Meta?.UpdatedAt?.ToDateTimeOffset() ?? DateTimeOffset.MinValue;
        bool endsItself = service.HasUnfinishedUpdate() || service.Spec.Task?.Restart is { MaxAttempts: > 0 };
        if (!endsItself && !health.IsReady && health.FindCrashLoop(changedAt, now) is [.., var last] loop)
        {
            return new(view, Outcome.Failed, rolledBack?.Message ?? $"{view.Count}; {loop.Count} tasks failed in a row", EndingOf(last));
        }

        if (health.FindEarlyExit(now) is { } exited)
        {
            return new(view, Outcome.Failed, view.Count, $"{exited.Name} has exited with 0 and is not restarted, although the others run");
        }

        string trend = view.IsConverged || view.IsStuck
            ? string.Join(' ', view.Slots.Select(x => x.Task.Id).Prepend(view.IsStuck ? "stuck" : "as requested"))
            : "";
        DateTimeOffset since = before is not null && before._trend == trend ? before._since : now;
        bool updating = service.HasUnfinishedUpdate();
        bool lasts = now - since >= MonitorTime(service, updating);
        ServiceVerdict verdict = view switch
        {
            // Complete tasks stay complete, and without wanted tasks nothing can fail: no need to wait for the monitor time.
            { IsConverged: true } when view.RunsToCompletion || view.Wanted == 0 => new(view, Outcome.Converged, view.Count),
            { IsConverged: true } when lasts && !updating =>
                new(view, Outcome.Converged, $"{view.Count} for {GoDuration.Format(MonitorTime(service, updating))}"),
            { IsStuck: true } when lasts => Stuck(view, rolledBack?.Message),
            _ => new(
                view,
                Outcome.Open,
                view.Count,
                string.Join(", ", view.Slots.Where(x => !x.IsDone).Take(3).Select(x => $"{x.Name} is {x.Text}"))),
        };
        return verdict with { _trend = trend, _since = since, _rolledBack = rolledBack };
    }

    // What managers change by themselves, the data labels and an autoscaled count, is not another change.
    private static bool HasSpec(Service service, ServiceSpec requested)
    {
        ServiceSpec spec = DataLabels.CopyTo(requested, service.Spec);
        bool isAutoscaled = SkepLabels.Of(service).Autoscaling is not null;
        return service.Spec.Equals(isAutoscaled ? new ServiceSpec(spec) { Replicated = service.Spec.Replicated } : spec);
    }

    private static bool IsRollback(Service service) =>
        service.UpdateStatus?.State is State.RollbackStarted or State.RollbackPaused or State.RollbackCompleted;

    // An update pauses between tasks without any change, so the wait must be longer than the pause.
    private static TimeSpan MonitorTime(Service service, bool updating)
    {
        UpdateConfig? config = IsRollback(service) ? service.Spec.Rollback : service.Spec.Update;
        TimeSpan monitor = ServiceDefaults.TimeOf(config?.Monitor, ServiceDefaults.UpdateMonitor);
        TimeSpan pause = ServiceDefaults.TimeOf(config?.Delay, TimeSpan.Zero);
        return updating && pause >= monitor ? pause + TimeSpan.FromSeconds(1) : monitor;
    }

    private static ServiceVerdict Stuck(ProgressView view, string? rolledBack)
    {
        if (view.Blocked is not { } blocked)
        {
            return new(view, Outcome.Failed, rolledBack ?? "no node is eligible for it", "none meets its constraints and its platform");
        }
        int alike = view.Slots.Count(x => x.State == blocked.State);
        string what = blocked.State switch
        {
            SlotState.Unschedulable => "cannot be placed",
            SlotState.Differs => "differ from their spec",
            SlotState.Impaired => "have a problem on their nodes",
            SlotState.Lost => "are lost on nodes that are down",
            _ => "ended, and the restart policy does not allow another start",
        };
        string detail = blocked.Task.Status?.State == TaskState.Complete
            ? "the process exited, but only job tasks are expected to exit"
            : EndingOf(blocked.Task);
        return new(view, Outcome.Failed, rolledBack ?? $"{view.Count}; {alike} of {view.Wanted} tasks {what}", detail);
    }

    // The manager's message ends with the id of the task that failed.
    private static string EndingIn(string message, IEnumerable<SwarmTask> tasks) =>
        tasks.FirstOrDefault(t => message.EndsWith(t.Id, StringComparison.Ordinal)) is { } failed ? EndingOf(failed) : "";

    private static string EndingOf(SwarmTask task) => task.Status?.Err ?? "";
}

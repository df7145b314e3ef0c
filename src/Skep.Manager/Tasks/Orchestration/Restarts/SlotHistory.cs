using Docker.Swarmkit.V1;
using Skep.Linux;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>
/// How the tasks of a slot with the current spec have ended. It counts restarts, for the limit of the restart policy, and quick failures in
/// a row, for the delay.
/// </summary>
/// <remarks>
/// SwarmKit always waits for the same delay. Here, the delay doubles with each quick failure in a row, up to a minute, so that a service
/// that cannot start puts less and less load on its engine. The delay in the spec is the minimum. It is the only delay for tasks that ran
/// for a while or ended successfully. It is also the only one if the policy limits the attempts, because longer delays would exceed the
/// window in which they are counted.
/// </remarks>
internal sealed class SlotHistory
{
    /// <summary>A task that fails sooner than this after its start counts as a quick failure.</summary>
    public static readonly TimeSpan QuickFailure = TimeSpan.FromSeconds(10);

    /// <summary>The maximum delay after quick failures.</summary>
    public static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private const int MaxRemembered = 10_000;
    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(1);

    private readonly Queue<DateTimeOffset> _restarts = new();
    private ulong _specVersion;
    private ulong _total;
    private int _quickFailures;
    private bool _givenUp;

    /// <summary>Derives the history from the stored tasks, oldest first, as a new leader must.</summary>
    public static SlotHistory From(IReadOnlyList<PlannedTask> tasks)
    {
        var history = new SlotHistory();
        for (int i = 0; i < tasks.Count - 1; i++)
        {
            PlannedTask task = tasks[i];
            if (EndedOfItself(task.Task))
            {
                TimeSpan waited = history.DelayOf(task.Task.Spec);
                history.RecordEnd(task.Task, task.Task.CreatedAt() + waited);
                history.RecordRestart(task.Task, tasks[i + 1].Task.CreatedAt());
            }
        }
        // The store may keep fewer tasks than the policy allows attempts. If all stored tasks have ended, and the previous leader shut the
        // newest one down without a successor, no attempts were left.
        if (tasks is [.., { IsWanted: false } newest] && newest.Task.Spec?.Restart?.MaxAttempts is > 0 and var attempts
            && (ulong)tasks.Count >= Math.Min(attempts + 1, TaskHistory.DefaultRetention)
            && tasks.All(t => EndedOfItself(t.Task) && VersionOf(t.Task) == VersionOf(newest.Task)))
        {
            (history._specVersion, history._givenUp) = (VersionOf(newest.Task), true);
        }
        return history;
    }

    /// <summary>Records that a task has ended by itself.</summary>
    /// <param name="startedAt">Since when it was allowed to run.</param>
    public void RecordEnd(SwarmTask task, DateTimeOffset startedAt)
    {
        ForgetOtherSpecs(task);
        bool quick = task.Observed() == TaskState.Rejected
            || (task.Observed() == TaskState.Failed && task.ReportedAt() - startedAt < QuickFailure);
        _quickFailures = quick ? _quickFailures + 1 : 0;
    }

    /// <summary>How many restarts currently count against the limit of the policy; 0 without a limit.</summary>
    public ulong AttemptsAt(RestartPolicy? policy, DateTimeOffset now)
    {
        TimeSpan window = ServiceDefaults.TimeOf(policy?.Window, TimeSpan.Zero);
        return policy is not { MaxAttempts: > 0 } ? 0 : window == TimeSpan.Zero ? _total : (ulong)_restarts.Count(at => at > now - window);
    }

    /// <summary>Records that a task that ended by itself gets a successor.</summary>
    public void RecordRestart(SwarmTask task, DateTimeOffset now)
    {
        ForgetOtherSpecs(task);
        if (!EndedOfItself(task))
        {
            return;
        }
        _total++;
        if (ServiceDefaults.TimeOf(task.Spec?.Restart?.Window, TimeSpan.Zero) > TimeSpan.Zero)
        {
            _restarts.Enqueue(now);
            while ((ulong)_restarts.Count > Math.Min(task.Spec!.Restart.MaxAttempts, MaxRemembered))
            {
                _restarts.Dequeue();
            }
        }
    }

    /// <summary>Whether the restart policy of a task allows a successor.</summary>
    /// <param name="task">A task that has ended or lost its node.</param>
    public bool MayRestart(SwarmTask task)
    {
        RestartPolicy.Types.RestartCondition condition = ServiceDefaults.RestartConditionAfter(task);
        if (condition == RestartPolicy.Types.RestartCondition.None
            || (condition == RestartPolicy.Types.RestartCondition.OnFailure && task.Observed() == TaskState.Complete))
        {
            return false;
        }
        ulong max = task.Spec?.Restart?.MaxAttempts ?? 0;
        if (max == 0 || !EndedOfItself(task) || _specVersion != VersionOf(task))
        {
            return true;
        }
        return !_givenUp && AttemptsAt(task.Spec!.Restart, task.ReportedAt()) < max;
    }

    /// <summary>How long the next task of the slot waits.</summary>
    public TimeSpan DelayOf(TaskSpec? spec)
    {
        TimeSpan requested = ServiceDefaults.RestartDelayOf(spec);
        if (_quickFailures < 2 || requested >= MaxBackoff || spec?.Restart?.MaxAttempts > 0)
        {
            return requested;
        }
        TimeSpan first = requested > MinBackoff ? requested : MinBackoff;
        return Backoff.After(_quickFailures, first, MaxBackoff);
    }

    // If a manager or a user has stopped the task, this does not count as an attempt.
    private static bool EndedOfItself(SwarmTask task) => task.Observed() is TaskState.Complete or TaskState.Failed or TaskState.Rejected;

    private static ulong VersionOf(SwarmTask task) => task.SpecVersion?.Index ?? 0;

    // With a new spec, the history starts again.
    private void ForgetOtherSpecs(SwarmTask task)
    {
        if (_specVersion != VersionOf(task))
        {
            _specVersion = VersionOf(task);
            _total = 0;
            _quickFailures = 0;
            _givenUp = false;
            _restarts.Clear();
        }
    }
}

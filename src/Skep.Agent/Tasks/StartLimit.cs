using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Skep.Agent.Tasks;

/// <summary>Decides when a task whose start keeps failing temporarily is given up, so that another node can run it.</summary>
internal sealed class StartLimit(TimeProvider time)
{
    /// <summary>A task's stop grace period is added, because it may wait for its predecessor's address.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // One attempt can last as long as the health check's start period, so two failures far apart prove nothing.
    private const int MinAttempts = 5;

    private long _firstFailure;
    private int _attempts;

    /// <summary>Counts a step's result, and returns whether the limit is exceeded.</summary>
    public bool Count(SwarmTask task, TaskStatus result, StepOutcome outcome)
    {
        // A health check has its own limit.
        bool isBlocked = outcome == StepOutcome.Retry && result.State == TaskState.Starting && task.DesiredState < TaskState.Shutdown
            && result.Err is not (TaskErrors.NotHealthyYet or TaskErrors.VolumeFull);
        _attempts = isBlocked ? _attempts + 1 : 0;
        if (_attempts == 1)
        {
            _firstFailure = time.GetTimestamp();
        }
        return _attempts >= MinAttempts && time.GetElapsedTime(_firstFailure) >= Limit + ServiceDefaults.StopGracePeriodOf(task.Spec);
    }
}

using Docker.Swarmkit.V1;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Why;

/// <summary>The aggregate state of a service's tasks. It does not depend on the time.</summary>
/// <param name="State">Its state in one word.</param>
/// <param name="Count">How many tasks it should have, and has.</param>
/// <param name="Wanted">How many tasks should run; of a job, how many must complete.</param>
/// <param name="Cause">The first task that fails or has no node; null if the state has another cause.</param>
internal sealed record ServiceDigest(Service Service, RowState State, TaskCounts Count, ulong Wanted, SwarmTask? Cause)
{
    public string Name { get; } = Service.Spec.Annotations.Name;

    /// <summary>The crashes that make it unstable; 0 if it is not.</summary>
    public ulong Crashes { get; init; }

    /// <summary>Whether it should serve, and no task runs.</summary>
    public bool IsDown { get; init; }

    /// <summary>Whether it fails, crashes, or is down for another reason than starting.</summary>
    public bool IsFailing => Rank <= 1;

    /// <summary>How many of its tasks have ever failed or were rejected.</summary>
    public ulong Failures { get; init; }

    /// <summary>A task that counts as finished, although it may have been stopped with its engine; usually null.</summary>
    public SwarmTask? UncertainExit { get; init; }

    /// <summary>The state of a scheduled job; null for other services.</summary>
    public JobSchedule? Schedule { get; init; }

    /// <summary>Whether all its tasks run with the current spec, and keep running.</summary>
    public bool HasConverged => State is RowState.Running or RowState.Complete or RowState.Stopped or RowState.Scheduled;

    /// <summary>Sorts the worst states first, and all that have converged last.</summary>
    public int Rank => State switch
    {
        RowState.Failing or RowState.Unstable or RowState.Paused or RowState.Waiting when IsDown => -1,
        RowState.Failing => 0,
        RowState.Unstable => 1,
        RowState.Paused => 2,
        RowState.Waiting => 3,
        RowState.Updating => 4,
        RowState.Starting => 5,
        _ => 6,
    };
}

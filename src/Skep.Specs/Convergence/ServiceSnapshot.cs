using Docker.Swarmkit.V1;

namespace Skep.Specs.Convergence;

/// <summary>
/// The state of a service at one moment. SwarmKit's API has the positional members. Only a manager of Skep knows the others.
/// </summary>
/// <param name="Tasks">All tasks of the service.</param>
/// <param name="UpToDate">The ids of the tasks that match the current spec.</param>
/// <param name="Nodes">At least those of the tasks.</param>
public sealed record ServiceSnapshot(
    Service Service, IReadOnlyCollection<SwarmTask> Tasks, IReadOnlySet<string> UpToDate, IReadOnlyCollection<Node> Nodes)
{
    /// <summary>Whether the record of its crashes shows a loop. That record outlasts the task history.</summary>
    public bool IsUnstable { get; init; }

    /// <summary>Whether routers cannot reach its tasks, or get errors from them.</summary>
    public bool FailsRequests { get; init; }

    /// <summary>Whether it is global, and no node may run it.</summary>
    public bool HasNoEligibleNode { get; init; }

    /// <summary>Whether a task that has a node waits there for missing or outdated data.</summary>
    public Func<SwarmTask, bool> WaitsForData { get; init; } = static _ => false;
}

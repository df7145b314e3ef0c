namespace Skep.Manager.Dispatch;

/// <summary>The settings of the dispatcher; the defaults are SwarmKit's (source: moby/swarmkit manager/dispatcher).</summary>
public sealed record DispatcherOptions
{
    /// <summary>How often a node sends a heartbeat, if the cluster's spec does not specify it.</summary>
    public TimeSpan HeartbeatPeriod { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The jitter of each period, which spreads the nodes' heartbeats.</summary>
    public TimeSpan HeartbeatEpsilon { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>After how many periods without a heartbeat a node is down.</summary>
    public int GracePeriods { get; init; } = 3;

    /// <summary>How often a node may register within <see cref="RegistrationWindow"/>.</summary>
    public int RegistrationLimit { get; init; } = 3;

    /// <summary>After this time without a registration, the count starts again.</summary>
    public TimeSpan RegistrationWindow { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>How many registrations may be in progress; further ones are rejected.</summary>
    public int MaxConcurrentRegistrations { get; init; } = 512;

    /// <summary>Queues an empty work item behind the calls that wait for a thread.</summary>
    internal Func<Task> ProbeCallQueue { get; init; } = static () =>
        Task.Factory.StartNew(static () => { }, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default);

    /// <summary>The minimum time between two messages of a stream of assignments. SwarmKit's 100 ms would delay short tasks.</summary>
    public TimeSpan AssignmentInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>If this many changes wait, they are sent without waiting for the interval.</summary>
    public int AssignmentBatch { get; init; } = 100;

    /// <summary>How many updates of tasks and nodes may wait to be written.</summary>
    public int WriteBacklog { get; init; } = 10_000;

    /// <summary>How long a node must be down before its tasks count as orphaned.</summary>
    public TimeSpan OrphanAfter { get; init; } = TimeSpan.FromHours(24);
}

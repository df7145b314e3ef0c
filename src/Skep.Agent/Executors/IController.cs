using Docker.Swarmkit.V1;

namespace Skep.Agent.Executors;

/// <summary>
/// Runs one task. The task manager calls one method at a time. It may cancel a call and repeat it, even after a restart of the node. So
/// every method must be idempotent: if its work is already done, it succeeds. Only <see cref="LogsAsync"/> and the status properties are
/// used at the same time as other methods.
/// </summary>
/// <remarks>
/// Errors: <see cref="TaskRejectedException"/> ends the task (REJECTED before STARTING, FAILED afterwards). After <see
/// cref="TaskTemporaryException"/> the task manager tries again with growing delays. <see cref="TaskExitedException"/> means that the task
/// ran and failed. Any other exception has the same effect as the first. Disposing this object releases its resources, but leaves the task
/// running.
/// </remarks>
public interface IController : IAsyncDisposable
{
    /// <summary>Information for the user besides the task's state, such as a warning of the engine; empty if there is none.</summary>
    string Remarks => "";

    /// <summary>The ID of the container that it has prepared; null if there is none.</summary>
    string? ContainerId => null;

    /// <summary>Applies a newer definition of the task. Only the desired state, annotations and networks may differ.</summary>
    Task UpdateAsync(SwarmTask task, CancellationToken ct);

    /// <summary>Prepares everything that starting needs, so that it takes little time: image, volumes, secrets, the container.</summary>
    Task PrepareAsync(CancellationToken ct);

    /// <summary>Starts the task, and returns when it is running (and healthy, if it has a health check).</summary>
    Task StartAsync(CancellationToken ct);

    /// <summary>Returns when the task has exited with code 0.</summary>
    /// <exception cref="TaskExitedException">The task exited with another code, or became unhealthy.</exception>
    Task WaitAsync(CancellationToken ct);

    /// <summary>
    /// Asks the task to stop, and kills it after its grace period. Returns when it has stopped; succeeds if it never ran.
    /// </summary>
    Task ShutdownAsync(CancellationToken ct);

    /// <summary>Kills the task immediately. Returns when it has stopped.</summary>
    Task TerminateAsync(CancellationToken ct);

    /// <summary>
    /// Removes everything that <see cref="PrepareAsync"/> created, including the secrets. Kills the task first if it is running.
    /// </summary>
    Task RemoveAsync(CancellationToken ct);

    /// <summary>Releases the networks of a task that has ended, before or after <see cref="RemoveAsync"/>. Its logs stay.</summary>
    Task ReleaseNetworksAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Returns the task's container or process (id, pid, exit code); null if there is none.</summary>
    Task<ContainerStatus?> GetContainerStatusAsync(CancellationToken ct);

    /// <summary>Checks that the engine or the supervisor responds.</summary>
    /// <exception cref="TaskTemporaryException">It does not.</exception>
    Task CheckRuntimeAsync(CancellationToken ct);

    /// <summary>Returns the ports that the task publishes on this machine in host mode; null if there are none.</summary>
    Task<PortStatus?> GetPortStatusAsync(CancellationToken ct);

    /// <summary>
    /// Reads the task's log with the given <paramref name="options"/>. Returns at the end of the log, or with <c>follow</c> when the task
    /// has ended. The caller adds the context to the messages.
    /// </summary>
    /// <param name="options">Streams, follow, tail and since.</param>
    /// <param name="publish">Receives one message at a time; completes when it is ready for the next.</param>
    Task LogsAsync(LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct);
}

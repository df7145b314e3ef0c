using Docker.Swarmkit.V1;

namespace Skep.Agent.Executors;

/// <summary>
/// Runs tasks on this node: with a container engine, or as processes of the host. Source of the semantics: moby/swarmkit agent/exec.
/// </summary>
public interface IExecutor : IAsyncDisposable
{
    /// <summary>
    /// Whether this executor is responsible for a task. The result depends only on the task's runtime, not on whether the task can run
    /// here.
    /// </summary>
    bool Handles(SwarmTask task);

    /// <summary>
    /// Describes what this executor knows of the machine. Fields that it does not know stay unset: a description without <see
    /// cref="NodeDescription.Engine"/> tells the scheduler that this node cannot run images.
    /// </summary>
    /// <exception cref="TaskTemporaryException">
    /// The executor is not responding, for example because the engine is down; the call is retried later.
    /// </exception>
    Task<NodeDescription> DescribeAsync(CancellationToken ct);

    /// <summary>Receives the node's own object after each change.</summary>
    Task ConfigureAsync(Node node, CancellationToken ct);

    /// <summary>
    /// Removes what an earlier run of the node has left running: tasks that are not in <paramref name="knownTaskIds"/>, unless a controller
    /// was created for them since the node started. Called after the tasks were read from disk, until it succeeds.
    /// </summary>
    /// <exception cref="TaskTemporaryException">This is not possible now; the method is called again later.</exception>
    Task RemoveOrphansAsync(IReadOnlySet<string> knownTaskIds, CancellationToken ct);

    /// <summary>Null if this executor has no named volumes.</summary>
    IVolumeDirectories? Volumes => null;

    /// <summary>Pulls an image for a task that does not exist yet.</summary>
    /// <exception cref="TaskRejectedException">The image is not available.</exception>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    Task PullAsync(string image, string registryAuth, CancellationToken ct) => Task.CompletedTask;

    /// <summary>The digest that an image's registry has for its tag; null if this executor has no images.</summary>
    /// <exception cref="TaskRejectedException">The registry has none, or refuses.</exception>
    /// <exception cref="TaskTemporaryException">The engine or the registry does not respond.</exception>
    Task<string?> FindDigestAsync(string image, string registryAuth, CancellationToken ct) => Task.FromResult<string?>(null);

    /// <summary>Creates the controller for a task, without starting or waiting for anything.</summary>
    /// <param name="task">The task; the executor must not change it.</param>
    /// <param name="dependencies">The task's own secrets and configs.</param>
    /// <exception cref="TaskRejectedException">
    /// The task needs something that this executor does not support; the message names the field.
    /// </exception>
    IController CreateController(SwarmTask task, ITaskDependencies dependencies);
}

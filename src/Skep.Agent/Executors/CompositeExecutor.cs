using System.Runtime.ExceptionServices;
using Docker.Swarmkit.V1;

namespace Skep.Agent.Executors;

/// <summary>Passes each task to the executor for its runtime, and describes to the managers what all executors offer together.</summary>
public sealed class CompositeExecutor(IReadOnlyList<IExecutor> executors) : IExecutor
{
    // The executors that have removed leftovers already. A second search could mistake newly started tasks for leftovers.
    private readonly HashSet<IExecutor> _clean = [];

    public bool Handles(SwarmTask task) => executors.Any(e => e.Handles(task));

    /// <summary>
    /// Combines the descriptions of all executors. It omits an executor that does not respond, so that no task is assigned to it.
    /// </summary>
    public async Task<NodeDescription> DescribeAsync(CancellationToken ct)
    {
        var whole = new NodeDescription();
        foreach (IExecutor executor in executors)
        {
            try
            {
                whole.MergeFrom(await executor.DescribeAsync(ct));
            }
            catch (TaskTemporaryException)
            {
                // The next description will include it if it responds by then.
            }
        }

        return whole;
    }

    public async Task ConfigureAsync(Node node, CancellationToken ct)
    {
        foreach (IExecutor executor in executors)
        {
            await executor.ConfigureAsync(node, ct);
        }
    }

    public async Task RemoveOrphansAsync(IReadOnlySet<string> knownTaskIds, CancellationToken ct)
    {
        Exception? failure = null;
        foreach (IExecutor? executor in executors.Where(e => !_clean.Contains(e)))
        {
            try
            {
                await executor.RemoveOrphansAsync(knownTaskIds, ct);
                _clean.Add(executor);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                failure = e;
            }
        }

        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    public IVolumeDirectories? Volumes => executors.Select(static e => e.Volumes).FirstOrDefault(static volumes => volumes is not null);

    public Task PullAsync(string image, string registryAuth, CancellationToken ct) =>
        Task.WhenAll(executors.Select(executor => executor.PullAsync(image, registryAuth, ct)));

    public async Task<string?> FindDigestAsync(string image, string registryAuth, CancellationToken ct) =>
        (await Task.WhenAll(executors.Select(e => e.FindDigestAsync(image, registryAuth, ct)))).OfType<string>().FirstOrDefault();

    public IController CreateController(SwarmTask task, ITaskDependencies dependencies)
    {
        return executors.FirstOrDefault(e => e.Handles(task))?.CreateController(task, dependencies)
            ?? throw new TaskRejectedException(task.Spec?.RuntimeCase switch
            {
                TaskSpec.RuntimeOneofCase.Container => "this node has no container engine to run images",
                TaskSpec.RuntimeOneofCase.Generic => $"this node does not have the runtime \"{task.Spec.Generic.Kind}\"",
                TaskSpec.RuntimeOneofCase.Attachment =>
                    "this node cannot attach the engine's own containers to networks",
                _ => "unrecognized runtime",
            });
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IExecutor executor in executors)
        {
            await executor.DisposeAsync();
        }
    }
}

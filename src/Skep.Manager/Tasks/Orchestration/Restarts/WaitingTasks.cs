using System.Collections.Concurrent;

namespace Skep.Manager.Orchestration;

/// <summary>
/// The tasks that wait for their restart delay, as the leader's orchestrator has decided. The store keeps only the last few tasks of a
/// slot, so the number of attempts is kept here for explanations. Thread-safe.
/// </summary>
public sealed class WaitingTasks
{
    private readonly ConcurrentDictionary<string, IReadOnlyDictionary<string, WaitingTask>> _byService = new(StringComparer.Ordinal);

    /// <summary>The tasks that are not even created yet.</summary>
    internal ServiceQueue Queue { get; } = new();

    /// <summary>Replaces the waiting tasks of a service.</summary>
    internal void Set(string serviceId, IReadOnlyDictionary<string, WaitingTask> tasks)
    {
        if (tasks.Count > 0)
        {
            _byService[serviceId] = tasks;
        }
        else
        {
            Forget(serviceId);
        }
    }

    /// <summary>Removes a service that is gone.</summary>
    internal void Forget(string serviceId) => _byService.TryRemove(serviceId, out _);

    /// <summary>Removes everything, because another manager may decide from here on.</summary>
    internal void Clear()
    {
        _byService.Clear();
        Queue.Clear();
    }

    /// <summary>What a task is waiting for; null if it is not known.</summary>
    internal WaitingTask? Find(string serviceId, string taskId) =>
        _byService.TryGetValue(serviceId, out IReadOnlyDictionary<string, WaitingTask>? tasks)
            && tasks.TryGetValue(taskId, out WaitingTask task) ? task : null;
}

/// <summary>A task that waits to start.</summary>
/// <param name="Until">When it may start.</param>
/// <param name="Attempt">The number of the restart if the restart policy limits them; otherwise 0.</param>
internal readonly record struct WaitingTask(DateTimeOffset Until, ulong Attempt);

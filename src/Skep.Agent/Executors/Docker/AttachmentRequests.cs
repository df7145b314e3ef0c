using System.Collections.Concurrent;
using Skep.Networking.Model;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// The containers that are about to be created on overlay networks, by their keys. Their attachments arrive as tasks, possibly before the
/// leader's response names those. Thread-safe.
/// </summary>
public sealed class AttachmentRequests
{
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, TaskCompletionSource<Attachment>>> _requests = new();

    /// <summary>Call it before the leader is asked.</summary>
    public void Begin(string key) => _requests.TryAdd(key, new());

    /// <summary>From now on, the attachments last only as long as a container has the key.</summary>
    public void End(string key) => _requests.TryRemove(key, out _);

    /// <exception cref="TaskRejectedException">This node cannot provide the network.</exception>
    public Task<Attachment> UntilReadyAsync(string key, string taskId, CancellationToken ct) => ResultOf(key, taskId)!.Task.WaitAsync(ct);

    internal bool IsInProgress(string key) => _requests.ContainsKey(key);

    /// <summary>Null if nothing waits for it.</summary>
    internal TaskCompletionSource<Attachment>? ResultOf(string key, string taskId) =>
        _requests.GetValueOrDefault(key)?.GetOrAdd(taskId, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}

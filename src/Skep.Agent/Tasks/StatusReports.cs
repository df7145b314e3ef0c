using Docker.Swarmkit.V1;

namespace Skep.Agent.Tasks;

/// <summary>
/// The reports that managers have not received yet: the latest status of each task, kept until a manager has acknowledged it, over several
/// sessions if necessary. There is at most one for each task, so its size is limited.
/// </summary>
internal sealed class StatusReports(TimeProvider time)
{
    /// <summary>The maximum number of statuses in a request. Source: moby/swarmkit agent/session.go.</summary>
    public const int MaxBatch = 1024;

    /// <summary>How long an interim status waits for the next one. Each report is a write to the managers' log.</summary>
    public static readonly TimeSpan InterimDelay = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TaskStatus> _pending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _interimSince = new(StringComparer.Ordinal);
    private TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of tasks with a waiting report.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _pending.Count;
            }
        }
    }

    /// <summary>
    /// Replaces the waiting status of a task, unless that one has a later state: a late report must not undo a newer one. Do not change the
    /// status object afterwards.
    /// </summary>
    /// <param name="isInterim">Whether the task is about to move on.</param>
    public void Put(string taskId, TaskStatus status, bool isInterim = false)
    {
        lock (_gate)
        {
            if (_pending.TryGetValue(taskId, out TaskStatus? waiting) && waiting.State > status.State)
            {
                return;
            }

            if (!isInterim)
            {
                _interimSince.Remove(taskId);
            }
            else if (waiting is null)
            {
                _interimSince[taskId] = time.GetTimestamp();
            }

            _pending[taskId] = status;
            _arrived.TrySetResult();
        }
    }

    /// <summary>Removes a task that is no longer assigned to this node.</summary>
    public void Forget(string taskId)
    {
        lock (_gate)
        {
            _pending.Remove(taskId);
            _interimSince.Remove(taskId);
        }
    }

    /// <summary>Waits until there are reports, and returns up to <see cref="MaxBatch"/> of them without removing them.</summary>
    public async Task<IReadOnlyList<KeyValuePair<string, TaskStatus>>> NextBatchAsync(CancellationToken ct)
    {
        while (true)
        {
            Task arrived;
            TimeSpan nextDue;
            lock (_gate)
            {
                nextDue = ReleaseDue();
                if (_pending.Count > _interimSince.Count)
                {
                    return [.. _pending.Where(report => !_interimSince.ContainsKey(report.Key)).Take(MaxBatch)];
                }

                if (_arrived.Task.IsCompleted)
                {
                    _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
                }

                arrived = _arrived.Task;
            }

            await arrived.WaitAsync(nextDue, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Removes the reports that a manager has accepted; newer ones of the same tasks stay.</summary>
    public void Acknowledge(IEnumerable<KeyValuePair<string, TaskStatus>> batch)
    {
        lock (_gate)
        {
            foreach ((string taskId, TaskStatus status) in batch)
            {
                if (_pending.TryGetValue(taskId, out TaskStatus? now) && ReferenceEquals(now, status))
                {
                    Forget(taskId);
                }
            }
        }
    }

    // Returns the time until the next interim status is due. Timers round down to milliseconds, hence the addition.
    private TimeSpan ReleaseDue()
    {
        long now = time.GetTimestamp();
        foreach ((string taskId, long since) in _interimSince)
        {
            if (time.GetElapsedTime(since, now) >= InterimDelay)
            {
                _interimSince.Remove(taskId);
            }
        }

        return _interimSince.Count == 0
            ? Timeout.InfiniteTimeSpan
            : InterimDelay - time.GetElapsedTime(_interimSince.Values.Min(), now) + TimeSpan.FromMilliseconds(1);
    }
}

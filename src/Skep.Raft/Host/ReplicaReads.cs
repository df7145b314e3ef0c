using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>
/// Linearizable reads (ReadIndex in the Raft dissertation). Each waits for the leader's commit index at the time of the read, and then
/// until this member has applied it.
/// </summary>
/// <param name="timeoutMs">The timeout for the leader's response.</param>
/// <param name="firstContext">
/// The id of the first request to the leader. It is random, so that a late response to a request from before a restart cannot match.
/// </param>
/// <param name="notLeader">Creates the error for reads when no leader responds.</param>
internal sealed class ReplicaReads(long timeoutMs, ulong firstContext, Func<NotLeaderException> notLeader)
{
    // Reads that were not yet sent to the leader.
    private List<TaskCompletionSource> _new = [];

    // Reads that wait for the leader's response, by request id.
    private readonly Dictionary<ulong, (long RequestedMs, List<TaskCompletionSource> Readers)> _requested = [];
    private ulong _context = firstContext;

    // Reads that wait until this member has applied an index.
    private readonly PriorityQueue<List<TaskCompletionSource>, ulong> _admitted = new();
    private ulong _applied;

    // When the leader last responded, or an entry was last applied.
    private long _progressMs;

    public void Add(TaskCompletionSource reader) => _new.Add(reader);

    /// <summary>Makes one request to the core for all reads since the last call.</summary>
    public void Request(RaftCore core, long nowMs)
    {
        if (_new.Count == 0)
        {
            return;
        }

        if (core.Read(nowMs, ++_context))
        {
            _requested[_context] = (nowMs, _new);
        }
        else
        {
            Fail(_new, notLeader());
        }

        _new = [];
    }

    public void Decided(IReadOnlyList<ReadState> reads, long nowMs)
    {
        foreach (ReadState read in reads)
        {
            if (!_requested.Remove(read.Context, out (long RequestedMs, List<TaskCompletionSource> Readers) requested))
            {
                continue;
            }

            if (read.Index is { } index)
            {
                _admitted.Enqueue(requested.Readers, index);
                _progressMs = nowMs;
            }
            else
            {
                Fail(requested.Readers, notLeader());
            }
        }
    }

    public void Applied(ulong index, long nowMs)
    {
        if (index != _applied)
        {
            (_applied, _progressMs) = (index, nowMs);
        }

        while (_admitted.TryPeek(out List<TaskCompletionSource>? readers, out ulong needed) && needed <= index)
        {
            _admitted.Dequeue();
            readers.ForEach(static r => r.TrySetResult());
        }
    }

    /// <summary>
    /// Fails reads whose request or response was lost, so that callers retry. Admitted reads also fail when nothing is admitted or applied
    /// any more, because this member is then partitioned from the leader.
    /// </summary>
    public void FailOverdue(long nowMs)
    {
        if (_requested.Count == 0 && _admitted.Count == 0)
        {
            return;
        }

        foreach ((ulong context, (long RequestedMs, List<TaskCompletionSource> Readers) requested)
            in _requested.Where(a => nowMs - a.Value.RequestedMs > timeoutMs).ToList())
        {
            _requested.Remove(context);
            Fail(requested.Readers, notLeader());
        }

        if (_admitted.Count > 0 && nowMs - _progressMs > timeoutMs)
        {
            FailAdmitted(notLeader());
        }
    }

    public void FailAll(Exception error)
    {
        Fail(_new, error);
        foreach ((long RequestedMs, List<TaskCompletionSource> Readers) requested in _requested.Values)
        {
            Fail(requested.Readers, error);
        }

        FailAdmitted(error);
    }

    private void FailAdmitted(Exception error)
    {
        while (_admitted.TryDequeue(out List<TaskCompletionSource>? readers, out _))
        {
            Fail(readers, error);
        }
    }

    private static void Fail(List<TaskCompletionSource> readers, Exception error) => readers.ForEach(r => r.TrySetException(error));
}

using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>
/// Linearizable reads (the Raft dissertation's ReadIndex). Each waits first for the leader to say what was committed when the read came,
/// and then until this member has applied that.
/// </summary>
/// <param name="timeoutMs">How long an answer is waited for.</param>
/// <param name="firstContext">Names the first question to the leader. It is random, so that no late answer to a question from before a
/// restart is taken for one of these.</param>
/// <param name="notLeader">What readers are told where no leader answers.</param>
internal sealed class ReplicaReads(long timeoutMs, ulong firstContext, Func<NotLeaderException> notLeader)
{
    // Reads that the leader was not asked for yet.
    private List<TaskCompletionSource> _new = [];

    // Reads that wait for the leader's answer, by the number of the question.
    private readonly Dictionary<ulong, (long AskedMs, List<TaskCompletionSource> Readers)> _asked = [];
    private ulong _context = firstContext;

    // Reads that wait until this member has applied an index.
    private readonly PriorityQueue<List<TaskCompletionSource>, ulong> _admitted = new();
    private ulong _applied;

    // When the leader last answered, or an entry was last applied.
    private long _progressMs;

    public void Add(TaskCompletionSource reader) => _new.Add(reader);

    /// <summary>Asks the core once for all reads that came since the last time.</summary>
    public void Ask(RaftCore core, long nowMs)
    {
        if (_new.Count == 0)
        {
            return;
        }

        if (core.Read(nowMs, ++_context))
        {
            _asked[_context] = (nowMs, _new);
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
            if (!_asked.Remove(read.Context, out (long AskedMs, List<TaskCompletionSource> Readers) asked))
            {
                continue;
            }

            if (read.Index is { } index)
            {
                _admitted.Enqueue(asked.Readers, index);
                _progressMs = nowMs;
            }
            else
            {
                Fail(asked.Readers, notLeader());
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
    /// A read whose question or answer was lost is given up, for its caller to ask again; and so are the admitted ones when nothing
    /// more is admitted or applied: this member was cut off from what it has yet to apply.
    /// </summary>
    public void GiveUp(long nowMs)
    {
        if (_asked.Count == 0 && _admitted.Count == 0)
        {
            return;
        }

        foreach ((
            ulong context,
            (long AskedMs, List<TaskCompletionSource> Readers) asked) in _asked.Where(a => nowMs - a.Value.AskedMs > timeoutMs).ToList())
        {
            _asked.Remove(context);
            Fail(asked.Readers, notLeader());
        }

        if (_admitted.Count > 0 && nowMs - _progressMs > timeoutMs)
        {
            FailAdmitted(notLeader());
        }
    }

    public void FailAll(Exception error)
    {
        Fail(_new, error);
        foreach ((long AskedMs, List<TaskCompletionSource> Readers) asked in _asked.Values)
        {
            Fail(asked.Readers, error);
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

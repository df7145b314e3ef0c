using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    private void HandleLeader(Message m)
    {
        if (Role == Role.Leader)
        {
            throw new InvalidOperationException($"members {Id:x} and {m.From:x} both lead term {Term}");
        }

        if (Role != Role.Follower || Leader != m.From)
        {
            BecomeFollower(Term, m.From);
        }

        HearLeader(m.Context);
        switch (m.Type)
        {
            case MessageType.Append:
                HandleAppend(m);
                break;
            case MessageType.Commit:
                // If the logs differ there, the next append detects it.
                if (_log.TermAt(m.Index) == m.LogTerm)
                {
                    Commit = Math.Max(Commit, Math.Min(m.Commit, m.Index));
                }

                break;
            case MessageType.Heartbeat when HasLostEntries(m):
                BeginRecovery();
                break;
            case MessageType.Heartbeat:
                Commit = Math.Max(Commit, m.Commit);
                Send(ResponseTo(m, MessageType.HeartbeatResponse) with { Reject = IsRecovering }, _termWrite);
                break;
            default:
                HandleSnapshot(m);
                break;
        }
    }

    private void HearLeader(ulong promiseMs)
    {
        _leaderHeardMs = _nowMs;
        _hasLeaderStreamEnded = false;
        _promiseMs = promiseMs == 0 ? _options.ElectionTimeoutMs : (long)Math.Min(promiseMs, int.MaxValue);
        RestartTimer();
        _electionTimeoutMs += ExtraTimeoutMs;
    }

    private void HandleAppend(Message m)
    {
        if (m.Index < Commit)
        {
            Acknowledge(m, Commit);
        }
        else if (_log.TermAt(m.Index) != m.LogTerm)
        {
            (ulong hint, ulong hintTerm) = _log.LastNotAbove(Math.Min(m.Index, _log.LastIndex), m.LogTerm);
            Send(ResponseTo(m, MessageType.AppendResponse) with
            {
                Index = m.Index,
                Reject = true,
                Hint = hint,
                LogTerm = hintTerm,
            }, _termWrite);
        }
        else if (m.Entries.Count == 0 || _log.UnstoredBytes <= _options.MaxUnstoredBytes)
        {
            Take(m.Entries);
            ulong last = m.Index + (ulong)m.Entries.Count;
            Commit = Math.Max(Commit, Math.Min(m.Commit, last));
            Acknowledge(m, last);
        }
    }

    private void Take(IReadOnlyList<LogRecord> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            LogRecord entry = entries[i];
            if (entry.Index <= _log.LastIndex)
            {
                if (_log.TermAt(entry.Index) == entry.Term)
                {
                    continue;
                }

                if (entry.Index <= Commit)
                {
                    throw new InvalidOperationException(
                        $"member {Id:x}: entry {entry.Index} is committed, and leader {Leader:x} has a conflicting entry");
                }

                _log.TruncateFrom(entry.Index);
            }

            _log.Append(entry);
        }
    }

    private void HandleSnapshot(Message m)
    {
        SnapshotMeta snapshot = m.Snapshot!;
        if (snapshot.Index <= Commit)
        {
            Acknowledge(m, Commit);
            return;
        }

        if (_log.TermAt(snapshot.Index) == snapshot.Term)
        {
            Commit = snapshot.Index;
        }
        else
        {
            _log.Restore(snapshot, Commit);
            Commit = snapshot.Index;
        }

        Acknowledge(m, Commit);
    }

    /// <summary>Reports how far this member holds the leader's log, once that is on disk.</summary>
    private void Acknowledge(Message m, ulong index) =>
        Send(
            ResponseTo(m, MessageType.AppendResponse) with { Index = index },
            HasFault(CoreFaults.AcknowledgeBeforeSync) ? 0 : CurrentWrite);

    private Message ResponseTo(Message m, MessageType type) =>
        new() { Type = type, From = Id, To = m.From, Term = Term, Round = m.Round, SentMs = m.SentMs };
}

using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    /// <summary>The host reports whether a snapshot reached a member. Its log position is then found by probing.</summary>
    public void ReportSnapshot(ulong member, bool arrived)
    {
        if (Role != Role.Leader || !_progress.TryGetValue(member, out Progress? progress) || progress.State != ProgressState.Snapshot)
        {
            return;
        }

        if (arrived)
        {
            progress.BecomeProbe();
        }
        else
        {
            progress.SnapshotFailed();
        }

        // After a failed snapshot, the next attempt waits for the next heartbeat.
        progress.ProbeSent = true;
    }

    private void SendEntries()
    {
        foreach ((ulong id, Progress progress) in _progress)
        {
            if (id != Id && !MayDelayEntries(id, progress))
            {
                SendEntries(id, progress);
            }
        }
    }

    /// <summary>
    /// Whether entries for a member may be delayed briefly for batching: it was just sent some, it has no waiting callers, and the quorum
    /// does not need it. It then writes fewer and larger batches.
    /// </summary>
    private bool MayDelayEntries(ulong id, Progress progress)
    {
        if (_nowMs - progress.SentMs >= _options.BatchDelayMs || progress.State != ProgressState.Replicate
            || progress.CommitSent < progress.Awaited
            || id == _transferTarget || progress.LeavingSinceMs is not null || _log.Configuration.IsJoint())
        {
            return false;
        }

        int ahead = 0;
        foreach (RaftMember voter in _log.Configuration.Voters)
        {
            ahead += IsAhead(voter.Id, id) ? 1 : 0;
        }

        return ahead > _log.Configuration.Voters.Count / 2;
    }

    /// <summary>
    /// Whether one member is preferred to another for the quorum: the one with more entries, so that an unresponsive member soon drops out;
    /// otherwise the one with waiting callers, which gets everything immediately anyway.
    /// </summary>
    private bool IsAhead(ulong id, ulong other)
    {
        Progress a = _progress[id], b = _progress[other];
        return (a.Match, id == Id, a.Awaited, other).CompareTo((b.Match, other == Id, b.Awaited, id)) > 0;
    }

    private void SendEntries(ulong id, Progress progress)
    {
        switch (progress.State)
        {
            case ProgressState.Snapshot when _nowMs - progress.WaitingSinceMs >= _options.SnapshotTimeoutMs:
                progress.SnapshotFailed();
                break;
            case ProgressState.Probe when !progress.ProbeSent:
                progress.ProbeSent = SendAppend(id, progress);
                break;
            case ProgressState.Replicate:
                while (progress.Next <= _log.LastIndex && !progress.InFlight.IsFull && SendAppend(id, progress))
                {
                }

                if (progress.State == ProgressState.Replicate && progress.CommitSent < Commit && !progress.InFlight.IsFull
                    && (progress.CommitSent < progress.Awaited || _nowMs - progress.NoticeMs >= _options.CommitNoticeMs
                        || progress.CommitSent < Math.Min(Commit, _log.ConfigurationIndex)))
                {
                    SendCommit(id, progress);
                }

                break;
            default:
                break;
        }
    }

    /// <summary>Sends the next entries, none if there are none; or a snapshot where entries were compacted.</summary>
    /// <returns>Whether entries were sent.</returns>
    private bool SendAppend(ulong id, Progress progress)
    {
        ulong? before = _log.TermAt(progress.Next - 1);
        IReadOnlyList<LogRecord> entries = before is null ? [] : _log.Read(progress.Next, _log.LastIndex, _options.MaxMessageSizeBytes);
        if (before is null || (entries.Count == 0 && progress.Next <= _log.LastIndex))
        {
            SendSnapshot(id, progress);
            return false;
        }

        Send(
            ToFollower(MessageType.Append, id) with
            {
                Index = progress.Next - 1,
                LogTerm = before.Value,
                Entries = entries,
                Commit = Commit,
            },
            0);
        progress.CommitSent = Commit;
        progress.SentMs = _nowMs;
        if (progress.State == ProgressState.Replicate && entries.Count > 0)
        {
            if (progress.InFlight.Count == 0)
            {
                progress.WaitingSinceMs = _nowMs;
            }

            progress.Next = entries[^1].Index + 1;
            progress.InFlight.Add(entries[^1].Index, EntryLog.SizeOf(entries));
        }

        return true;
    }

    private void SendCommit(ulong id, Progress progress)
    {
        if (_log.TermAt(progress.Next - 1) is { } last)
        {
            Send(ToFollower(MessageType.Commit, id) with { Index = progress.Next - 1, LogTerm = last, Commit = Commit }, 0);
            (progress.CommitSent, progress.NoticeMs) = (Commit, _nowMs);
        }
    }

    private void SendSnapshot(ulong id, Progress progress)
    {
        if (_log.Snapshot is { } snapshot && !_log.IsInstalling)
        {
            progress.BecomeSnapshot(snapshot.Index, _nowMs);
            Send(ToFollower(MessageType.Snapshot, id) with { Snapshot = snapshot }, 0);
        }
    }
}

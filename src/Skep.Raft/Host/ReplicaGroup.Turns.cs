using Skep.Raft.Consensus;

namespace Skep.Raft;

// The group's turns: the inputs since the last turn go into the core, and its output is carried out.
public sealed partial class ReplicaGroup
{
    private const int MaxInputs = 256;
    private const int FewEntries = 8;

    private bool _wasRecovering;

    /// <returns>false if this was the last turn.</returns>
    private async ValueTask<bool> TurnAsync()
    {
        try
        {
            if (!_stop.IsCancellationRequested)
            {
                TakeInputs();
                while (_core.TakeOutput() is { } output)
                {
                    await DoAsync(output);
                }

                LogRecovery();
                TakeSnapshotIfDue();
                SetNextTick();
                _board.Update(Interlocked.Exchange(ref _hasTicked, false));
                _proposals.CompleteProposals();
                return true;
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Closed.
        }
        catch (Exception e)
        {
            Stop(e);
        }

        End();
        _proposals.CompleteProposals();
        return false;
    }

    private void LogRecovery()
    {
        if (_core.IsRecovering && !_wasRecovering)
        {
            GroupMessages.EntriesLost(_logger, _options.GroupId);
        }
        else if (_wasRecovering && !_core.IsRecovering)
        {
            GroupMessages.Recovered(_logger, _options.GroupId);
        }

        _wasRecovering = _core.IsRecovering;
    }

    private void TakeInputs()
    {
        _core.ExtraTimeoutMs = _options.ExtraTimeoutMs?.Invoke() ?? 0;
        while (_reports.TryDequeue(out ReplicaInput? report))
        {
            Handle(report);
        }

        for (int n = 0; _inbox.Reader.TryRead(out ReplicaInput? input); n++)
        {
            Handle(input);
            if (n == MaxInputs)
            {
                _work.Request();
                break;
            }
        }

        ulong stored = Volatile.Read(ref _storedWrite);
        if (stored > _reportedWrite)
        {
            _reportedWrite = stored;
            _core.Stored(stored);
        }

        long now = NowMs();
        _core.Tick(now);
        _proposals.FailIfLeadershipWasLost();
        _transfer.CompleteIfDone();
        _proposals.Propose(_writer.Full);
        _reads.Request(_core, now);
        _reads.FailOverdue(now);
    }

    private void Handle(ReplicaInput input)
    {
        switch (input)
        {
            case ReplicaInput.Received received:
                _core.Step(NowMs(), received.Message);
                break;
            case ReplicaInput.ReadRequest read:
                _reads.Add(read.Done);
                break;
            case ReplicaInput.TransferRequest transfer:
                _transfer.Begin(transfer);
                break;
            case ReplicaInput.ChangeRequest change when _core.ChangeConfiguration(change.Voters, change.Learners) is { } refusal:
                change.Done.TrySetException(new InvalidOperationException(refusal));
                break;
            case ReplicaInput.ChangeRequest change:
                change.Done.TrySetResult();
                break;
            case ReplicaInput.ProgressRequest requested:
                requested.Done.TrySetResult(_core.MemberProgress());
                break;
            case ReplicaInput.SnapshotRequest requested:
                requested.Done.TrySetResult(TakeSnapshot());
                break;
            case ReplicaInput.StreamEnded ended:
                _core.StreamEnded(NowMs(), ended.Member);
                _isTickToBeSet = true;
                break;
            case ReplicaInput.SnapshotSent sent:
                _core.ReportSnapshot(sent.Member, sent.Arrived);
                break;
            case ReplicaInput.SnapshotTaken taken when _core.DescribeSnapshot(taken.Index) is { } meta:
                _core.SnapshotTaken(meta, _log.Engine.Read(_options.GroupId, static g => g.FirstIndex));
                break;
            default:
                break;
        }
    }

    private async Task DoAsync(CoreOutput output)
    {
        UpdateTransportMembers();
        foreach (Message message in output.Messages)
        {
            if (message.Type == MessageType.Snapshot)
            {
                _peerSnapshots.Send(message, _stop.Token);
            }
            else
            {
                _transport.Send(message.To, _options.GroupId, message);
            }
        }

        // Messages leave before many entries are applied, which takes a while.
        _transport.Flush(evenIfDelayed: output.ApplyUpTo > _applier.Applied + FewEntries);
        if (output.Write is { Snapshot: null } write)
        {
            // Messages come first: this wakes the log's thread, which may take this one's processor, and the followers need longer.
            _writer.Add(write);
        }

        if (output.Write is { Snapshot: { } snapshot } install)
        {
            await InstallSnapshotAsync(snapshot, install);
        }

        await _applier.ApplyAsync(output.ApplyUpTo, _work);
        _reads.Decided(output.Reads, NowMs());
        _reads.Applied(_applier.Applied, NowMs());
    }

    private void SetNextTick()
    {
        if (_pace.Observe(Volatile.Read(ref _hasTicked), CauseOfTicks(), _core.Term, _core.LastIndex, _core.Commit)
            || _ticked.IsSpent || _isTickToBeSet)
        {
            _isTickToBeSet = false;
            _ticked.Due(_pace.NextMs(_ticker.NowMs, _core.ElectionDueMs - NowMs()));
        }
    }

    private TickCause CauseOfTicks()
    {
        if (_core.Role != Role.Leader)
        {
            return _core.Leader == 0 ? TickCause.Election : TickCause.Leader;
        }

        RaftConfiguration members = _core.Configuration;
        bool isAlone = members.Voters.Count == 1 && members.OutgoingVoters.Count == 0 && members.Learners.Count == 0;
        return isAlone ? TickCause.None : _core.IsIdle ? TickCause.Heartbeats : TickCause.Laggards;
    }

    private void UpdateTransportMembers()
    {
        if (!ReferenceEquals(_transportMembers, _core.Configuration))
        {
            _transportMembers = _core.Configuration;
            _transport.Learn(
                _options.GroupId, [.. _transportMembers.Voters, .. _transportMembers.OutgoingVoters, .. _transportMembers.Learners]);
        }
    }

    private NotLeaderException NotLeader()
    {
        ulong leader = _core.Leader;
        return new(
            leader == 0 ? null : _core.Configuration.Voters.Concat(_core.Configuration.OutgoingVoters).FirstOrDefault(m => m.Id == leader)
                ?? new RaftMember(leader, "an unknown address"));
    }

    // Called on any thread. The turn that follows is the last one.
    private void Stop(Exception? error)
    {
        if (error is not null)
        {
            GroupMessages.Stopped(_logger, _options.GroupId, error);
            _completion.TrySetException(error);
        }

        _transport.Unregister(_options.GroupId);
        _proposals.Close(error);
        _inbox.Writer.TryComplete(error);
        _stop.Cancel();
        _work.Request();
    }

    private void End()
    {
        Exception why = _completion.Task.Exception?.InnerException
            ?? new ObjectDisposedException(nameof(ReplicaGroup), "the raft group is closed");
        _proposals.FailAll(why);
        _transfer.Fail(why);
        _reads.FailAll(why);
        while (_inbox.Reader.TryRead(out ReplicaInput? input))
        {
            (input switch
            {
                ReplicaInput.ReadRequest x => x.Done,
                ReplicaInput.TransferRequest x => x.Done,
                ReplicaInput.ChangeRequest x => x.Done,
                _ => null,
            })?.TrySetException(why);
            (input as ReplicaInput.ProgressRequest)?.Done.TrySetException(why);
            (input as ReplicaInput.SnapshotRequest)?.Done.TrySetException(why);
        }

        _board.End();
    }
}

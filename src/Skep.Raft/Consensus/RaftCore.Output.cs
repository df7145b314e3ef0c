using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    // Messages that must wait until the write with their number is on disk: votes and acknowledgements.
    private readonly List<(Message Message, ulong After)> _awaitingDisk = [];

    // Messages for the next output.
    private readonly List<Message> _outbox = [];

    // Writes to the disk are numbered: the last one issued, the last one that is on disk, and the one with the current term and vote.
    private ulong _lastWrite;
    private ulong _storedWrite;
    private ulong _termWrite;

    // Whether term, vote or commit index have to be written.
    private bool _hardStateChanged;

    // The host was instructed to apply entries up to here (the paper's lastApplied, or soon).
    private ulong _appliedUpTo;

    /// <summary>The write after which everything that is in memory now is on disk.</summary>
    private ulong CurrentWrite => _hardStateChanged || _log.HasPending ? _lastWrite + 1 : _lastWrite;

    /// <summary>All writes up to this number are on disk.</summary>
    public void Stored(ulong sequence)
    {
        _storedWrite = Math.Max(_storedWrite, sequence);
        _log.Stored(sequence);
        AdvanceOwn();
        if (_awaitingDisk.Count == 0)
        {
            return;
        }

        var released = _awaitingDisk.Where(h => h.After <= _storedWrite).Select(h => h.Message).ToList();
        _awaitingDisk.RemoveAll(h => h.After <= _storedWrite);
        foreach (Message? message in released)
        {
            if (message.To == Id)
            {
                Step(_nowMs, message);
            }
            else
            {
                _outbox.Add(message);
            }
        }
    }

    /// <summary>The pending actions, or null. Call it after each input or batch of inputs.</summary>
    public CoreOutput? TakeOutput()
    {
        if (Role == Role.Leader)
        {
            ConfirmLeadershipForReads();
            SendEntries();
        }

        EndRecoveryIfComplete();
        _log.Release(NeededByNobodyUpTo());

        LogWrite? write = null;
        if (_hardStateChanged || _log.HasPending)
        {
            // The stored commit index never exceeds the entries that are known to be on disk.
            ulong vote = HasFault(CoreFaults.VoteNotDurable) ? 0 : _votedFor;
            HardState? hardState = _hardStateChanged ? new HardState(Term, vote, Math.Min(Commit, _log.StoredIndex)) : null;
            write = _log.TakeWrite(++_lastWrite, hardState);
            _hardStateChanged = false;
        }

        // Until a snapshot is installed there is nothing to apply: what it replaces is gone from here.
        ulong applyUpTo = _log.IsInstalling ? 0 : Math.Min(Commit, _log.StoredIndex);
        if (_outbox.Count == 0 && write is null && applyUpTo <= _appliedUpTo && _decidedReads.Count == 0)
        {
            return null;
        }

        _appliedUpTo = Math.Max(_appliedUpTo, applyUpTo);
        var output = new CoreOutput([.. _outbox], write, _appliedUpTo, [.. _decidedReads]);
        _outbox.Clear();
        _decidedReads.Clear();
        return output;
    }

    /// <summary>
    /// Up to here entries are applied, and on every member's disk as far as this one knows: they need not stay in memory.
    /// </summary>
    private ulong NeededByNobodyUpTo()
    {
        ulong used = _appliedUpTo;
        foreach ((ulong _, Progress progress) in _progress)
        {
            used = Math.Min(used, progress.Match);
        }

        return used;
    }

    private void TermChanged()
    {
        _hardStateChanged = true;
        _termWrite = _lastWrite + 1;
    }

    /// <summary>Sends when the write of this number is on disk; 0 sends immediately.</summary>
    private void Send(Message message, ulong after)
    {
        if (after > _storedWrite || message.To == Id)
        {
            // A later message supersedes an earlier one, so nothing piles up while the disk is stalled.
            if (message.Type is not (MessageType.ReadIndex or MessageType.ReadIndexResponse))
            {
                _awaitingDisk.RemoveAll(h => h.After == after && h.Message.Type == message.Type && h.Message.Reject == message.Reject
                    && h.Message.To == message.To && h.Message.Term == message.Term && h.Message.Index <= message.Index);
            }

            _awaitingDisk.Add((message, after));
        }
        else
        {
            _outbox.Add(message);
        }
    }
}

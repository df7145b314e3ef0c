using System.Threading.Channels;
using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>
/// Carries commands from their callers into the log. They wait in a bounded queue, are proposed in batches, and complete when they are
/// applied here, rejected, or lost with the leadership. Commands may be added on any thread; the rest is used only in the group's turns.
/// </summary>
/// <param name="core">Accepts the commands if this member is the leader.</param>
/// <param name="maxQueued">The queue's capacity; further callers wait.</param>
/// <param name="notLeader">Creates the error for proposals on a member that is not the leader.</param>
internal sealed class ProposalQueue(RaftCore core, int maxQueued, Func<NotLeaderException> notLeader)
{
    private const int MaxBatchEntries = 4096;
    private const int MaxBatchSizeBytes = 2 * 1024 * 1024;

    private readonly Channel<Proposal> _queue =
        Channel.CreateBounded<Proposal>(new BoundedChannelOptions(maxQueued) { SingleReader = true });

    // The next batch, and its commands as the core takes them.
    private readonly List<Proposal> _batch = [];
    private readonly List<ReadOnlyMemory<byte>> _commands = [];

    // Commands that are in the log and not applied yet, in its order.
    private readonly Queue<(ulong Index, Proposal Proposal)> _inLog = new();
    private readonly ProposalResults _results = new();

    // The core is full or is transferring the leadership, so the batch and the queue wait.
    private bool _isBatchHeld;

    // The term in which this member leads; 0 if it does not.
    private ulong _leadingTerm;

    /// <summary>How many commands wait.</summary>
    public int Count => _queue.Reader.Count;

    /// <summary>Adds a command; false if the queue is full or closed.</summary>
    public bool TryAdd(Proposal proposal) => _queue.Writer.TryWrite(proposal);

    /// <summary>Adds a command, waiting while the queue is full.</summary>
    /// <exception cref="ChannelClosedException">The queue is closed.</exception>
    public ValueTask AddAsync(Proposal proposal, CancellationToken ct) => _queue.Writer.WriteAsync(proposal, ct);

    /// <summary>Stops accepting commands.</summary>
    public void Close(Exception? error) => _queue.Writer.TryComplete(error);

    /// <summary>Proposes as many queued commands as the core accepts.</summary>
    /// <param name="full">Why nothing can be written to this member's disk; null if it can.</param>
    public void Propose(LogFullException? full)
    {
        while (true)
        {
            if (!_isBatchHeld)
            {
                FillBatch();
            }

            if (_batch.Count == 0)
            {
                return;
            }

            if (full is not null)
            {
                RefuseBatch(full);
                continue;
            }

            RefuseOfOtherTerms();
            if (_batch.Count == 0)
            {
                continue;
            }

            _commands.Clear();
            foreach (Proposal proposal in _batch)
            {
                foreach (byte[] preceding in proposal.Preceding)
                {
                    _commands.Add(preceding);
                }

                _commands.Add(proposal.Command);
            }

            ProposalResult result = core.Propose(_commands);
            _commands.Clear();
            switch (result.Status)
            {
                case ProposalStatus.Accepted:
                    ulong index = result.FirstIndex - 1;
                    foreach (Proposal proposal in _batch)
                    {
                        index += (ulong)proposal.Preceding.Length + 1;
                        _inLog.Enqueue((index, proposal));
                        Array.ForEach(proposal.Members, core.NotifyOfCommitAtOnce);
                    }

                    _batch.Clear();
                    _isBatchHeld = false;
                    break;
                case ProposalStatus.NotLeader:
                    RefuseBatch(notLeader());
                    break;
                default:
                    _isBatchHeld = true;
                    return;
            }
        }
    }

    /// <summary>An entry was applied: completes its proposal, if it was made here.</summary>
    public void Applied(ulong index)
    {
        if (_inLog.TryPeek(out (ulong Index, Proposal Proposal) first) && first.Index == index)
        {
            _results.Add(_inLog.Dequeue().Proposal, index);
        }
    }

    /// <summary>
    /// Fails the commands in the log if this member lost the leadership, or leads another term: it is unknown whether the next leader kept
    /// them.
    /// </summary>
    public void FailIfLeadershipWasLost()
    {
        ulong leadingTerm = core.Role == Role.Leader ? core.Term : 0;
        if (leadingTerm != _leadingTerm)
        {
            _leadingTerm = leadingTerm;
            FailInLog("the leader changed before it was committed");
        }
    }

    /// <summary>Fails all commands: the group has ended here.</summary>
    public void FailAll(Exception why)
    {
        RefuseBatch(why);
        while (_queue.Reader.TryRead(out Proposal? proposal))
        {
            _results.Add(proposal, why);
        }

        FailInLog("this member stopped");
    }

    /// <summary>Completes the proposals of a turn, at its end.</summary>
    public void CompleteProposals() => _results.Release();

    private void FillBatch()
    {
        int size = 0;
        while (_batch.Count < MaxBatchEntries && size < MaxBatchSizeBytes && _queue.Reader.TryRead(out Proposal? proposal))
        {
            _batch.Add(proposal);
            size += proposal.Command.Length;
            foreach (byte[] preceding in proposal.Preceding)
            {
                size += preceding.Length;
            }
        }
    }

    private void RefuseOfOtherTerms()
    {
        for (int i = _batch.Count - 1; i >= 0; i--)
        {
            if (_batch[i].InTerm != 0 && _batch[i].InTerm != core.Term)
            {
                _results.Add(_batch[i], notLeader());
                _batch.RemoveAt(i);
            }
        }

        _isBatchHeld &= _batch.Count > 0;
    }

    private void RefuseBatch(Exception error)
    {
        foreach (Proposal proposal in _batch)
        {
            _results.Add(proposal, error);
        }

        _batch.Clear();
        _isBatchHeld = false;
    }

    private void FailInLog(string why)
    {
        while (_inLog.TryDequeue(out (ulong Index, Proposal Proposal) lost))
        {
            _results.Add(lost.Proposal, new ProposalLostException(why));
        }
    }
}

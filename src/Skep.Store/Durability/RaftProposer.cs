using Skep.Raft;

namespace Skep.Store.Durability;

/// <summary>Makes the store's transactions entries of the log, and the log's refusals the store's.</summary>
internal sealed class RaftProposer : IProposer
{
    /// <summary>Set once the log is open; the store takes no writes before.</summary>
    public ReplicaGroup? Group { get; set; }

    // A transaction whose caller was told of a full disk: until its fate is known, what the store holds may lack it.
    private Task<ulong> _unresolved = Task.FromResult(0UL);

    public async ValueTask<ulong> BeginAsync()
    {
        if (Group is not { } group)
        {
            throw new StoreException(StoreErrorKind.Stopped, "the store is not open yet");
        }
        if (group.Completion is { IsFaulted: true } stopped)
        {
            throw new StoreException(StoreErrorKind.Stopped, stopped.Exception.InnerException!.Message, stopped.Exception.InnerException);
        }
        if (group.Completion.IsCompleted)
        {
            throw new StoreException(StoreErrorKind.Stopped, "the store is closed");
        }
        Task<LogFullException> full = group.UntilFull;
        if (full.IsCompleted || await Task.WhenAny(_unresolved, full) == full)
        {
            throw Full(await full);
        }
        ReplicaStatus status = group.Status;
        return status.IsReady ? status.Term : throw new StoreException(StoreErrorKind.NotLeader, "this manager is not the leader");
    }

    public async Task<ulong> ProposeAsync(byte[][] transactions, ulong term)
    {
        try
        {
            // Checked before the proposal, because one that the log has accepted waits for as long as the disk is full.
            Task<LogFullException> full = Group!.UntilFull;
            if (full.IsCompleted)
            {
                throw Full(await full);
            }
            Task<ulong> proposed = Group.ProposeAllAsync(transactions, term);
            await Task.WhenAny(proposed, full);
            if (!proposed.IsCompleted)
            {
                _unresolved = proposed;
                _ = proposed.ContinueWith(
                    static t => _ = t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
                LogFullException e = await full;
                throw new StoreException(StoreErrorKind.Full, $"{e.Message}; the change may still be applied once there is free space", e);
            }
            return await proposed;
        }
        catch (LogFullException e)
        {
            throw Full(e);
        }
        catch (NotLeaderException e)
        {
            throw new StoreException(StoreErrorKind.NotLeader, e.Message, e);
        }
        catch (ProposalLostException e)
        {
            throw new StoreException(StoreErrorKind.OutcomeUnknown, e.Message, e);
        }
        catch (Exception e) when (e is not (OperationCanceledException or StoreException))
        {
            throw new StoreException(StoreErrorKind.Stopped, e.Message, e);
        }
    }

    private static StoreException Full(LogFullException e) => new(StoreErrorKind.Full, e.Message, e);
}

using Skep.Store.Transactions;

namespace Skep.Store;

/// <content>
/// Group commit. Transactions run one after another, and those that arrive during a commit form the next group. Only one group is in
/// flight, and the log accepts all of it or nothing, so no transaction can be committed without those that it has read.
/// </content>
public sealed partial class ClusterStore
{
    private const int BatchBytes = 1024 * 1024;
    private const int MaxWritesPerGroup = 256;

    private readonly LinkedList<QueuedWrite> _queue = [];

    // The group in flight: its objects are applied as they are, without decoding. Only the log dequeues.
    private volatile Queue<GroupedTransaction>? _proposed;
    private bool _isWriting;

    /// <summary>Runs one transaction. It is durable and visible when this returns.</summary>
    /// <param name="change">Runs at most once. It must read through the transaction: <see cref="Read"/> lacks its predecessors.</param>
    /// <param name="ct">Cancels the transaction until it has begun.</param>
    /// <returns>The version of the store with it.</returns>
    /// <exception cref="StoreException">It was refused; nothing of it was applied.</exception>
    public async Task<ulong> UpdateAsync(Action<WriteTransaction> change, CancellationToken ct = default)
    {
        ct.ThrowIfCancellationRequested();
        LinkedListNode<QueuedWrite> queued = new(new(change));
        bool wasWriting;
        lock (_queue)
        {
            _queue.AddLast(queued);
            (wasWriting, _isWriting) = (_isWriting, true);
        }
        if (!wasWriting)
        {
            _ = WriteQueuedAsync();
        }
        using (ct.Register(() => Cancel(queued, ct)))
        {
            return await queued.Value.Task;
        }
    }

    /// <summary>
    /// Runs a change for each item, in as few transactions as their bounds allow. An exception from a change loses only what
    /// was not committed yet.
    /// </summary>
    /// <exception cref="StoreException">A transaction was refused.</exception>
    public async Task BatchAsync<TItem>(IEnumerable<TItem> items, Action<WriteTransaction, TItem> change, CancellationToken ct = default)
    {
        using IEnumerator<TItem> rest = items.GetEnumerator();
        bool more = rest.MoveNext();
        while (more)
        {
            await UpdateAsync(Fill, ct);
        }

        void Fill(WriteTransaction tx)
        {
            // An item may make several changes, so a margin is left.
            while (more && tx.ChangeCount < MaxChanges - 8 && tx.SizeBytes < BatchBytes)
            {
                change(tx, rest.Current);
                more = rest.MoveNext();
            }
        }
    }

    private void Cancel(LinkedListNode<QueuedWrite> queued, CancellationToken ct)
    {
        lock (_queue)
        {
            if (queued.List is not null)
            {
                _queue.Remove(queued);
                queued.Value.SetCanceled(ct);
            }
        }
    }

    private QueuedWrite? Dequeue(bool stopIfEmpty)
    {
        lock (_queue)
        {
            if (_queue.First is not { } first)
            {
                _isWriting = !stopIfEmpty;
                return null;
            }
            _queue.RemoveFirst();
            return first.Value;
        }
    }

    private async Task WriteQueuedAsync()
    {
        while (Dequeue(stopIfEmpty: true) is { } first)
        {
            List<QueuedWrite> writes = [first];
            try
            {
                ulong term = _proposer is null ? 0 : await _proposer.BeginAsync();
                var group = new CommitGroup(_tables, Version, Format);
                Run(first, group);
                while (group is { Transactions.Count: > 0, IsFull: false } && writes.Count < MaxWritesPerGroup
                    && Dequeue(stopIfEmpty: false) is { } next)
                {
                    writes.Add(next);
                    Run(next, group);
                }

                // A transaction that failed or changed nothing waits too: its result depends on those before it.
                ulong last = await CommitAsync(group.Transactions, term);
                writes.ForEach(write => write.Complete(last - (ulong)group.Transactions.Count));
            }
            catch (Exception e)
            {
                writes.ForEach(write => write.SetException(e));
            }
        }
    }

    private void Run(QueuedWrite write, CommitGroup group)
    {
        try
        {
            WriteTransaction tx = group.Begin(_time.GetUtcNow());

            // A member that has just lost the leadership applies the next leader's entries meanwhile.
            _gate.EnterReadLock();
            try
            {
                write.Change(tx);
            }
            finally
            {
                _gate.ExitReadLock();
            }
            group.Add(tx, encode: _proposer is not null);
            write.Entries = group.Transactions.Count;
        }
        catch (Exception e)
        {
            write.Error = e;
        }
    }

    private async Task<ulong> CommitAsync(List<GroupedTransaction> transactions, ulong term)
    {
        if (_proposer is null || transactions.Count == 0)
        {
            transactions.ForEach(t => Apply(Version + 1, t.Changes, t.Changes.SizeBytes));
            return Version;
        }
        _proposed = new(transactions);
        try
        {
            return await _proposer.ProposeAsync([.. transactions.Select(static t => t.Entry)], term);
        }
        finally
        {
            _proposed = null;
        }
    }
}

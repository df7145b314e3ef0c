using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Store;

namespace Skep.Manager.Dispatch.Writing;

/// <summary>
/// Writes the nodes' reports in few transactions. A report is written immediately if no write is in progress; otherwise it waits and is
/// written together with others. The caller learns when its report is durable. Reports stay in order.
/// </summary>
internal sealed partial class WriteQueue(ClusterStore store, int backlog, ILogger logger)
{
    private readonly Channel<Item> _queue =
        Channel.CreateBounded<Item>(new BoundedChannelOptions(backlog) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true });

    /// <summary>Queues changes and waits until they are durable. If the queue is full, it waits for space first.</summary>
    /// <exception cref="StoreException">The store rejected the changes.</exception>
    public async Task WriteAsync(IReadOnlyCollection<Action<WriteTransaction>> changes, CancellationToken ct)
    {
        if (changes.Count == 0)
        {
            return;
        }
        var receipt = new Receipt(changes.Count);
        foreach (Action<WriteTransaction> change in changes)
        {
            await _queue.Writer.WriteAsync(new(change, receipt), ct);
        }
        await receipt.Task.WaitAsync(ct);
    }

    /// <summary>Writes queued changes until it is cancelled. It completes a write that is in progress.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        var batch = new List<Item>();
        while (await _queue.Reader.WaitToReadAsync(ct))
        {
            while (batch.Count < backlog && _queue.Reader.TryRead(out Item item))
            {
                batch.Add(item);
            }
            await WriteAsync(batch);
            batch.Clear();
        }
    }

    /// <summary>Fails all waiting changes.</summary>
    public void RefuseAll()
    {
        while (_queue.Reader.TryRead(out Item item))
        {
            item.Receipt.Fail(new StoreException(StoreErrorKind.Stopped, "the dispatcher stopped before the write was committed"));
        }
    }

    private async Task WriteAsync(List<Item> batch)
    {
        try
        {
            await store.BatchAsync(batch, static (tx, item) => item.Change(tx), CancellationToken.None);
            batch.ForEach(item => item.Receipt.Succeed());
        }
        catch (StoreException e)
            when (e.Kind is StoreErrorKind.Full or StoreErrorKind.Stopped or StoreErrorKind.NotLeader or StoreErrorKind.OutcomeUnknown)
        {
            batch.ForEach(item => item.Receipt.Fail(e));
        }
        catch (Exception e) when (batch.Count == 1)
        {
            LogRefused(logger, e);
            batch[0].Receipt.Fail(e);
        }
        catch (Exception)
        {
            // Writes each report separately, so that a bad one does not affect the others. Repeating a change does no harm, because each
            // reads the current object first.
            foreach (Item item in batch)
            {
                await WriteAsync([item]);
            }
        }
    }

    [LoggerMessage(EventId = 5018, Level = LogLevel.Error, Message = "failed to store a node's report")]
    private static partial void LogRefused(ILogger logger, Exception e);

    private readonly record struct Item(Action<WriteTransaction> Change, Receipt Receipt);

    private sealed class Receipt(int count)
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = count;

        public Task Task => _done.Task;

        public void Succeed()
        {
            if (Interlocked.Decrement(ref _left) == 0)
            {
                _done.TrySetResult();
            }
        }

        public void Fail(Exception e)
        {
            _done.TrySetException(e);

            // Observes the exception: the caller may have stopped waiting.
            _ = _done.Task.Exception;
        }
    }
}

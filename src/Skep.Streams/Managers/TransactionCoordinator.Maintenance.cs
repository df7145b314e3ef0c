using Microsoft.Extensions.Logging;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>What the coordinator does without a request: timeouts, the markers of a previous leader, and expiry.</summary>
internal sealed partial class TransactionCoordinator
{
    // A producer's next command usually records that the markers are written.
    private const long CompleteAfterMs = 1_000;
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ExpiryPeriod = TimeSpan.FromSeconds(30);

    private Task _checking = Task.CompletedTask;
    private TimeSpan _lastCheck;
    private TimeSpan _lastExpiry;
    private long _timeouts;

    /// <summary>How many transactions this manager has aborted at their timeout.</summary>
    public long Timeouts => Interlocked.Read(ref _timeouts);

    /// <summary>Call it several times per second, from one thread at a time.</summary>
    public void Tick(TimeSpan now)
    {
        if (now - _lastCheck >= CheckPeriod && _checking.IsCompleted)
        {
            _lastCheck = now;
            ForgetDeliveries();
            _checking = Leads ? CheckAsync(now) : Task.CompletedTask;
        }
    }

    private void ForgetDeliveries()
    {
        lock (_gate)
        {
            foreach ((string id, long number) in _deliveries.Keys)
            {
                if (Table.Find(id)?.Decided?.Number != number)
                {
                    _deliveries.Remove((id, number));
                }
            }
        }
    }

    // A command that fails here is proposed again by the next check.
    private async Task CheckAsync(TimeSpan now)
    {
        try
        {
            await Task.WhenAll(Table.Active.Values.Select(CheckAsync));
            if (now - _lastExpiry >= ExpiryPeriod)
            {
                _lastExpiry = now;
                await Task.WhenAll(TransactionExpiry.Of(Table, NowMs).Select(e => ProposeAsync(new() { Id = e.Id, Expire = e.UpdatedMs })));
            }
        }
        catch (Exception e)
        {
            LogFailed(logger, e);
        }
    }

    private async Task CheckAsync(TransactionalProducer entry)
    {
        if (Deliver(entry) is { IsDone: false } delivery)
        {
            if (!delivery.IsReported && NowMs - entry.Decided.DecidedMs >= TransactionFindings.StuckAfterMs)
            {
                delivery.IsReported = true;
                LogStuck(logger, entry.Id, TransactionFindings.Names(metadata(), delivery.Missing));
            }
        }
        else if (entry is { Decided: null, Open: { } open } && NowMs - open.StartMs > entry.TimeoutMs)
        {
            if (await ProposeAsync(new() { Id = entry.Id, TimedOut = open.Number }) is { Error: 0 })
            {
                Interlocked.Increment(ref _timeouts);
                LogTimedOut(logger, entry.Id, entry.TimeoutMs);
            }
        }
        else if (NowMs - entry.Decided?.DecidedMs >= CompleteAfterMs)
        {
            await ProposeAsync(new() { Id = entry.Id });
        }
    }

    [LoggerMessage(
        EventId = 9602,
        Level = LogLevel.Warning,
        Message = "Aborted transaction {Id}: it held read_committed consumers back for longer than its "
            + "transaction.timeout.ms of {TimeoutMs}")]
    private static partial void LogTimedOut(ILogger logger, string id, int timeoutMs);

    [LoggerMessage(
        EventId = 9603,
        Level = LogLevel.Warning,
        Message = "Transaction {Id} cannot complete, because its marker cannot be written to {Partitions}; see swarmctl streams why")]
    private static partial void LogStuck(ILogger logger, string id, string partitions);
}

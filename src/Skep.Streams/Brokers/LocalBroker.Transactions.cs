using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>Follows and ends transactions in the partitions that this broker leads.</summary>
internal sealed partial class LocalBroker
{
    private const int MaxOrphansAtOnce = 1_000;
    private static readonly TimeSpan MarkerTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OrphanPeriod = TimeSpan.FromSeconds(5);

    private HashSet<OpenWrite> _openAtLastCheck = [];

    void IManagersListener.OnAnnounced(AnnouncedTransaction transaction)
    {
        foreach (PartitionKey key in transaction.Partitions)
        {
            Find(new PartitionId(Wire.Id(key.Topic), key.Index))?.Announce(
                transaction.Id, transaction.Number, transaction.Producer.Id, (short)transaction.Producer.Epoch);
        }
    }

    void IManagersListener.OnMarkers(WriteMarkers request) => _ = WriteMarkersAsync(request);

    private async Task WriteMarkersAsync(WriteMarkers request)
    {
        DecidedTransaction decided = request.Transaction;
        var marker = new TransactionMarker(
            decided.Producer.Id, (short)decided.Producer.Epoch, decided.IsCommit, request.CoordinatorEpoch, decided.Number);
        try
        {
            Task<bool[]> writing;
            using (Outgoing.Defer())
            {
                writing = Task.WhenAll(decided.Partitions.Select(key => Find(new PartitionId(Wire.Id(key.Topic), key.Index)) is { } replica
                    ? MarkerResult.OfAsync(result => replica.AppendMarker(marker, Now + MarkerTimeout, result))
                    : Task.FromResult(false)));
            }

            bool[] isWritten = await writing;
            Managers.Send(new() { Markers = new() { Id = request.Id, Partitions = { decided.Partitions.Where((_, i) => isWritten[i]) } } });
        }
        catch (Exception e)
        {
            NoteError("a transaction marker", e);
        }
    }

    // After a restore from a backup, or an unclean election that lost a marker, a log may have an open transaction that the coordinator
    // will never end. Most transactions are short, so only those that two checks in a row find are looked up.
    private void CheckOpenTransactions()
    {
        HashSet<OpenWrite> before = _openAtLastCheck;
        _openAtLastCheck = [.. _replicas.Values.Where(static r => r.Leads).SelectMany(static r =>
            r.ListOpenTransactions().Select(p => new OpenWrite(r, r.State?.LeaderEpoch, p.ProducerId, p.TransactionStart)))];
        foreach (OpenWrite[] writes in _openAtLastCheck.Where(before.Contains).Chunk(MaxOrphansAtOnce))
        {
            _ = AbortOrphansAsync(writes);
        }
    }

    private async Task AbortOrphansAsync(OpenWrite[] writes)
    {
        try
        {
            KafkaAnswer? response = await Managers.QueryAsync(new TransactionQuery
            {
                Kind = TransactionQuery.Types.Kind.FindOrphans,
                Writes = { writes.Select(static w => w.ToMessage()) },
            });
            await Task.WhenAll(writes.Where((_, i) => response?.Verdict.Errors[i] == KafkaError.InvalidTxnState).Select(AbortAsync));
        }
        catch (Exception e)
        {
            NoteError("the check of open transactions", e);
        }
    }

    // The transaction may have ended normally since it was found. Then none begins at its offset, unless another leader rewrote the log.
    private async Task AbortAsync(OpenWrite orphan)
    {
        (Replica replica, int? leaderEpoch, long producer, long first) = orphan;
        if (replica.State?.LeaderEpoch == leaderEpoch
            && await MarkerResult.OfAsync(result =>
            {
                using var outgoing = Outgoing.Defer();
                replica.AbortTransaction(producer, first, Now + OrphanPeriod, result);
            }))
        {
            LogOrphan(_logger, producer, first, NameOf(replica.Id));
        }
    }

    [LoggerMessage(
        EventId = 9604,
        Level = LogLevel.Warning,
        Message = "Aborted the transaction of producer {Producer} at offset {Offset} of {Partition}, which the coordinator does not know. "
            + "This is expected only after a cluster restore or a loss of records")]
    private static partial void LogOrphan(ILogger logger, long producer, long offset, string partition);

    private sealed record OpenWrite(Replica Replica, int? LeaderEpoch, long Producer, long FirstOffset)
    {
        public TransactionalWrite ToMessage() => new() { Partition = Key(Replica.Id), Producer = new() { Id = Producer } };
    }

    private sealed class MarkerResult : Acknowledgement
    {
        // It is completed under the log's lock.
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Appends a marker, and returns whether it was committed.</summary>
        public static async Task<bool> OfAsync(Action<Acknowledgement> append)
        {
            var result = new MarkerResult();
            append(result);
            await result._done.Task;
            return result.Error == 0;
        }

        protected override void OnComplete() => _done.SetResult();
    }
}

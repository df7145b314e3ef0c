using System.Collections.Immutable;
using Skep.Linux;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Transactions;

/// <summary>Has a broker write markers, and returns the partitions that have committed theirs: none if it does not respond.</summary>
internal delegate Task<IReadOnlyList<PartitionKey>> MarkerSender(int broker, WriteMarkers request);

/// <summary>Sends the markers of one decided transaction to the partition leaders until all have committed them.</summary>
internal sealed class MarkerDelivery
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(500);

    private volatile ImmutableList<PartitionKey> _missing;

    /// <param name="term">The coordinator's term; null ends the delivery.</param>
    public MarkerDelivery(
        DecidedTransaction transaction, Func<StreamsMetadata> metadata, MarkerSender send, Func<ulong?> term, TimeProvider time)
    {
        (Transaction, _missing) = (transaction, [.. transaction.Partitions]);
        Running = RunAsync(metadata, send, term, time);
    }

    public DecidedTransaction Transaction { get; }

    /// <summary>Completes when all markers are written, or this manager no longer leads.</summary>
    public Task Running { get; }

    /// <summary>The partitions that have not confirmed the marker.</summary>
    public IReadOnlyList<PartitionKey> Missing => _missing;

    public bool IsDone => _missing.IsEmpty;

    /// <summary>Whether the log has a warning about the delay.</summary>
    public bool IsReported { get; set; }

    public static int LeaderOf(StreamsMetadata metadata, PartitionKey key) =>
        metadata.Find(Wire.Id(key.Topic))?.Partitions.ElementAtOrDefault(key.Index)?.Leader ?? PartitionState.NoLeader;

    private async Task RunAsync(Func<StreamsMetadata> metadata, MarkerSender send, Func<ulong?> term, TimeProvider time)
    {
        for (int attempt = 1; term() is { } epoch; attempt++)
        {
            StreamsMetadata now = metadata();
            IReadOnlyList<PartitionKey>[] written = await Task.WhenAll(_missing
                .GroupBy(p => LeaderOf(now, p))
                .Where(static leader => leader.Key != PartitionState.NoLeader)
                .Select(leader => send(leader.Key, Request(leader, epoch))));

            // A topic that is merely unknown may be newer than this manager's metadata.
            _missing = [.. _missing.Except(written.SelectMany(static w => w)).Where(p => !now.Deleted.Contains(Wire.Id(p.Topic)))];
            if (IsDone)
            {
                return;
            }

            await Task.Delay(Backoff.After(attempt, FirstPause, MaxPause), time);
        }
    }

    private WriteMarkers Request(IEnumerable<PartitionKey> partitions, ulong term) => new()
    {
        CoordinatorEpoch = (int)Math.Min(term, int.MaxValue),
        Transaction = new DecidedTransaction
        {
            Number = Transaction.Number,
            Producer = Transaction.Producer,
            IsCommit = Transaction.IsCommit,
            Partitions = { partitions },
        },
    };
}

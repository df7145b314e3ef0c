using System.Buffers;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Streams.Mirrors.Copying;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>
/// Reads a partition as of a backup's moment. Below the last stable offset from before that moment, it reads as a read_committed consumer.
/// From there to the high watermark from after it, each transaction's marker tells whether it had committed by then.
/// </summary>
/// <param name="before">The partition's offsets before the moment.</param>
/// <param name="end">Its high watermark after the moment.</param>
/// <param name="wasDecided">Whether the transaction of a number was decided at the moment.</param>
internal sealed class PartitionBackup(PartitionLeaders leaders, PartitionId id, CopiedRecords before, long end, Func<long, bool> wasDecided)
{
    // By producer, its markers from the stable offset on, and whether the backup has their transactions.
    private Dictionary<long, Queue<(long Offset, bool IsIncluded)>>? _markers;
    private long _stable = before.Stable;
    private long? _cleanAtFirstRead;

    public long Position { get; private set; } = before.Start;

    public bool IsDone => Position >= Math.Max(end, _stable);

    public bool HasRecords { get; private set; }

    /// <summary>Whether it has records from after the moment, because compaction had put them in the place of earlier ones.</summary>
    public bool HasPassedMoment => _stable > before.Stable;

    /// <summary>Where it has continued because records were deleted before it could read them; 0 if none were.</summary>
    public long DeletedBefore { get; private set; }

    /// <summary>Writes the next batches.</summary>
    public async Task CopyAsync(IBufferWriter<byte> output, CancellationToken ct)
    {
        bool isStable = Position < _stable;
        if (!isStable)
        {
            _markers ??= await FindMarkersAsync(ct);
        }

        CopiedRecords read = await ReadAsync(Position, isStable, ct);
        FollowCompaction(read);
        if (read.Error != 0)
        {
            (DeletedBefore, Position) = (read.Start, read.Start);
        }
        else if (isStable || Position >= _stable)
        {
            Write(isStable ? CommittedBatches.Of(AsFetched(read)).Span : read.Batches.Span, isStable, output);
        }
    }

    private static FetchedPartition AsFetched(CopiedRecords read) => new()
    {
        Records = read.Batches.Memory,
        AbortedTransactions = [.. read.Aborted.Select(static a => new AbortedTransaction
        {
            ProducerId = a.ProducerId,
            FirstOffset = a.FirstOffset,
        })],
    };

    private async Task<CopiedRecords> ReadAsync(long offset, bool isStableOnly, CancellationToken ct)
    {
        var request = new CopyRecords { Read = new() { Offset = offset, IsStableOnly = isStableOnly } };
        CopiedRecords read = await leaders.SendAsync(id, request, ct, isDone: static read => read.Batches.Length > 0);
        return read.Error == 0 || read.Start > offset ? read : throw new IOException("a partition has lost records during the backup");
    }

    // A record that compaction has removed has a successor, and without that the backup would lack its key.
    private void FollowCompaction(CopiedRecords read)
    {
        if (!read.IsCompacted || read.Error != 0)
        {
            return;
        }

        // A broker that has restarted in a round does not know how far that went.
        long successorsEnd = read.LeaderEpoch == before.LeaderEpoch ? read.CompactsBefore : Math.Min(read.ClosedBefore, read.Stable);
        _stable = Math.Max(_stable, successorsEnd);

        // The values that earlier tombstones delete were gone before the first read.
        _cleanAtFirstRead ??= Math.Max(read.CleanBefore, read.PurgedBefore);
        if (read.PurgedBefore > Math.Max(_cleanAtFirstRead.Value, Position))
        {
            throw new IOException("compaction has removed tombstones during the backup; try again, or raise delete.retention.ms");
        }
    }

    private void Write(ReadOnlySpan<byte> batches, bool isStable, IBufferWriter<byte> output)
    {
        long limit = isStable ? _stable : end;
        for (; Position < limit && RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            if (batch.BaseOffset >= limit)
            {
                Position = limit;
                return;
            }

            if (batch is { IsControl: false, Count: > 0 } && (isStable || !batch.IsTransactional || IsIncluded(batch)))
            {
                // The new checksum would hide a corruption on the way here.
                ReadOnlySpan<byte> intact = batch.IsIntact ? batch.Bytes : throw new IOException("a batch has arrived corrupt; try again");
                MirroredBatches.RemoveProducer(RecordsFormat.WriteBatch(output, intact), sourceEpoch: -1);
                HasRecords = true;
            }

            Position = batch.LastOffset + 1;
        }
    }

    private bool IsIncluded(in RecordBatch batch)
    {
        Queue<(long Offset, bool IsIncluded)>? markers = _markers!.GetValueOrDefault(batch.ProducerId);
        while (markers?.Count > 0 && markers.Peek().Offset < batch.BaseOffset)
        {
            markers.Dequeue();
        }

        return markers?.Count > 0 && markers.Peek().IsIncluded;
    }

    private async Task<Dictionary<long, Queue<(long, bool)>>> FindMarkersAsync(CancellationToken ct)
    {
        Dictionary<long, Queue<(long, bool)>> markers = [];
        for (long offset = Position; offset < end;)
        {
            CopiedRecords read = await ReadAsync(offset, isStableOnly: false, ct);
            offset = Math.Max(offset, read.Start);
            for (ReadOnlySpan<byte> left = read.Batches.Span; RecordBatch.TryRead(left, out RecordBatch batch);)
            {
                if (TransactionMarker.Of(batch) is { } marker)
                {
                    markers.TryAdd(marker.ProducerId, []);
                    markers[marker.ProducerId].Enqueue((batch.BaseOffset, marker.IsCommit && wasDecided(marker.Number)));
                }

                offset = batch.LastOffset + 1;
                left = left[batch.Bytes.Length..];
            }
        }

        return markers;
    }
}

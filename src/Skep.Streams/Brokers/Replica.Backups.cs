using System.Buffers;
using Google.Protobuf;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>What backups read from a leader, and restores append.</summary>
internal sealed partial class Replica
{
    private const int BackupReadBytes = 1024 * 1024;

    // The end of the latest round of compaction since the broker started. The round may be in progress.
    private long _compactsBefore;

    /// <summary>The offsets of the log, without records.</summary>
    public CopiedRecords DescribeForBackup()
    {
        const long Latest = -1;
        lock (_log.Gate)
        {
            (short error, long stable, _, _) = FindOffset(Latest, epoch: -1, isStableOnly: true);
            return error != 0 ? new() { Error = error } : WithProgress(new() { Stable = stable, HighWatermark = HighWatermark });
        }
    }

    public CopiedRecords ReadForBackup(RecordsToRead request)
    {
        Records read = ReadCommitted(request.Offset, BackupReadBytes, epoch: -1, isFirst: true, isStableOnly: request.IsStableOnly);
        var copied = new CopiedRecords
        {
            Error = read.Error,
            Batches = ByteString.CopyFrom(read.Buffer.AsSpan(0, read.Length)),
            Stable = read.LastStable,
            Aborted =
                { (read.Aborted ?? []).Select(static a => new AbortedFrom { ProducerId = a.ProducerId, FirstOffset = a.FirstOffset }) },
        };
        if (read.Buffer is { } buffer)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        // After the read, so that it covers whatever compaction has removed from these batches.
        lock (_log.Gate)
        {
            return WithProgress(copied);
        }
    }

    /// <summary>Appends the next batches of a restore. The request can be repeated, also at another leader.</summary>
    public void AppendRestored(RecordsToAppend request, Memory<byte> batches, TimeSpan expires, Acknowledgement result)
    {
        lock (_log.Gate)
        {
            if (_leader is not { State.LeaderEpoch: var epoch })
            {
                result.Complete(KafkaError.NotLeader);
                return;
            }

            if (End < request.PreviousEnd)
            {
                result.Complete(KafkaError.InvalidRecord, "the partition has lost records that were restored");
                return;
            }

            while (RecordBatch.TryRead(batches.Span, out RecordBatch batch) && batch.LastOffset < End)
            {
                batches = batches[batch.Bytes.Length..];
            }

            FollowSourceStart(request.Start, epoch);
            AppendMirrored(batches, request.End, epoch, expires, result);
        }
    }

    private CopiedRecords WithProgress(CopiedRecords copied)
    {
        (copied.Start, copied.LeaderEpoch) = (Start, State?.LeaderEpoch ?? -1);
        (copied.IsCompacted, copied.CompactsBefore) = (_log.Compaction.IsUsed, _compactsBefore);
        (copied.PurgedBefore, copied.CleanBefore) = (_log.Compaction.PurgedBefore, _log.Compaction.CleanBefore);
        copied.ClosedBefore = _log.End.Segment;
        return copied;
    }
}

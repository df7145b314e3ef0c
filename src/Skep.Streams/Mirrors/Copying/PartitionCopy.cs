using System.Buffers;
using System.Runtime.InteropServices;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Mirrors.Source;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>The request that a partition needs next.</summary>
internal enum CopyStep
{
    /// <summary>None: it has failed recently, or has stopped.</summary>
    Pause,

    /// <summary>None, until the followers have what was appended.</summary>
    Replicate,

    /// <summary>OffsetForLeaderEpoch, to check that the source's leader has what was copied (KIP-320).</summary>
    Validate,

    Fetch,

    /// <summary>ListOffsets, after a fetch that was out of range.</summary>
    FindStart,

    FindEnd,
}

/// <summary>Copies one partition: it takes the source's responses, and appends to the replica. Its position comes from the log.</summary>
internal sealed class PartitionCopy(CopyAssignment assignment, LocalBroker broker, CopyFaults faults)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(30);

    private Replica? _replica;
    private CopyStep _step;
    private TimeSpan _pausedUntil;

    // The end of the copy, and the end before the last append; -1 until they are read from the log.
    private long _end = -1;
    private long _previousEnd = -1;

    public CopyAssignment Assignment => assignment;

    /// <summary>The end of the copy, or the source's start if that is greater.</summary>
    public long FetchOffset { get; private set; }

    /// <summary>The source's leader epoch of the last batch in the copy; -1 if unknown.</summary>
    public int LastEpoch { get; private set; }

    public CopyStep Next()
    {
        _replica = broker.Find(assignment.Id);
        if (_replica is null || broker.Now < _pausedUntil || faults.IsTruncated(assignment.Id.Topic))
        {
            return CopyStep.Pause;
        }

        // One response is replicated while the next is fetched.
        if (_replica.HighWatermark < (_replica.End == _end ? _previousEnd : _replica.End))
        {
            faults.Fail(assignment.Id, "its replicas in this cluster do not commit the records");
            return CopyStep.Replicate;
        }

        return _replica.End == _end || TryResume(_replica) ? _step : CopyStep.Pause;
    }

    public void Fail(string reason)
    {
        faults.Fail(assignment.Id, reason);
        _pausedUntil = broker.Now + RetryPause;
    }

    public void Take(EpochEndPartition response)
    {
        if (response.ErrorCode != 0 || response.EndOffset < 0 || assignment.SourceEpoch < LastEpoch)
        {
            Fail(response.ErrorCode != 0 ? SourceClient.Describe(response.ErrorCode)
                : $"the source's leader does not know leader epoch {LastEpoch}, in which the copy ends");
        }
        else if (response.EndOffset < _end || (response.LeaderEpoch < LastEpoch && !assignment.IsCompacted))
        {
            // Without compaction, a leader that lacks the epoch has other records in its place.
            faults.Truncate(assignment.Id, Math.Min(response.EndOffset, _end - 1), _end);
        }
        else
        {
            _step = CopyStep.Fetch;
        }
    }

    public void Take(ListedPartition response)
    {
        if (response.ErrorCode != 0 || response.Offset < 0)
        {
            Fail(SourceClient.Describe(response.ErrorCode != 0 ? response.ErrorCode : KafkaError.OffsetNotAvailable));
        }
        else if (_step == CopyStep.FindStart)
        {
            (FetchOffset, _step) = response.Offset > FetchOffset ? (response.Offset, CopyStep.Fetch) : (_end, CopyStep.FindEnd);
        }
        else if (response.Offset < _end)
        {
            faults.Truncate(assignment.Id, response.Offset, _end);
        }
        else
        {
            _end = -1;
            Fail(SourceClient.Describe(KafkaError.OffsetOutOfRange));
        }
    }

    /// <param name="buffer">Scratch space.</param>
    public void Take(FetchedPartition response, ArrayBufferWriter<byte> buffer)
    {
        if (response.ErrorCode == KafkaError.OffsetOutOfRange)
        {
            _step = CopyStep.FindStart;
        }
        else if ((response.ErrorCode != 0 ? SourceClient.Describe(response.ErrorCode) : Append(_replica!, response, buffer)) is { } failure)
        {
            Fail(failure);
        }
        else
        {
            _replica!.FollowSourceStart(response.LogStartOffset, assignment.Epoch);
            faults.Succeed(assignment.Id);
        }
    }

    private bool TryResume(Replica replica)
    {
        (long end, LastEpoch) = (replica.End, -1);
        if (end > replica.Start)
        {
            Records last = replica.ReadCommitted(end - 1, RecordBatch.HeaderBytes, assignment.Epoch, isFirst: true);
            if (last.Buffer is null)
            {
                Fail("the last batch of the copy cannot be read");
                return false;
            }

            RecordBatch.TryRead(last.Buffer.AsSpan(0, last.Length), out RecordBatch batch);
            LastEpoch = MirroredBatches.SourceEpochOf(batch);
            bool isFromClient = MirroredBatches.IsFromClient(batch, sourceHasEpochs: assignment.SourceEpoch >= 0);
            ArrayPool<byte>.Shared.Return(last.Buffer);
            if (isFromClient)
            {
                // Following the source would mix its records with these, and delete these when the source's start passes them.
                Fail("clients have written to the copy, so the cluster was restored from a backup from before the promotion; "
                    + "run swarmctl streams mirror promote --force again");
                return false;
            }
        }

        (_end, _previousEnd, FetchOffset, _step) = (end, end, end, LastEpoch < 0 ? CopyStep.Fetch : CopyStep.Validate);
        return true;
    }

    // Returns why the response was not appended.
    private string? Append(Replica replica, FetchedPartition response, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        (long End, int Epoch)? last;
        try
        {
            last = MirroredBatches.Convert(response, _end, buffer);
        }
        catch (KafkaFormatException e)
        {
            return $"the source's records from offset {FetchOffset} cannot be copied: {e.Message}";
        }

        // A log can start within a batch, so the copy advances without one only if the source is empty.
        (long end, int epoch) = last ?? (response.HighWatermark == FetchOffset ? FetchOffset : _end, -1);
        if (end == _end)
        {
            return null;
        }

        var result = new Refusal();
        replica.AppendMirrored(MemoryMarshal.AsMemory(buffer.WrittenMemory), end, assignment.Epoch, broker.Now + CommitTimeout, result);
        if (result.Error != 0)
        {
            return $"this cluster cannot store the records: {result.Message ?? SourceClient.Describe(result.Error)}";
        }

        if (FetchOffset > _end && _end > 0)
        {
            faults.Miss(assignment.Id, _end, FetchOffset);
        }

        (_previousEnd, _end, FetchOffset, LastEpoch) = (_end, end, end, epoch);
        return null;
    }

    // Only an immediate error matters: the high watermark shows what is committed, and the next leader resumes from its own log.
    private sealed class Refusal : Acknowledgement
    {
        protected override void OnComplete()
        {
        }
    }
}

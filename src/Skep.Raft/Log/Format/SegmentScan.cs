using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>A corrupt record in data that was durable.</summary>
internal sealed record SegmentCorruption(long OffsetBytes, string Reason);

/// <summary>What a segment holds, and whether it may be trusted.</summary>
/// <param name="Frames">The valid frames from the start on; their tags have not been verified.</param>
/// <param name="DurableEndBytes">Everything before this was durable for certain; the last batch follows, if there is one.</param>
/// <param name="IsTorn">Whether there are bytes after the last valid frame.</param>
/// <param name="Corruption">Set when the segment must be refused.</param>
internal sealed record SegmentScan(
    IReadOnlyList<FrameHeader> Frames, long DurableEndBytes, bool IsTorn, SegmentCorruption? Corruption)
{
    /// <summary>
    /// Reads a segment and decides, at the first bad record, between a torn tail and corruption. Writers sync batch by batch, and each
    /// frame contains the start of its batch. If a later frame's batch also starts after the bad record, it was written after that record
    /// was durable: this is corruption. Otherwise the bad record belongs to the last batch, whose sectors may have reached the disk in any
    /// order or not at all: the tail is torn, and is truncated here.
    /// </summary>
    /// <param name="file">The file; reads it.</param>
    /// <param name="knownEnd">The end as the next segment's header states it; null for the last segment.</param>
    public static SegmentScan Read(IDiskFile file, FileHeader header, long? knownEnd)
    {
        long length = file.LengthBytes;
        if (knownEnd is { } end && (end > length || end < header.InitialEndBytes))
        {
            return new SegmentScan(
                [], 0, false, new SegmentCorruption(length, $"the file has {length} bytes, but the next segment expects {end}"));
        }

        var window = new SegmentWindow(file, knownEnd ?? length);
        var frames = new List<FrameHeader>();
        long durable = header.InitialEndBytes;
        long offset = LogFormat.HeaderSizeBytes;
        string? wrong = null;
        while (offset < window.EndBytes)
        {
            wrong = FrameHeader.Read(window.Frame(offset), offset, out FrameHeader frame);
            if (wrong is null && frame.Counter != (ulong)frames.Count)
            {
                wrong = $"the record is number {frame.Counter}, expected {frames.Count}";
            }

            if (wrong is not null)
            {
                break;
            }

            frames.Add(frame);
            durable = Math.Max(durable, frame.BatchStartBytes);
            offset += frame.PaddedLengthBytes;
        }

        bool isTorn = knownEnd is null && window.NextNonZero(offset) < window.EndBytes;
        bool isCorrupt = knownEnd is null ? offset < durable || (isTorn && LaterBatch(window, offset)) : wrong is not null;
        SegmentCorruption? corruption = isCorrupt ? new SegmentCorruption(offset, wrong ?? "the file ends here") : null;
        return new SegmentScan(frames, knownEnd is null ? durable : offset, isTorn, corruption);
    }

    /// <summary>Whether a valid record follows whose batch starts after the bad record.</summary>
    private static bool LaterBatch(SegmentWindow window, long bad)
    {
        for (long offset = window.NextNonZero(bad + LogFormat.AlignmentBytes); offset < window.EndBytes; offset =
            window.NextNonZero(offset))
        {
            offset = offset / LogFormat.AlignmentBytes * LogFormat.AlignmentBytes;
            if (FrameHeader.Read(window.Frame(offset), offset, out FrameHeader frame) is not null)
            {
                offset += LogFormat.AlignmentBytes;
                continue;
            }

            if (frame.BatchStartBytes > bad)
            {
                return true;
            }

            offset += frame.PaddedLengthBytes;
        }

        return false;
    }
}

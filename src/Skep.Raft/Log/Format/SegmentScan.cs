using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>A bad record where all was durable once.</summary>
internal sealed record SegmentDamage(long OffsetBytes, string Reason);

/// <summary>What a segment holds, and whether it may be trusted.</summary>
/// <param name="Frames">The sound frames from the start on; their tags have not been verified.</param>
/// <param name="DurableEndBytes">Everything before this was durable for certain; behind it lies the last batch, if there is one.</param>
/// <param name="IsTorn">Whether something lies behind the last sound frame.</param>
/// <param name="Damage">Set when the segment must be refused.</param>
internal sealed record SegmentScan(
    IReadOnlyList<FrameHeader> Frames, long DurableEndBytes, bool IsTorn, SegmentDamage? Damage)
{
    /// <summary>
    /// Reads a segment and decides, at the first bad record, between a torn tail and corruption. Writers sync
    /// batch by batch, and each frame names the start of its batch. A frame anywhere behind the bad one whose
    /// batch begins behind it as well was written after the bad one had been durable: corruption. Otherwise
    /// the bad one is of the last batch, whose sectors may have reached the disk in any order or not at all:
    /// a tear, cut here.
    /// </summary>
    /// <param name="file">The file; reads it.</param>
    /// <param name="knownEnd">The end as the next segment's header states it; null for the last segment.</param>
    public static SegmentScan Read(IDiskFile file, FileHeader header, long? knownEnd)
    {
        long length = file.LengthBytes;
        if (knownEnd is { } end && (end > length || end < header.InitialEndBytes))
        {
            return new SegmentScan(
                [], 0, false, new SegmentDamage(length, $"the file has {length} bytes, but the next segment expects {end}"));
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
        bool isDamage = knownEnd is null ? offset < durable || (isTorn && LaterBatch(window, offset)) : wrong is not null;
        SegmentDamage? damage = isDamage ? new SegmentDamage(offset, wrong ?? "the file ends here") : null;
        return new SegmentScan(frames, knownEnd is null ? durable : offset, isTorn, damage);
    }

    /// <summary>Is there, behind the bad record, a sound one whose batch begins behind it?</summary>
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

namespace Skep.Raft.Log;

/// <summary>Sizes and names of the format; docs/adr/0002-log-format.md describes the same bytes in words.</summary>
internal static class LogFormat
{
    /// <summary>What is written: since version 2 a frame can hold several commands.</summary>
    public const uint Version = 2;

    /// <summary>The oldest that is read.</summary>
    public const uint OldestVersion = 1;

    public const int HeaderSizeBytes = 4096;
    public const int FrameHeaderSizeBytes = 56;
    public const int TagSizeBytes = 16;
    public const int AlignmentBytes = 8;

    public const int DataKeySizeBytes = 32;
    public const int KeyIdSizeBytes = 16;
    public const int SaltSizeBytes = 32;

    /// <summary>A proposal is at most 1.5 MiB; the rest is headroom for wrapping it.</summary>
    public const int MaxPayloadSizeBytes = 4 * 1024 * 1024;

    public const int FrameOverheadBytes = FrameHeaderSizeBytes + TagSizeBytes;

    /// <summary>Space a record of this payload takes in a file, padding included.</summary>
    public static int PaddedFrameSize(int payloadSizeBytes) => Align(FrameOverheadBytes + payloadSizeBytes);

    /// <summary>The most that records take: a frame for each.</summary>
    public static long MaxPaddedFrameSizes(IReadOnlyList<LogRecord> records)
    {
        long size = 0;
        for (int i = 0; i < records.Count; i++)
        {
            size += PaddedFrameSize(records[i].Payload.Length);
        }

        return size;
    }

    public static int Align(int size) => (size + AlignmentBytes - 1) & ~(AlignmentBytes - 1);
}

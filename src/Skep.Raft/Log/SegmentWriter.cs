using System.Buffers;

namespace Skep.Raft.Log;

/// <summary>
/// The segment that is written to, with its end and the number of the next frame. No place in the file is written twice, so no nonce is
/// used twice.
/// </summary>
internal sealed class SegmentWriter(Segment segment, FrameCipher cipher, long sizeBytes) : IDisposable
{
    private ulong _counter;

    public Segment Segment => segment;

    public long EndBytes { get; private set; } = LogFormat.HeaderSizeBytes;

    public long SizeBytes => sizeBytes;

    /// <summary>Encrypts a batch for the current end, and moves the end after it even if the write fails later.</summary>
    /// <param name="output">Receives the bytes.</param>
    /// <param name="frames">Receives the frame of each record.</param>
    public void Frame(IReadOnlyList<LogRecord> records, ArrayBufferWriter<byte> output, List<FrameHeader> frames)
    {
        long start = EndBytes;
        for (int i = 0; i < records.Count;)
        {
            int count = CommandFrame.Gather(records, i, out int payload);
            int size = LogFormat.PaddedFrameSize(payload);
            Span<byte> span = output.GetSpan(size)[..size];
            FrameHeader frame;
            if (count == 1)
            {
                frame = new FrameHeader(EndBytes, start, _counter, records[i]);
                cipher.Write(span, EndBytes, start, _counter, records[i]);
            }
            else
            {
                frame = new FrameHeader(EndBytes, start, _counter, records[i], count, payload);
                CommandFrame.Write(records, i, count, span[LogFormat.FrameHeaderSizeBytes..]);
                cipher.Seal(span, frame);
            }

            output.Advance(size);
            for (int end = i + count; i < end; i++)
            {
                frames.Add(frame);
            }

            EndBytes += size;
            _counter++;
        }
    }

    /// <summary>Forgets the key for writing; the segment stays open for reading.</summary>
    public void Dispose() => cipher.Dispose();
}

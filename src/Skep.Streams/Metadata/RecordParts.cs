using System.Buffers;
using Google.Protobuf;

namespace Skep.Streams.Metadata;

/// <summary>Splits and joins the batches of a backup's request or response. One batch may be larger than a gRPC message.</summary>
internal sealed class RecordParts
{
    public const int MaxBytes = 128 * 1024 * 1024;

    private const int PartBytes = 512 * 1024;

    private ArrayBufferWriter<byte>? _joined;
    private long _id;

    /// <summary>The parts that go ahead, and the last one, which may be empty.</summary>
    public static (List<ByteString> Ahead, ByteString Last) Split(ReadOnlyMemory<byte> batches)
    {
        List<ByteString> ahead = [];
        for (; batches.Length > PartBytes; batches = batches[PartBytes..])
        {
            ahead.Add(UnsafeByteOperations.UnsafeWrap(batches[..PartBytes]));
        }

        return (ahead, UnsafeByteOperations.UnsafeWrap(batches));
    }

    /// <summary>Takes a part. Only one transfer is in progress, so that of another id ends the previous one.</summary>
    /// <exception cref="IOException">The parts exceed <see cref="MaxBytes"/>.</exception>
    public void Add(long id, ByteString part)
    {
        if (_joined is null || id != _id)
        {
            (_joined, _id) = (new(), id);
        }

        if (_joined.WrittenCount + part.Length > MaxBytes)
        {
            throw new IOException($"a transfer of records has more than {MaxBytes} bytes");
        }

        _joined.Write(part.Span);
    }

    public ByteString Join(long id, ByteString last)
    {
        if (_joined is not { } joined || id != _id)
        {
            return last;
        }

        _joined = null;
        joined.Write(last.Span);
        return UnsafeByteOperations.UnsafeWrap(joined.WrittenMemory);
    }
}

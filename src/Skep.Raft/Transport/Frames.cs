using System.Buffers.Binary;

namespace Skep.Raft.Transport;

/// <summary>The frames of a stream: a length, the group, and the payload.</summary>
internal static class Frames
{
    public const int HeadSizeBytes = 4 + 8;

    /// <summary>An entry of the maximum size is sent alone, with at most this much overhead.</summary>
    public const int MaxSizeBytes = Log.LogFormat.MaxPayloadSizeBytes + (1024 * 1024);

    public static void WriteHead(Span<byte> head, ulong group, int payloadSizeBytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(head, payloadSizeBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(head[4..], group);
    }

    /// <exception cref="InvalidDataException">The length in a frame's header is invalid.</exception>
    public static int CheckedLength(ReadOnlySpan<byte> head)
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(head);
        return length is >= 0 and <= MaxSizeBytes
            ? length
            : throw new InvalidDataException($"a peer's frame claims {length} bytes; the limit is {MaxSizeBytes}");
    }

    /// <summary>Reads the next frame into memory of its own.</summary>
    /// <returns>null if the stream ends between two frames.</returns>
    /// <exception cref="InvalidDataException">The length is invalid.</exception>
    /// <exception cref="EndOfStreamException">The stream ends within a frame.</exception>
    public static async ValueTask<(ulong Group, byte[] Payload)?> ReadAsync(Stream stream, byte[] head, CancellationToken ct)
    {
        int read = await stream.ReadAtLeastAsync(head.AsMemory(0, HeadSizeBytes), HeadSizeBytes, throwOnEndOfStream: false, ct);
        if (read == 0)
        {
            return null;
        }

        if (read < HeadSizeBytes)
        {
            throw new EndOfStreamException("a peer's stream ends within a frame");
        }

        byte[] payload = GC.AllocateUninitializedArray<byte>(CheckedLength(head));
        await stream.ReadExactlyAsync(payload, ct);
        return (BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(4)), payload);
    }
}

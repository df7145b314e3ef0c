using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Skep.Jute;

namespace Skep.Coordination.Snapshots;

/// <summary>
/// Format 1: the bytes "SKEPZNOD" and the format number; length-prefixed chunks of complete records; the length 0; the SHA-256 of
/// everything before it. Numbers are big-endian, and records use Jute.
/// </summary>
internal static class SnapshotChunks
{
    public const int ChunkBytes = 256 * 1024;
    public const int MaxChunkBytes = 64 * 1024 * 1024;
    private static readonly byte[] Head = [.. "SKEPZNOD"u8, 0, 0, 0, 1];

    /// <summary>Writes chunks as <paramref name="fill"/> fills them, until it reports that nothing is left.</summary>
    public static void Write(Stream output, Func<ArrayBufferWriter<byte>, bool> fill)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Put(Head);
        var chunk = new ArrayBufferWriter<byte>(ChunkBytes * 2);
        Span<byte> length = stackalloc byte[4];
        bool more = true;
        while (more)
        {
            chunk.ResetWrittenCount();
            more = fill(chunk);
            BinaryPrimitives.WriteInt32BigEndian(length, chunk.WrittenCount);
            if (chunk.WrittenCount > 0)
            {
                Put(length);
                Put(chunk.WrittenSpan);
            }
        }
        length.Clear();
        Put(length);
        output.Write(hash.GetHashAndReset());

        void Put(ReadOnlySpan<byte> bytes)
        {
            hash.AppendData(bytes);
            output.Write(bytes);
        }
    }

    /// <summary>
    /// Reads the chunks, each valid until the next one is requested. Their content is verified only at the end, where the checksum is.
    /// </summary>
    /// <exception cref="SnapshotFormatException">The stream is not a snapshot, has another format, or is truncated or corrupt.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(Stream input) => ChunksAhead.Of(memory => Read(input, memory));

    private static IEnumerable<ReadOnlyMemory<byte>> Read(Stream input, Func<int, Memory<byte>> memory)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        if (!Take(Head.Length).Span.SequenceEqual(Head))
        {
            throw new SnapshotFormatException("not a format 1 snapshot: it does not start with SKEPZNOD and the number 1");
        }
        for (int length = Length(); length != 0; length = Length())
        {
            yield return Take(length);
        }
        byte[] expected = hash.GetHashAndReset();
        byte[] found = new byte[expected.Length];
        if (input.ReadAtLeast(found, found.Length, throwOnEndOfStream: false) < found.Length || !found.AsSpan().SequenceEqual(expected))
        {
            throw new SnapshotFormatException("the snapshot's checksum does not match: it is corrupt or truncated");
        }

        int Length()
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(Take(4).Span);
            return length is >= 0 and <= MaxChunkBytes ? length
                : throw new SnapshotFormatException(
                    $"a snapshot chunk claims {length} bytes; the limit is {MaxChunkBytes}");
        }

        ReadOnlyMemory<byte> Take(int count)
        {
            Memory<byte> bytes = memory(count);
            if (input.ReadAtLeast(bytes.Span, count, throwOnEndOfStream: false) < count)
            {
                throw new SnapshotFormatException("the snapshot ends before its end marker: it is truncated");
            }
            hash.AppendData(bytes.Span);
            return bytes;
        }
    }
}

using System.Buffers;
using System.IO.Compression;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Api;

/// <summary>Compressed entries of the endpoint table, which the leader encodes once for all receivers.</summary>
public static class EndpointBlocks
{
    private const int MaxBytes = 256 * 1024;
    private const int Quality = 2, WindowBits = 16;

    /// <summary>Null if the entries are too large for a block, or do not shrink.</summary>
    public static ByteString? TryEncode(IEnumerable<EndpointEntry> entries)
    {
        var content = new EndpointUpdate { Put = { entries } };
        int size = content.CalculateSize();
        if (size > MaxBytes)
        {
            return null;
        }
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(2 * size);
        Span<byte> plain = buffer.Memory.Span[..size], compressed = buffer.Memory.Span.Slice(size, size);
        content.WriteTo(plain);
        bool fits = BrotliEncoder.TryCompress(plain, compressed, out int length, Quality, WindowBits);
        return fits ? ByteString.CopyFrom(compressed[..length]) : null;
    }

    /// <summary>All entries that a message puts, including those in its blocks.</summary>
    /// <exception cref="InvalidDataException">A block is corrupt.</exception>
    public static IEnumerable<EndpointEntry> EntriesOf(EndpointUpdate message) => message.Put.Concat(message.Blocks.SelectMany(Decode));

    private static IEnumerable<EndpointEntry> Decode(ByteString block)
    {
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(MaxBytes);
        if (!BrotliDecoder.TryDecompress(block.Span, buffer.Memory.Span, out int length))
        {
            throw new InvalidDataException($"a block of the endpoint table is corrupt, or exceeds {MaxBytes} bytes");
        }
        return EndpointUpdate.Parser.ParseFrom(buffer.Memory.Span[..length]).Put;
    }
}

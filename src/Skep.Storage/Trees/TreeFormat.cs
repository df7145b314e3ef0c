using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Storage.Trees;

/// <summary>The framing of <see cref="FileTreeRecord"/>.</summary>
internal static class TreeFormat
{
    public const byte Version = 1;
    public const int MaxExtentBytes = 1024 * 1024;

    private const int MaxRecordBytes = 4 * 1024 * 1024;

    public static FileTreeRecord End { get; } = new() { End = true };

    public static void Write(Stream output, FileTreeRecord record)
    {
        int size = record.CalculateSize();
        if (size > MaxRecordBytes)
        {
            throw new IOException($"a file has more than {MaxRecordBytes >> 20} MiB of extended attributes");
        }
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(sizeof(int) + size);
        Span<byte> framed = rented.Memory.Span[..(sizeof(int) + size)];
        BinaryPrimitives.WriteInt32LittleEndian(framed, size);
        record.WriteTo(framed[sizeof(int)..]);
        output.Write(framed);
    }

    public static FileTreeRecord Read(Stream input)
    {
        Span<byte> prefix = stackalloc byte[sizeof(int)];
        Fill(input, prefix);
        int size = BinaryPrimitives.ReadInt32LittleEndian(prefix);
        if (size is < 0 or > MaxRecordBytes)
        {
            throw Corrupt("a record is too long");
        }
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(size);
        Fill(input, rented.Memory.Span[..size]);
        return FileTreeRecord.Parser.ParseFrom(rented.Memory.Span[..size]);
    }

    public static void Fill(Stream input, Span<byte> buffer)
    {
        if (input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) < buffer.Length)
        {
            throw Corrupt("it is truncated");
        }
    }

    public static InvalidDataException Corrupt(string how) => new($"the volume's data is corrupt: {how}");
}

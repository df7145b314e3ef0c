using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>
/// The framing of a backup, which <c>streams_backups.proto</c> describes. A batch has the same bytes in each backup, so a repository
/// stores it once.
/// </summary>
internal static class RecordsFormat
{
    private const byte EntryKind = 1, BatchKind = 2;
    private const int HeaderBytes = 1 + sizeof(int);

    private static ReadOnlySpan<byte> Magic => "skep-records 1\n"u8;

    public static void WriteMagic(IBufferWriter<byte> output) => output.Write(Magic);

    public static void Write(IBufferWriter<byte> output, RecordsEntry entry) => Write(output, EntryKind, entry.ToByteArray());

    /// <summary>Returns the copy, which the caller may change until it writes again.</summary>
    public static Span<byte> WriteBatch(IBufferWriter<byte> output, ReadOnlySpan<byte> batch) => Write(output, BatchKind, batch);

    /// <exception cref="IOException">The input is something else.</exception>
    public static async Task ReadMagicAsync(Stream input, CancellationToken ct)
    {
        byte[] found = new byte[Magic.Length];
        await input.ReadAtLeastAsync(found, found.Length, throwOnEndOfStream: false, ct);
        if (!Magic.SequenceEqual(found))
        {
            throw new IOException("this is not a backup of topics, or a later version of Skep has made it");
        }
    }

    /// <summary>Returns the next entry; null if that is a batch, which is added to the others.</summary>
    /// <exception cref="IOException">The input is incomplete or invalid.</exception>
    public static async ValueTask<RecordsEntry?> ReadAsync(Stream input, ArrayBufferWriter<byte> batches, CancellationToken ct)
    {
        try
        {
            Memory<byte> header = batches.GetMemory(HeaderBytes)[..HeaderBytes];
            await input.ReadExactlyAsync(header, ct);
            (byte kind, int length) = (header.Span[0], BinaryPrimitives.ReadInt32BigEndian(header.Span[1..]));
            if (kind is not (EntryKind or BatchKind) || length is < 0 or > RecordParts.MaxBytes)
            {
                throw Invalid("an entry has an unknown kind or length");
            }

            Memory<byte> content = batches.GetMemory(length)[..length];
            await input.ReadExactlyAsync(content, ct);
            batches.Advance(kind == BatchKind ? length : 0);
            return kind == BatchKind ? null : RecordsEntry.Parser.ParseFrom(content.Span);
        }
        catch (EndOfStreamException)
        {
            throw Invalid("it ends too early");
        }
    }

    public static IOException Invalid(string reason) => new($"the backup is invalid: {reason}");

    private static Span<byte> Write(IBufferWriter<byte> output, byte kind, ReadOnlySpan<byte> content)
    {
        Span<byte> entry = output.GetSpan(HeaderBytes + content.Length)[..(HeaderBytes + content.Length)];
        entry[0] = kind;
        BinaryPrimitives.WriteInt32BigEndian(entry[1..], content.Length);
        content.CopyTo(entry[HeaderBytes..]);
        output.Advance(entry.Length);
        return entry[HeaderBytes..];
    }
}

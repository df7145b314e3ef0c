using System.Buffers.Binary;
using System.Text;

namespace Skep.Pipelines.Counting;

/// <summary>What one partition adds to a window.</summary>
/// <param name="Start">The window's start, in milliseconds since 1970.</param>
/// <param name="First">The offset of the first record.</param>
/// <param name="End">The offset after the last one.</param>
/// <param name="Tally">The outcomes of the records.</param>
/// <param name="Measure">What was counted, as it is saved.</param>
public sealed record WindowPart(int Partition, long Start, long First, long End, RecordTally Tally, ReadOnlyMemory<byte> Measure)
{
    private const byte Format = 1;

    /// <summary>The record's key: a repeated part has the same.</summary>
    public byte[] Key => Encoding.ASCII.GetBytes(FormattableString.Invariant($"{Partition}/{Start}"));

    /// <summary>Reads a part.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a part.</exception>
    public static WindowPart Read(ReadOnlySpan<byte> value)
    {
        var tally = new RecordTally();
        int head = 1 + sizeof(int) + ((3 + tally.Counts.Length) * sizeof(long));
        if (value.Length < head || value[0] != Format)
        {
            throw new InvalidDataException(
                "the pipeline's internal topic has a record that is not from its tasks: remove the pipeline, and create it again");
        }

        ReadOnlySpan<byte> at = value[(1 + sizeof(int))..];
        Span<long> places = stackalloc long[3];
        ReadNumbers(ref at, places);
        ReadNumbers(ref at, tally.Counts);
        return new WindowPart(BinaryPrimitives.ReadInt32LittleEndian(value[1..]), places[0], places[1], places[2], tally, at.ToArray());
    }

    /// <summary>The record's value.</summary>
    public byte[] ToBytes()
    {
        using var bytes = new MemoryStream();
        Span<byte> number = stackalloc byte[sizeof(long)];
        bytes.WriteByte(Format);
        BinaryPrimitives.WriteInt32LittleEndian(number, Partition);
        bytes.Write(number[..sizeof(int)]);
        foreach (long value in (ReadOnlySpan<long>)[Start, First, End, .. Tally.Counts])
        {
            BinaryPrimitives.WriteInt64LittleEndian(number, value);
            bytes.Write(number);
        }

        bytes.Write(Measure.Span);
        return bytes.ToArray();
    }

    private static void ReadNumbers(ref ReadOnlySpan<byte> from, scoped Span<long> numbers)
    {
        foreach (ref long number in numbers)
        {
            number = BinaryPrimitives.ReadInt64LittleEndian(from);
            from = from[sizeof(long)..];
        }
    }
}

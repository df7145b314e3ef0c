using System.Buffers.Binary;
using System.Text.Json;

namespace Skep.Pipelines.Measures;

/// <summary>Counts records, exactly.</summary>
public sealed class CountMeasure : Measure
{
    /// <summary>The number of records.</summary>
    public long Count { get; private set; }

    /// <summary>Reads what <see cref="ToBytes"/> has saved.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public static CountMeasure Read(ReadOnlySpan<byte> bytes) => bytes.Length == sizeof(long)
        ? new CountMeasure { Count = BinaryPrimitives.ReadInt64LittleEndian(bytes) }
        : throw new InvalidDataException($"a saved count has {sizeof(long)} bytes, not {bytes.Length}");

    public override void Add(ReadOnlySpan<byte> key) => Count++;

    public override void Merge(Measure other) => Count += ((CountMeasure)other).Count;

    public override byte[] ToBytes()
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Count);
        return bytes;
    }

    public override void WriteResult(Utf8JsonWriter writer) => writer.WriteNumber("count", Count);
}

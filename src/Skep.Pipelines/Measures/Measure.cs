using System.Text.Json;

namespace Skep.Pipelines.Measures;

/// <summary>What is counted of the records: a sketch, or their number.</summary>
public abstract class Measure
{
    /// <summary>The maximum key length.</summary>
    public virtual int MaxKeyBytes => int.MaxValue;

    /// <summary>Whether it can count a value. Statistics need a number.</summary>
    public virtual bool Accepts(ReadOnlySpan<byte> key) => true;

    /// <summary>Counts a record.</summary>
    public abstract void Add(ReadOnlySpan<byte> key);

    /// <summary>Adds what another one of the same choice has counted.</summary>
    public abstract void Merge(Measure other);

    /// <summary>Saves it, for <see cref="MeasureChoice.Read"/>.</summary>
    public abstract byte[] ToBytes();

    /// <summary>Writes the result with its bounds, as fields of the object that is open.</summary>
    public abstract void WriteResult(Utf8JsonWriter writer);
}

using System.Globalization;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Which measure a pipeline has: <c>distinct</c>, <c>top 10</c> or <c>count</c>.</summary>
public sealed class MeasureChoice
{
    private const int DefaultKeys = 10;
    private const string Distinct = "distinct", Top = "top", Count = "count";

    // The registers of a HyperLogLog, and their overhead.
    private const long DistinctBytes = 24 * 1024;

    private readonly string _kind;
    private readonly int _keys;

    private MeasureChoice(string kind, int keys = 0) => (_kind, _keys) = (kind, keys);

    /// <summary>The most memory that a window of one partition needs, in bytes.</summary>
    public long WindowBytes => _kind == Top ? TopMeasure.BytesFor(_keys) : DistinctBytes;

    /// <summary>Reads a choice.</summary>
    /// <exception cref="FormatException">It is invalid; the message says what was expected.</exception>
    public static MeasureChoice Parse(string text)
    {
        return text.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [Distinct] => new MeasureChoice(Distinct),
            [Count] => new MeasureChoice(Count),
            [Top] => new MeasureChoice(Top, DefaultKeys),
            [Top, var keys] when int.TryParse(keys, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
                && count is > 0 and <= TopMeasure.MaxKeys => new MeasureChoice(Top, count),
            [Top, var keys] => throw new FormatException($"\"top {keys}\": expected a number from 1 to {TopMeasure.MaxKeys} after top"),
            _ => throw new FormatException($"\"{text}\" is not a sketch: expected distinct, top 10 or count"),
        };
    }

    /// <summary>A measure that has counted nothing.</summary>
    public Measure Create() => _kind switch
    {
        Distinct => new DistinctMeasure(new HyperLogLog()),
        Top => new TopMeasure(_keys),
        _ => new CountMeasure(),
    };

    /// <summary>Reads what <see cref="Measure.ToBytes"/> has saved.</summary>
    /// <exception cref="InvalidDataException">It is of another measure, or corrupt.</exception>
    public Measure Read(ReadOnlySpan<byte> saved)
    {
        try
        {
            return _kind switch
            {
                Distinct => new DistinctMeasure(HyperLogLog.Parse(saved)),
                Top => new TopMeasure(HeavyHitters.Parse(saved), _keys),
                _ => CountMeasure.Read(saved),
            };
        }
        catch (SketchFormatException e)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    public override string ToString() => _kind == Top ? $"{Top} {_keys}" : _kind;
}

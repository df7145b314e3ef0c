using System.Globalization;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Which measure a pipeline has: <c>distinct</c>, <c>top 10</c>, <c>count</c>, or statistics such as <c>sum, p99</c>.</summary>
public sealed class MeasureChoice
{
    private const int DefaultKeys = 10, MaxStatistics = 16;
    private const string Distinct = "distinct", Top = "top", Count = "count", Numbers = "numbers";

    // The registers of a HyperLogLog, and their overhead.
    private const long DistinctBytes = 24 * 1024;

    // A group's key, its entries in two collections, and a few numbers.
    private const long GroupOverheadBytes = 1024;

    // A partition's window is saved as one record.
    private const long MaxGroupedBytes = 32 * 1024 * 1024;

    private readonly Statistic[] _statistics;
    private readonly string _kind;
    private readonly int _keys;

    private MeasureChoice(string kind, int keys = 0, params Statistic[] statistics) =>
        (_kind, _keys, _statistics) = (kind, keys, statistics);

    /// <summary>The most memory that a window of one partition needs, in bytes.</summary>
    public long WindowBytes => _kind == Top ? TopMeasure.BytesFor(_keys) : DistinctBytes;

    /// <summary>The most memory that one group of such a window needs, in bytes.</summary>
    public long GroupBytes => GroupOverheadBytes
        + (_kind is Top or Distinct ? WindowBytes : _statistics.Any(static s => s.Percent is not null) ? LogHistogram.MaxBytes : 0);

    /// <summary>The most groups whose parts and result each fit into a record.</summary>
    public int MaxGroups => (int)Math.Min(MaxGroupedBytes / GroupBytes, TopMeasure.MaxKeys / Math.Max(1, _keys));

    /// <summary>The most groups whose part fits into a record.</summary>
    public int MaxCountedGroups => (int)(MaxGroupedBytes / GroupBytes);

    /// <summary>Whether it needs a field with numbers.</summary>
    public bool IsNumeric => _kind == Numbers;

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
            _ => new MeasureChoice(Numbers, 0, StatisticsOf(text)),
        };
    }

    /// <summary>A measure that has counted nothing.</summary>
    public Measure Create() => _kind switch
    {
        Distinct => new DistinctMeasure(new HyperLogLog()),
        Top => new TopMeasure(_keys),
        Numbers => new NumberMeasure(_statistics),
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
                Numbers => NumberMeasure.Read(saved, _statistics),
                _ => CountMeasure.Read(saved),
            };
        }
        catch (SketchFormatException e)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    public override string ToString() =>
        IsNumeric ? string.Join(", ", _statistics.Select(static s => s.Name)) : _kind == Top ? $"{Top} {_keys}" : _kind;

    private static Statistic[] StatisticsOf(string text)
    {
        Statistic[] statistics = [.. text.ToLowerInvariant().Split([',', ' ', '\t', '\u00a0'], StringSplitOptions.RemoveEmptyEntries)
            .Select(word => Statistic.Parse(word) ?? throw new FormatException(
                $"\"{text}\" is not a sketch: expected distinct, top 10 or count, or a list of count, sum, min, max, average, median "
                + "and percentiles such as p99.9"))
            .Distinct()];
        return statistics.Length is > 0 and <= MaxStatistics
            ? statistics
            : throw new FormatException($"expected 1 to {MaxStatistics} statistics, such as sum, max, p99");
    }
}

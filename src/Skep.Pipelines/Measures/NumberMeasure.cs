using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;

namespace Skep.Pipelines.Measures;

/// <summary>Statistics of a numeric field. The arithmetic is decimal, so that sums of prices and of 64-bit integers are exact.</summary>
internal sealed class NumberMeasure(Statistic[] statistics) : Measure
{
    private LogHistogram? _histogram = statistics.Any(static s => s.Percent is not null) ? new() : null;
    private long _count;
    private decimal _min = decimal.MaxValue;
    private decimal _max = decimal.MinValue;

    // Null after an overflow.
    private decimal? _sum = 0;

    /// <summary>Reads what <see cref="ToBytes"/> has saved.</summary>
    /// <exception cref="InvalidDataException">It is something else.</exception>
    public static NumberMeasure Read(ReadOnlySpan<byte> saved, Statistic[] statistics) => SavedMeasure.Read(saved, reader =>
    {
        var measure = new NumberMeasure(statistics);
        measure.Add(reader.ReadInt64(), reader.ReadDecimal(), reader.ReadDecimal(), reader.ReadBoolean() ? reader.ReadDecimal() : null);
        measure._histogram = measure._histogram is null ? null : LogHistogram.Read(reader);
        return measure;
    });

    public override bool Accepts(ReadOnlySpan<byte> key) => NumberOf(key) is not null;

    public override void Add(ReadOnlySpan<byte> key)
    {
        decimal number = NumberOf(key) ?? throw new ArgumentException("the value is not a number", nameof(key));
        Add(1, number, number, number);
        _histogram?.Add((double)number);
    }

    public override void Merge(Measure other)
    {
        var numbers = (NumberMeasure)other;
        Add(numbers._count, numbers._min, numbers._max, numbers._sum);
        _histogram?.Merge(numbers._histogram!);
    }

    public override byte[] ToBytes() => SavedMeasure.Write(writer =>
    {
        writer.Write(_count);
        writer.Write(_min);
        writer.Write(_max);
        writer.Write(_sum.HasValue);
        if (_sum is { } sum)
        {
            writer.Write(sum);
        }

        _histogram?.Write(writer);
    });

    public override void WriteResult(Utf8JsonWriter writer)
    {
        foreach (Statistic statistic in statistics)
        {
            writer.WritePropertyName(statistic.Name);
            writer.WriteRawValue(ValueOf(statistic) ?? "null");
        }

        if (_histogram is not null)
        {
            writer.WriteNumber("relative_error", _histogram.RelativeError);
        }
    }

    private static decimal? NumberOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out decimal number, out int read) && read == text.Length ? number : null;

    private static string? Text(decimal? number) => number?.ToString("0.############################", CultureInfo.InvariantCulture);

    private string? ValueOf(Statistic statistic) => statistic.Name switch
    {
        Statistic.Count => Text(_count),
        Statistic.Sum => Text(_sum),
        _ when _count == 0 => null,
        Statistic.Min => Text(_min),
        Statistic.Max => Text(_max),
        Statistic.Average => ((double?)(_sum / _count))?.ToString("G15", CultureInfo.InvariantCulture),
        _ => Percentile(statistic.Percent!.Value).ToString(CultureInfo.InvariantCulture),
    };

    // By the nearest rank, without the digits that the estimate does not know.
    private double Percentile(decimal percent)
    {
        string estimate = _histogram!.At((long)Math.Ceiling(percent * _count / 100)).ToString("G5", CultureInfo.InvariantCulture);
        return Math.Min(Math.Max(double.Parse(estimate, CultureInfo.InvariantCulture), (double)_min), (double)_max);
    }

    private void Add(long count, decimal min, decimal max, decimal? sum)
    {
        (_count, _min, _max) = (_count + count, Math.Min(_min, min), Math.Max(_max, max));
        try
        {
            _sum += sum;
        }
        catch (OverflowException)
        {
            _sum = null;
        }
    }
}

using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Skep.Api;

namespace Skep.Manager.Metering;

/// <summary>
/// A ring buffer of per-step means. Each mean takes two bytes, on a logarithmic scale with an error of at most 0.05%. Times are Unix
/// seconds.
/// </summary>
/// <param name="metrics">How many of a sample's metrics it keeps.</param>
internal sealed class SampleRing(int stepSeconds, int spanSeconds, int metrics = UsageSample.CountOfNodes)
{
    private const ushort NotMeasured = 0;
    private const ushort Zero = 1;

    // The scale ranges from 2^-20, a millionth of a core, to above 2^61.
    private const int LowestExponent = -20;
    private const double CodesPerDoubling = 800;

    private readonly ushort[] _codes = new ushort[spanSeconds / stepSeconds * metrics];
    private long _newest;
    private PerMetric<float> _sums;
    private PerMetric<ushort> _counts;

    public int StepSeconds => stepSeconds;

    public int SpanSeconds => spanSeconds;

    private int Steps => _codes.Length / metrics;

    public void Add(long time, in UsageSample sample)
    {
        MoveTo(time / stepSeconds);
        Span<ushort> point = Point(_newest);
        for (int i = 0; i < metrics; i++)
        {
            if (!double.IsNaN(sample[i]))
            {
                _sums[i] += (float)sample[i];
                _counts[i]++;
                point[i] = Encode(_sums[i] / _counts[i]);
            }
        }
    }

    /// <summary>The means of the step that holds this time.</summary>
    public UsageSample At(long time)
    {
        long step = time / stepSeconds;
        if (step > _newest || step <= _newest - Steps)
        {
            return UsageSample.None;
        }
        Span<ushort> point = stackalloc ushort[UsageSample.Count];
        Point(step).CopyTo(point);
        return new(
            Decode(point[0]), Decode(point[1]), Decode(point[2]), Decode(point[3]), Decode(point[4]), Decode(point[5]), Decode(point[6]),
            Decode(point[7]));
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(_newest);
        writer.Write(MemoryMarshal.AsBytes<float>(_sums));
        writer.Write(MemoryMarshal.AsBytes<ushort>(_counts));
        writer.Write(MemoryMarshal.AsBytes(_codes.AsSpan()));
    }

    /// <summary>Reads what a ring of the same shape has written.</summary>
    public void Read(BinaryReader reader)
    {
        _newest = reader.ReadInt64();
        reader.ReadExactly(MemoryMarshal.AsBytes((Span<float>)_sums));
        reader.ReadExactly(MemoryMarshal.AsBytes((Span<ushort>)_counts));
        reader.ReadExactly(MemoryMarshal.AsBytes(_codes.AsSpan()));
    }

    private static ushort Encode(double mean) =>
        (ushort)Math.Clamp(Math.Round((Math.Log2(mean) - LowestExponent) * CodesPerDoubling), Zero, ushort.MaxValue);

    private static double Decode(ushort code) => code switch
    {
        NotMeasured => double.NaN,
        Zero => 0,
        _ => double.Exp2((code / CodesPerDoubling) + LowestExponent),
    };

    // Clears the steps that were skipped or, if the clock was set back, those in the future.
    private void MoveTo(long step)
    {
        if (step == _newest)
        {
            return;
        }
        long later = Math.Max(step, _newest);
        long distance = Math.Min(Math.Abs(step - _newest), Steps);
        for (long i = 0; i < distance; i++)
        {
            Point(later - i).Clear();
        }
        (_newest, _sums, _counts) = (step, default, default);
    }

    private Span<ushort> Point(long step) => _codes.AsSpan((int)((step + Steps) % Steps) * metrics, metrics);

    [InlineArray(UsageSample.Count)]
    private struct PerMetric<T>
    {
        private T _first;
    }
}

using System.Runtime.CompilerServices;
using Skep.Api;

namespace Skep.Manager.Metering;

/// <summary>
/// A ring buffer of per-step means. Each mean takes two bytes, on a logarithmic scale with an error of at most 0.05%. Times are Unix
/// seconds.
/// </summary>
internal sealed class SampleRing(int stepSeconds, int spanSeconds)
{
    private const ushort NotMeasured = 0;
    private const ushort Zero = 1;

    // The scale ranges from 2^-20, a millionth of a core, to above 2^61.
    private const int LowestExponent = -20;
    private const double CodesPerDoubling = 800;

    private readonly ushort[] _codes = new ushort[spanSeconds / stepSeconds * UsageSample.Count];
    private long _newest;
    private PerMetric<float> _sums;
    private PerMetric<ushort> _counts;

    public int StepSeconds => stepSeconds;

    private int Steps => _codes.Length / UsageSample.Count;

    public void Add(long time, in UsageSample metrics)
    {
        MoveTo(time / stepSeconds);
        Span<ushort> point = Point(_newest);
        for (int i = 0; i < UsageSample.Count; i++)
        {
            if (!double.IsNaN(metrics[i]))
            {
                _sums[i] += (float)metrics[i];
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
        Span<ushort> point = Point(step);
        return new(Decode(point[0]), Decode(point[1]), Decode(point[2]), Decode(point[3]), Decode(point[4]), Decode(point[5]));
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

    private Span<ushort> Point(long step) => _codes.AsSpan((int)((step + Steps) % Steps) * UsageSample.Count, UsageSample.Count);

    [InlineArray(UsageSample.Count)]
    private struct PerMetric<T>
    {
        private T _first;
    }
}

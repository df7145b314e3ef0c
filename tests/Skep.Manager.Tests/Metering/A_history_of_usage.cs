using CsCheck;
using Skep.Api;
using Skep.Manager.Metering;
using Skep.V1;
using Range = Skep.V1.UsageSeriesRequest.Types.Range;

namespace Skep.Manager.Tests.Metering;

public sealed class A_history_of_usage
{
    private const long Day = 86_400;
    private const long Start = 20_000 * Day;

    private readonly HistoryTable _table = new(maxDetailed: 1, maxObjects: 2);

    [Fact]
    public void Is_off_by_at_most_a_twentieth_of_a_percent() => Gen.Double[-5, 18].ForAll(static exponent =>
    {
        double metric = Math.Pow(10, exponent);
        var ring = new SampleRing(10, 60);
        ring.Add(Start, Cpu(metric));
        Assert.InRange(ring.At(Start).Cpu / metric, 0.9995, 1.0005);
    });

    [Fact]
    public void Keeps_an_hour_in_detail_and_a_day_as_means()
    {
        const long end = Start + (2 * Day) - 10;
        for (long time = Start; time <= end; time += 10)
        {
            _table.Add("a", time, Cpu(time % 20 == 0 ? 0 : 4));
        }

        UsageSeries hour = _table.Series(["a"], Range.Hour, end);
        Assert.Equal(Enumerable.Range(0, 360).Select(static i => i % 2 * 4.0), hour.CpuCores);
        Assert.Equal((end - 3590.0, (double)end), (hour.Times[0], hour.Times[^1]));
        Assert.Equal(Enumerable.Repeat(2.0, 144), _table.Series(["a"], Range.Day, end).CpuCores);
        Assert.Empty(hour.MemoryBytes);
    }

    [Fact]
    public void Shows_a_gap_and_not_the_metrics_of_an_hour_before()
    {
        _table.Add("a", Start + 10, Cpu(8));
        _table.Add("a", Start + 3600, Cpu(1));
        _table.Add("a", Start + 3620, Cpu(2));

        Assert.Equal([1, double.NaN, 2], _table.Series(["a"], Range.Hour, Start + 3620).CpuCores);
        Assert.Empty(_table.Series(["a"], Range.Hour, Start + Day).Times);
    }

    [Fact]
    public void Continues_when_the_clock_is_set_back()
    {
        _table.Add("a", Start, Cpu(1));
        _table.Add("a", Start + 600, Cpu(8));
        _table.Add("a", Start + 10, Cpu(2));

        Assert.Equal([1.0, 2], _table.Series(["a"], Range.Hour, Start + 10).CpuCores);
    }

    [Fact]
    public void Gives_further_objects_longer_steps_and_then_none_until_there_is_capacity()
    {
        string[] ids = ["a", "b", "c"];
        Array.ForEach(ids, id => _table.Add(id, Start, Cpu(1)));
        Assert.Equal([10u, 300u, 0u], ids.Select(id => _table.Series([id], Range.Hour, Start).StepSeconds));
        Assert.Equal([2.0], _table.Series(ids, Range.Hour, Start).CpuCores);

        _table.Sweep(Start + 10, keep: static id => id != "a");
        _table.Add("c", Start + 10, Cpu(1));
        Assert.Equal([0u, 300u, 10u], ids.Select(id => _table.Series([id], Range.Hour, Start + 10).StepSeconds));
    }

    private static UsageSample Cpu(double cores) => UsageSample.None with { Cpu = cores };
}

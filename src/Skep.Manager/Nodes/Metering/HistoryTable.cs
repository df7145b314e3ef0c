using Google.Protobuf.Collections;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>The last hour and the last day of objects of one kind, in bounded memory. Times are Unix seconds.</summary>
/// <param name="maxDetailed">How many objects get short steps. Further objects get long steps, which take a ninth of the memory.</param>
/// <param name="maxObjects">How many objects get a history at all.</param>
internal sealed class HistoryTable(int maxDetailed, int maxObjects)
{
    private const int Minute = 60;
    private const int Hour = 60 * Minute;
    private const int Day = 24 * Hour;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, History> _histories = new(StringComparer.Ordinal);
    private int _detailed;

    public void Add(string id, long now, in UsageSample metrics)
    {
        if (metrics == UsageSample.None)
        {
            return;
        }
        lock (_gate)
        {
            if (!_histories.TryGetValue(id, out History? history))
            {
                if (_histories.Count >= maxObjects)
                {
                    return;
                }
                _histories[id] = history = new History(_detailed < maxDetailed);
                _detailed += history.IsDetailed ? 1 : 0;
            }
            history.LastHour.Add(now, metrics);
            history.LastDay.Add(now, metrics);
            history.AddedAt = now;
        }
    }

    /// <summary>
    /// Visits the objects without a sample at this time, most recent first. Removes those without samples for a day, and those that the
    /// caller does not keep.
    /// </summary>
    public void Sweep(long now, Func<string, bool> keep)
    {
        List<KeyValuePair<string, History>> silent;
        lock (_gate)
        {
            silent = [.. _histories.Where(pair => pair.Value.AddedAt != now)];
        }
        foreach ((string id, History history) in silent.OrderByDescending(static pair => pair.Value.AddedAt))
        {
            if (now - history.AddedAt > Day || !keep(id))
            {
                lock (_gate)
                {
                    _detailed -= _histories.Remove(id) && history.IsDetailed ? 1 : 0;
                }
            }
        }
    }

    /// <summary>The sum over some objects, from the first step with a sample to the last.</summary>
    public UsageSeries Series(IEnumerable<string> ids, UsageSeriesRequest.Types.Range range, long now)
    {
        bool isDay = range == UsageSeriesRequest.Types.Range.Day;
        lock (_gate)
        {
            List<SampleRing> rings =
                [.. ids.Select(id => _histories.GetValueOrDefault(id)).OfType<History>().Select(h => isDay ? h.LastDay : h.LastHour)];
            if (rings.Count == 0)
            {
                return new UsageSeries();
            }
            int step = rings.Min(static ring => ring.StepSeconds);
            UsageSample[] points = [.. Enumerable.Repeat(UsageSample.None, (isDay ? Day : Hour) / step)];
            long start = ((now / step) - points.Length + 1) * step;
            foreach (SampleRing ring in rings)
            {
                for (int i = 0; i < points.Length; i++)
                {
                    points[i] = points[i].Plus(ring.At(start + (i * step)));
                }
            }
            return Columns(points, start, step);
        }
    }

    private static UsageSeries Columns(UsageSample[] points, long start, int step)
    {
        int first = Math.Max(0, points.AsSpan().IndexOfAnyExcept(UsageSample.None));
        UsageSample[] measured = points[first..(points.AsSpan().LastIndexOfAnyExcept(UsageSample.None) + 1)];
        var s = new UsageSeries { StepSeconds = (uint)step, Times = { measured.Select((_, i) => (double)(start + ((first + i) * step))) } };
        RepeatedField<double>[] columns =
            [s.CpuCores, s.MemoryBytes, s.DiskReadRate, s.DiskWriteRate, s.NetworkReceiveRate, s.NetworkTransmitRate];
        foreach ((int metric, RepeatedField<double> column) in columns.Index())
        {
            if (measured.Any(point => !double.IsNaN(point[metric])))
            {
                column.AddRange(measured.Select(point => point[metric]));
            }
        }
        return s;
    }

    private sealed class History(bool isDetailed)
    {
        public bool IsDetailed { get; } = isDetailed;

        public SampleRing LastHour { get; } = new(isDetailed ? UsageLimits.PeriodSeconds : 5 * Minute, Hour);

        public SampleRing LastDay { get; } = new(isDetailed ? 10 * Minute : Hour, Day);

        public long AddedAt { get; set; }
    }
}

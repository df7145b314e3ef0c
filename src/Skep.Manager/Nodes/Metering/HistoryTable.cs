using Google.Protobuf.Collections;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>The last hour, day and month of objects of one kind, in bounded memory. Times are Unix seconds.</summary>
/// <param name="maxDetailed">How many objects get short steps. Further objects get long steps, which take a ninth of the memory.</param>
/// <param name="maxObjects">How many objects get a history at all.</param>
/// <param name="metrics">How many of a sample's metrics it keeps.</param>
internal sealed class HistoryTable(int maxDetailed, int maxObjects, bool keepsMonth = false, int metrics = UsageSample.CountOfNodes)
{
    private const int Minute = 60;
    private const int Hour = 60 * Minute;
    private const int Day = 24 * Hour;
    private const int Month = 30 * Day;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, History> _histories = new(StringComparer.Ordinal);
    private int _detailed;

    public void Add(string id, long now, in UsageSample sample)
    {
        if (sample == UsageSample.None)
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
                _histories[id] = history = new History(_detailed < maxDetailed, keepsMonth, metrics);
                _detailed += history.IsDetailed ? 1 : 0;
            }
            foreach (SampleRing ring in history.Rings)
            {
                ring.Add(now, sample);
            }
            history.AddedAt = now;
        }
    }

    /// <summary>
    /// Visits the objects without a sample at this time, most recent first. Removes those whose samples have all expired, and those that
    /// the caller does not keep.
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
            if (now - history.AddedAt > (keepsMonth ? Month : Day) || !keep(id))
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
        lock (_gate)
        {
            List<SampleRing> rings =
                [.. ids.Select(id => _histories.GetValueOrDefault(id)?.Rings.ElementAtOrDefault((int)range)).OfType<SampleRing>()];
            if (rings.Count == 0)
            {
                return new UsageSeries();
            }
            int step = rings.Min(static ring => ring.StepSeconds);
            UsageSample[] points = [.. Enumerable.Repeat(UsageSample.None, rings[0].SpanSeconds / step)];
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

    public void Write(BinaryWriter writer)
    {
        List<KeyValuePair<string, History>> all;
        lock (_gate)
        {
            all = [.. _histories];
        }
        writer.Write(all.Count);
        using var copy = new MemoryStream();
        using var toCopy = new BinaryWriter(copy);
        foreach ((string id, History history) in all)
        {
            // The disk may be slow, so it is not written under the lock.
            copy.SetLength(0);
            lock (_gate)
            {
                toCopy.Write(id);
                toCopy.Write(history.IsDetailed);
                toCopy.Write(history.AddedAt);
                Array.ForEach(history.Rings, ring => ring.Write(toCopy));
            }
            writer.Write(copy.GetBuffer().AsSpan(0, (int)copy.Length));
        }
    }

    /// <summary>Adds what <see cref="Write"/> has written to an empty table.</summary>
    public void Read(BinaryReader reader)
    {
        lock (_gate)
        {
            for (int left = Math.Min(reader.ReadInt32(), maxObjects); left > 0; left--)
            {
                string id = reader.ReadString();
                var history = new History(reader.ReadBoolean(), keepsMonth, metrics) { AddedAt = reader.ReadInt64() };
                Array.ForEach(history.Rings, ring => ring.Read(reader));
                _detailed += _histories.TryAdd(id, history) && history.IsDetailed ? 1 : 0;
            }
        }
    }

    private static UsageSeries Columns(UsageSample[] points, long start, int step)
    {
        int first = Math.Max(0, points.AsSpan().IndexOfAnyExcept(UsageSample.None));
        UsageSample[] measured = points[first..(points.AsSpan().LastIndexOfAnyExcept(UsageSample.None) + 1)];
        var s = new UsageSeries { StepSeconds = (uint)step, Times = { measured.Select((_, i) => (double)(start + ((first + i) * step))) } };
        RepeatedField<double>[] columns =
        [
            s.CpuCores, s.MemoryBytes, s.DiskReadRate, s.DiskWriteRate, s.NetworkReceiveRate, s.NetworkTransmitRate, s.RequestRate,
            s.ErrorRate,
        ];
        foreach ((int metric, RepeatedField<double> column) in columns.Index())
        {
            if (measured.Any(point => !double.IsNaN(point[metric])))
            {
                column.AddRange(measured.Select(point => point[metric]));
            }
        }
        return s;
    }

    private sealed class History(bool isDetailed, bool keepsMonth, int metrics)
    {
        public bool IsDetailed { get; } = isDetailed;

        /// <summary>In the order of the ranges of a request.</summary>
        public SampleRing[] Rings { get; } =
        [
            new(isDetailed ? UsageLimits.PeriodSeconds : 5 * Minute, Hour, metrics),
            new(isDetailed ? 10 * Minute : Hour, Day, metrics),
            .. keepsMonth ? [new SampleRing(isDetailed ? 2 * Hour : 12 * Hour, Month, metrics)] : (SampleRing[])[],
        ];

        public long AddedAt { get; set; }
    }
}

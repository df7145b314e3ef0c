using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;
using Metric = Skep.V1.TrafficMetrics.Types.Metric;
using Series = Skep.V1.TrafficMetrics.Types.Series;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Skep.Node.Traffic.Serving;

/// <summary>Reads the instruments of a meter for the daemon: observable counters and gauges, and histograms with two tags.</summary>
internal sealed class MetricsCollector : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly List<Collected> _all = [];

    /// <param name="meter">Null if nobody wants its metrics, which then cost nothing.</param>
    public MetricsCollector(Meter? meter)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == meter)
            {
                var collected = new Collected(instrument);
                lock (_all)
                {
                    _all.Add(collected);
                }
                listener.EnableMeasurementEvents(instrument, collected);
            }
        };
        _listener.SetMeasurementEventCallback<int>(static (_, value, tags, state) => ((Collected)state!).Observe(value, tags));
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, state) => ((Collected)state!).Observe(value, tags));
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, state) => ((Collected)state!).Record(value, tags));
        _listener.Start();
    }

    /// <summary>The present values, and the histograms' measurements since the last call.</summary>
    public List<Metric> Collect()
    {
        lock (_all)
        {
            _listener.RecordObservableInstruments();
            return _all.ConvertAll(static collected => collected.Take());
        }
    }

    public void Dispose() => _listener.Dispose();

    private sealed class Collected(Instrument instrument)
    {
        private readonly double[] _bounds = [.. (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries ?? []];
        private readonly List<Series> _observed = [];
        private readonly Dictionary<BucketKey, (long Count, double Sum)> _buckets = [];

        public void Observe(long value, ReadOnlySpan<Tag> tags)
        {
            var series = new Series { Value = value };
            foreach ((string name, object? tag) in tags)
            {
                series.Tags[name] = $"{tag}";
            }
            _observed.Add(series);
        }

        // Called for each request, so it does not allocate.
        public void Record(double value, ReadOnlySpan<Tag> tags)
        {
            int index = Array.BinarySearch(_bounds, value);
            var key = new BucketKey((tags[0].Key, tags[0].Value), (tags[1].Key, tags[1].Value), index < 0 ? ~index : index);
            lock (_buckets)
            {
                ref (long Count, double Sum) bucket = ref CollectionsMarshal.GetValueRefOrAddDefault(_buckets, key, out _);
                bucket = (bucket.Count + 1, bucket.Sum + value);
            }
        }

        public Metric Take()
        {
            var metric = new Metric
            {
                Kind = instrument switch
                {
                    Histogram<double> => Metric.Types.Kind.Histogram,
                    ObservableCounter<long> or ObservableCounter<int> => Metric.Types.Kind.Counter,
                    _ => Metric.Types.Kind.Gauge,
                },
                Name = instrument.Name,
                Unit = instrument.Unit ?? "",
                Description = instrument.Description ?? "",
                Bounds = { _bounds },
                Series = { _observed },
            };
            _observed.Clear();
            lock (_buckets)
            {
                foreach ((BucketKey key, (long count, double sum)) in _buckets)
                {
                    metric.Series.Add(new Series
                    {
                        Tags = { [key.First.Name] = $"{key.First.Value}", [key.Second.Name] = $"{key.Second.Value}" },
                        Value = count,
                        Sum = sum,
                    });
                }
                _buckets.Clear();
            }
            return metric;
        }
    }

    private readonly record struct BucketKey((string Name, object? Value) First, (string Name, object? Value) Second, int Index);
}

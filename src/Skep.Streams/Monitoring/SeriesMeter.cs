using System.Diagnostics.Metrics;

namespace Skep.Streams.Monitoring;

/// <summary>A meter for time series that come and go with topics and groups.</summary>
/// <remarks>
/// OpenTelemetry never frees the slot of a time series while its meter lives. So when deleted topics and groups have used up the slots, a
/// new meter replaces the old one.
/// </remarks>
internal sealed class SeriesMeter : IDisposable
{
    // With more series, a new meter would soon be full again.
    private const int MaxSeriesForRenewal = StreamsMeters.MaxSeries * 4 / 5;

    // Lets the collection that found the meter full finish.
    private static readonly TimeSpan RenewalDelay = TimeSpan.FromSeconds(3);

    private readonly Action<Meter, SeriesMeter> _addInstruments;
    private readonly Lock _gate = new();
    private readonly HashSet<(string? Group, string Topic)> _slots = [];
    private readonly ITimer _renewal;
    private Meter? _meter;
    private bool _isRenewing;

    /// <param name="addInstruments">Adds instruments whose values pass through <see cref="Measure"/>.</param>
    public SeriesMeter(Action<Meter, SeriesMeter> addInstruments, TimeProvider time)
    {
        _addInstruments = addInstruments;
        _renewal = time.CreateTimer(_ => Renew(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _meter = new Meter(StreamsMeters.Name);
        addInstruments(_meter, this);
    }

    /// <summary>The measurements of those values that have a slot.</summary>
    public List<Measurement<long>> Measure(IEnumerable<(string? Group, string Topic, long Value)> values)
    {
        List<(string? Group, string Topic, long Value)> all = [.. values];
        lock (_slots)
        {
            List<Measurement<long>> found =
            [
                .. all.Where(v => TakeSlot((v.Group, v.Topic))).Select(static v => v.Group is null
                    ? new Measurement<long>(v.Value, Label("topic", v.Topic))
                    : new Measurement<long>(v.Value, Label("group", v.Group), Label("topic", v.Topic))),
            ];
            if (found.Count < all.Count && all.Count <= MaxSeriesForRenewal && !_isRenewing)
            {
                _isRenewing = _renewal.Change(RenewalDelay, Timeout.InfiniteTimeSpan);
            }

            return found;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _meter?.Dispose();
            _meter = null;
        }

        _renewal.Dispose();
    }

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);

    private bool TakeSlot((string?, string) series) =>
        _slots.Contains(series) || (_slots.Count < StreamsMeters.MaxSeries && _slots.Add(series));

    private void Renew()
    {
        lock (_gate)
        {
            if (_meter is null)
            {
                return;
            }

            _meter.Dispose();
            lock (_slots)
            {
                _slots.Clear();
                _isRenewing = false;
            }

            _meter = new Meter(StreamsMeters.Name);
            _addInstruments(_meter, this);
        }
    }
}

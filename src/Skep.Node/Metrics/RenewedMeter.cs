using System.Diagnostics.Metrics;

namespace Skep.Node.Metrics;

/// <summary>A meter for time series that come and go, such as those of services.</summary>
/// <remarks>
/// OpenTelemetry never frees a time series' slot while its meter lives. When obsolete series have used up the slots, a new meter replaces
/// the old one.
/// </remarks>
internal sealed class RenewedMeter : IDisposable
{
    /// <summary>The number of time series per metric.</summary>
    public const int MaxSeries = 10_000;

    // With more rows, a new meter would soon be full again.
    private const int MaxRowsForRenewal = 8_000;

    // Lets the collection that filled the meter finish.
    private static readonly TimeSpan RenewalDelay = TimeSpan.FromSeconds(3);

    private readonly Action<RenewedMeter, Meter> _addInstruments;
    private readonly Lock _gate = new();
    private readonly ITimer _renewal;
    private Meter? _meter;
    private int _isRenewing;

    /// <param name="addInstruments">Fills each new meter. The instruments take their rows through <see cref="Limit"/>.</param>
    public RenewedMeter(Action<RenewedMeter, Meter> addInstruments, TimeProvider time)
    {
        _addInstruments = addInstruments;
        _renewal = time.CreateTimer(_ => Renew(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _meter = NewMeter();
    }

    /// <summary>Wraps a source of rows so that it returns only those whose time series fit into the current meter.</summary>
    public Func<List<TRow>> Limit<TRow, TKey>(Func<IReadOnlyList<TRow>> source, Func<TRow, TKey> seriesOf)
    {
        HashSet<TKey> placed = [];
        return () =>
        {
            IReadOnlyList<TRow> rows = source();
            List<TRow> found;
            lock (placed)
            {
                found = [.. rows.Where(r => placed.Contains(seriesOf(r)) || (placed.Count < MaxSeries && placed.Add(seriesOf(r))))];
            }
            if (found.Count < rows.Count && rows.Count <= MaxRowsForRenewal && Interlocked.Exchange(ref _isRenewing, 1) == 0)
            {
                _renewal.Change(RenewalDelay, Timeout.InfiniteTimeSpan);
            }
            return found;
        };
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

    private void Renew()
    {
        lock (_gate)
        {
            _meter?.Dispose();
            _meter = _meter is null ? null : NewMeter();
            _isRenewing = 0;
        }
    }

    private Meter NewMeter()
    {
        var meter = new Meter(NodeMetrics.MeterName);
        _addInstruments(this, meter);
        return meter;
    }
}

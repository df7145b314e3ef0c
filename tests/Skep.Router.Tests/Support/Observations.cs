using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Skep.Router.Tests.Support;

/// <summary>A fake clock that tells when the router has started to wait.</summary>
internal sealed class TestClock : FakeTimeProvider
{
    private readonly ConcurrentQueue<TimeSpan> _timers = [];

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ITimer timer = base.CreateTimer(callback, state, dueTime, period);
        _timers.Enqueue(dueTime);
        return timer;
    }

    public Task UntilTimersAsync(TimeSpan dueTime, int count = 1) => Poll.UntilAsync(() => _timers.Count(due => due == dueTime) >= count);
}

/// <summary>A router's log and metrics.</summary>
internal sealed class Observations : IDisposable
{
    public KeptLog Log { get; } = new(LogLevel.Information);

    public Meter Meter { get; } = new("test");

    public IReadOnlyCollection<string> Lines => Log.FullLines;

    /// <summary>The series of an observable instrument, by their tags' values.</summary>
    public Dictionary<string, long> Series(string name)
    {
        Dictionary<string, long> series = [];
        using MeterListener listener = Listen(name, (value, tags) => series[tags] = (long)value);
        listener.RecordObservableInstruments();
        return series;
    }

    public long Value(string name, string tags = "") => Series(name).GetValueOrDefault(tags);

    public long Refusals(string reason) => Value("refusals", reason);

    public MeterListener Listen(string name, Action<double, string> measured)
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == Meter && instrument.Name == $"skep.router.{name}")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => measured(value, Join(tags)));
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => measured(value, Join(tags)));
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) => measured(value, Join(tags)));
        listener.Start();
        return listener;

        static string Join(ReadOnlySpan<KeyValuePair<string, object?>> tags) => string.Join(' ', tags.ToArray().Select(t => t.Value));
    }

    public void Dispose() => Meter.Dispose();
}

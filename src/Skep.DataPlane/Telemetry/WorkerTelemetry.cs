using Skep.Sketches;

namespace Skep.DataPlane.Telemetry;

/// <summary>
/// A worker's sketch of its traffic. Only the worker writes to it, without a lock. A reader offers an empty sketch, and gets the full one
/// in exchange the next time that the worker calls <see cref="Pass"/>.
/// </summary>
/// <param name="seed">The seed of the sketches.</param>
internal sealed class WorkerTelemetry(SketchSeed seed) : IDisposable
{
    private readonly Lock _reading = new();
    private readonly ManualResetEventSlim _exchanged = new();
    private TrafficSketch? _offered;
    private TrafficSketch? _taken;

    /// <summary>The sketch that the worker writes to.</summary>
    public TrafficSketch Current { get; private set; } = new(seed);

    /// <summary>Called by the worker: exchanges its sketch if a reader is waiting.</summary>
    public void Pass()
    {
        if (Volatile.Read(ref _offered) is null || Interlocked.Exchange(ref _offered, null) is not { } empty)
        {
            return;
        }
        (_taken, Current) = (Current, empty);
        _exchanged.Set();
    }

    /// <summary>Returns what was counted since the last time.</summary>
    /// <param name="timeout">
    /// How long to wait for the worker, which swaps its sketch at least ten times per second while it is running.
    /// </param>
    /// <returns>Null if the worker did not exchange its sketch in time.</returns>
    public TrafficSketch? Take(TimeSpan timeout)
    {
        lock (_reading)
        {
            _exchanged.Reset();
            Volatile.Write(ref _offered, new TrafficSketch(seed));
            if (!_exchanged.Wait(timeout) && Interlocked.Exchange(ref _offered, null) is not null)
            {
                return null;
            }
            // The worker has accepted the exchange, and is about to set the event.
            _exchanged.Wait();
            return _taken;
        }
    }

    public void Dispose() => _exchanged.Dispose();
}

namespace Skep.Streams.Brokers;

/// <summary>Reads all logs at a limited rate, so that corruption is found while other replicas still have the records.</summary>
/// <param name="replicas">Lists the broker's replicas.</param>
/// <param name="bytesPerSecond">The rate.</param>
/// <param name="seed">Decides the order of the logs, so that a broker that restarts often still reaches all of them.</param>
internal sealed class Scrubber(Func<IEnumerable<Replica>> replicas, long bytesPerSecond, Func<int> seed)
{
    /// <summary>How often <see cref="Step"/> is to be called.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(250);

    // What a read costs at least, for opening a file and seeking.
    private const int MinCostBytes = 64 * 1024;
    private const int MaxReadBytes = 1024 * 1024;
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxPause = TimeSpan.FromDays(1);

    private Queue<Replica>? _left;
    private (Replica Replica, long Offset, long Limit)? _current;
    private TimeSpan _passStart = TimeSpan.FromSeconds(10);
    private long _budget;

    /// <summary>Reads the share of one period.</summary>
    /// <param name="now">The time since the broker started.</param>
    public void Step(TimeSpan now)
    {
        if (now < _passStart)
        {
            return;
        }

        _left ??= Shuffled();
        _budget = Math.Min(_budget, 0) + (long)(bytesPerSecond * Period.TotalSeconds);
        while (_budget > 0)
        {
            if (_current is null && _left.TryDequeue(out Replica? next))
            {
                _current = (next, 0, next.End);
            }

            if (_current is not var (replica, offset, limit))
            {
                // Scrubbing takes a tenth of the time, until the logs are so large that it runs daily.
                _passStart = now + TimeSpan.FromTicks(Math.Clamp(9 * (now - _passStart).Ticks, MinPause.Ticks, MaxPause.Ticks));
                _left = null;
                return;
            }

            // A log that throws is left out of this pass.
            _current = null;
            (int bytes, long? following) = replica.Scrub(offset, limit, MaxReadBytes);
            _budget -= following is null ? 0 : Math.Max(bytes, MinCostBytes);
            _current = following is { } at ? (replica, at, limit) : null;
        }
    }

    private Queue<Replica> Shuffled()
    {
        Replica[] all = [.. replicas()];
        new Random(seed()).Shuffle(all);
        return new Queue<Replica>(all);
    }
}

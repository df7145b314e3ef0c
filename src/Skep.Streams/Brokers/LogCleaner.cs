using Skep.Kafka;
using Skep.Streams.Compaction;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Brokers;

/// <summary>Compacts a broker's replicas, one at a time and at a limited rate. One that fails is reported and retried.</summary>
/// <param name="bytesPerSecond">The limit for reads and writes together.</param>
/// <param name="maxKeys">The keys that one round maps.</param>
internal sealed class LogCleaner(LocalBroker broker, long bytesPerSecond, int maxKeys) : IDisposable
{
    /// <summary>How often <see cref="Step"/> is to be called.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan PassPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(15);

    private readonly Dictionary<Replica, TimeSpan> _retryAt = [];

    // Rounds share the map, and an idle broker gives it up.
    private readonly WeakReference<KeyMap?> _keys = new(null);
    private Queue<Replica> _left = [];
    private (Replica Replica, CompactionRound Round, IEnumerator<long> Steps)? _current;
    private TimeSpan _nextPass;
    private long _budget;

    /// <summary>The rounds that were completed since the broker started.</summary>
    public long Rounds { get; private set; }

    /// <summary>Does the work of one period.</summary>
    public void Step()
    {
        if (_current is null && _left.Count == 0 && broker.Now >= _nextPass)
        {
            BeginPass();
        }

        TimeSpan end = broker.Now + Period;
        _budget = Math.Min(_budget, 0) + (long)Math.Ceiling(bytesPerSecond * Period.TotalSeconds);
        while (_budget > 0 && broker.Now < end && !broker.HasFailed && (_current is not null || _left.Count > 0))
        {
            Replica replica = _current?.Replica ?? _left.Dequeue();
            try
            {
                Advance(replica);
            }
            catch (Exception e)
            {
                Fail(replica, e);
            }
        }
    }

    /// <summary>Abandons the running round.</summary>
    public void Dispose() => _current?.Steps.Dispose();

    private void BeginPass()
    {
        foreach (Replica gone in _retryAt.Keys.Where(r => !r.IsCompacted || broker.Find(r.Id) != r).ToArray())
        {
            Resolve(gone, "the replica is no longer compacted here");
        }

        _nextPass = broker.Now + PassPeriod;
        _left = new Queue<Replica>(broker.Replicas.Where(r => r.IsCompacted && _retryAt.GetValueOrDefault(r) <= broker.Now));
    }

    private void Advance(Replica replica)
    {
        if (_current is not var (_, round, steps))
        {
            CompactionRound? due = replica.BeginCompaction(isRetry: _retryAt.ContainsKey(replica));
            _current = due is null ? null : (replica, due, due.Run(MapFor(due)).GetEnumerator());
            if (_current is null && replica.Start == replica.End)
            {
                Resolve(replica, "its records were deleted");
            }
        }
        else if (steps.MoveNext())
        {
            _budget -= steps.Current;
        }
        else
        {
            _current = null;
            if (round.IsComplete)
            {
                Rounds++;
                Resolve(replica, "it was compacted");
            }
        }
    }

    private KeyMap MapFor(CompactionRound round)
    {
        int count = (int)Math.Min(round.DirtyOffsets, maxKeys);
        if (!_keys.TryGetTarget(out KeyMap? keys) || keys.Capacity < count)
        {
            // Few sizes, so that outgrown maps add little until they are collected.
            keys = new KeyMap(count > maxKeys / 16 ? maxKeys : 2 * count);
            _keys.SetTarget(keys);
        }

        keys.Reset(count);
        return keys;
    }

    // The round has deleted its unfinished file while the exception passed.
    private void Fail(Replica replica, Exception error)
    {
        string where = _current is { } current ? $" (at offset {current.Round.Offset})" : "";
        (_current, _retryAt[replica]) = (null, broker.Now + RetryPause);
        broker.Faults.Raise(new FaultKey(Kind.CompactionFailed, replica.Id), error.Message + where);
        if (error is not (IOException or InvalidDataException or KafkaFormatException))
        {
            broker.NoteError("compaction", error);
        }
    }

    private void Resolve(Replica replica, string how)
    {
        if (_retryAt.Remove(replica))
        {
            broker.Faults.Resolve(new FaultKey(Kind.CompactionFailed, replica.Id), how);
        }
    }
}

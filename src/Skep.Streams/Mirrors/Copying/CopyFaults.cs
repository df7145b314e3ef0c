using Skep.Streams.Brokers;
using Skep.Streams.Storage;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>Turns the failures of a mirror's partitions into faults of the broker. Thread-safe.</summary>
internal sealed class CopyFaults(LocalBroker broker)
{
    // An unreachable source must not displace the broker's other faults.
    private const int MaxStalledTopics = 20;

    // A leader change in the source takes less.
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, (TimeSpan Since, string Reason)> _failing = [];
    private readonly Dictionary<Guid, FaultKey> _truncated = [];
    private HashSet<PartitionId> _stalled = [];

    public void Fail(PartitionId id, string reason)
    {
        lock (_gate)
        {
            _failing[id] = (_failing.TryGetValue(id, out (TimeSpan Since, string) known) ? known.Since : broker.Now, reason);
        }
    }

    public void Succeed(PartitionId id)
    {
        lock (_gate)
        {
            _failing.Remove(id);
        }
    }

    public void Miss(PartitionId id, long from, long to)
    {
        var key = new FaultKey(Kind.MirrorMissedRecords, id, from, to);
        broker.Faults.Raise(key, $"its log starts at offset {to}");
        broker.Faults.Resolve(key, "the copy continues there");
    }

    /// <summary>Stops a topic here, until the managers have stopped it everywhere.</summary>
    public void Truncate(PartitionId id, long from, long to)
    {
        lock (_gate)
        {
            if (_truncated.TryAdd(id.Topic, new FaultKey(Kind.MirrorSourceTruncated, id, from, to)))
            {
                broker.Faults.Raise(_truncated[id.Topic], "it has lost committed records, as after an unclean election");
            }
        }
    }

    public bool IsTruncated(Guid topic)
    {
        lock (_gate)
        {
            return _truncated.ContainsKey(topic);
        }
    }

    /// <summary>Raises and resolves faults.</summary>
    /// <param name="led">The partitions that this broker should be copying.</param>
    public void Publish(IReadOnlyCollection<PartitionId> led)
    {
        lock (_gate)
        {
            Array.ForEach([.. _failing.Keys.Except(led)], id => _failing.Remove(id));
            foreach (Guid topic in _truncated.Keys.Except(led.Select(static id => id.Topic)).ToArray())
            {
                _truncated.Remove(topic, out FaultKey fault);
                broker.Faults.Resolve(fault, how: null);
            }

            HashSet<PartitionId> stalled = [.. _failing.Where(f => broker.Now - f.Value.Since >= StallTime)
                .Select(static f => f.Key).DistinctBy(static id => id.Topic).Take(MaxStalledTopics)];
            foreach (PartitionId id in stalled)
            {
                broker.Faults.Raise(new FaultKey(Kind.MirrorStalled, id), _failing[id].Reason);
            }

            foreach (PartitionId id in _stalled.Except(stalled))
            {
                bool continues = led.Contains(id) && !_failing.ContainsKey(id);
                broker.Faults.Resolve(new FaultKey(Kind.MirrorStalled, id), continues ? "copying continues" : null);
            }

            _stalled = stalled;
        }
    }
}

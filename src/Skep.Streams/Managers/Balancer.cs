using System.Collections.Immutable;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// Decides which partitions move next: first those with a replica on a drained, removed or lost broker, then those that even out replicas
/// and leaders. Each step improves the balance, so a balanced cluster gets no moves. It is pure.
/// </summary>
internal sealed partial class Balancer
{
    /// <summary>The maximum number of partitions that move to or from one broker at a time.</summary>
    public const int MaxConcurrent = 4;

    private readonly StreamsMetadata _now;
    private readonly IReadOnlyDictionary<int, BrokerView> _views;
    private readonly Func<PartitionId, long> _sizeOf;
    private readonly Func<PartitionId, int, KeptRecords> _keptRecords;
    private readonly List<Place> _places = [];
    private readonly Dictionary<int, int> _replicaCounts;
    private readonly Dictionary<int, int> _busy;
    private readonly Dictionary<int, long> _coming;
    private readonly List<StreamsCommand> _commands = [];

    private Balancer(
        StreamsMetadata now, IReadOnlyDictionary<int, BrokerView> views, Func<PartitionId, long> sizeOf,
        Func<PartitionId, int, KeptRecords> keptRecords)
    {
        (_now, _views, _sizeOf, _keptRecords) = (now, views, sizeOf, keptRecords);
        _replicaCounts = now.Brokers.Keys.ToDictionary(static b => b, static _ => 0);
        _busy = new Dictionary<int, int>(_replicaCounts);
        _coming = now.Brokers.Keys.ToDictionary(static b => b, static _ => 0L);
        foreach (Topic topic in now.Names.Values.Select(id => now.Topics[id]))
        {
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                PartitionState state = topic.Partitions[i];
                var place = new Place(new PartitionId(topic.Id, i), state, state.IsMoving ? state.Target : state.Replicas);
                _places.Add(place);
                foreach (int broker in place.Goal.Where(_replicaCounts.ContainsKey))
                {
                    _replicaCounts[broker]++;
                }

                if (state.IsMoving)
                {
                    // A lost broker copies nothing, and a move may wait for it indefinitely.
                    Charge(place, state.Target.Where(t => !state.InSync.Contains(t) && StandingOf(t) != BrokerStanding.Lost));
                }
            }
        }
    }

    /// <summary>The next commands; none if the cluster is balanced or the needed moves are in progress.</summary>
    /// <param name="now">The cluster metadata.</param>
    /// <param name="views">The observed state of each broker.</param>
    /// <param name="sizeOf">The bytes of a partition, as far as they matter.</param>
    /// <param name="losesRecords">Whether a partition would lose records if its move in progress ended with these replicas.</param>
    /// <param name="keptRecords">Whether a broker has records that the partition's leader would not copy to its replacement.</param>
    public static IReadOnlyList<StreamsCommand> Next(
        StreamsMetadata now, IReadOnlyDictionary<int, BrokerView> views, Func<PartitionId, long> sizeOf,
        Func<PartitionId, ImmutableArray<int>, bool>? losesRecords = null, Func<PartitionId, int, KeptRecords>? keptRecords = null)
    {
        var balancer = new Balancer(now, views, sizeOf, keptRecords ?? (static (_, _) => KeptRecords.None));
        balancer.Redirect(losesRecords ?? (static (_, _) => false));
        balancer.Replace();
        balancer.SpreadOverRacks();
        balancer.SpreadReplicas();
        if (balancer._commands.Count == 0)
        {
            balancer.SpreadLeaders();
        }

        balancer.Elect();
        return balancer._commands;
    }

    // A move whose target has died or is full is redirected or canceled. Without a leader, that target may have the only complete log.
    private void Redirect(Func<PartitionId, ImmutableArray<int>, bool> losesRecords)
    {
        foreach (Place place in _places.Where(static p => p.State.IsMoving && p.State.Leader != PartitionState.NoLeader))
        {
            PartitionState state = place.State;
            ImmutableArray<int> goal = place.Goal;
            if (state.Before.Except(goal).Where(b => _keptRecords(place.Id, b) == KeptRecords.Present).ToArray() is [var holder, ..])
            {
                Move(place, [], holder, holder, $"broker {holder} has records that the leader lacks");
                continue;
            }

            foreach (int bad in goal.Where(t => !state.InSync.Contains(t) && HasFailed(t, isNew: !state.Before.Contains(t))))
            {
                if (Choose(place, goal, bad) is { } better)
                {
                    if (_busy[better] < MaxConcurrent && !losesRecords(place.Id, goal.Replace(bad, better)))
                    {
                        goal = goal.Replace(bad, better);
                        Move(place, goal, bad, better, WhyFailed(bad));
                    }
                }
                else if (!state.Before.Contains(bad) && !state.Target.SequenceEqual(state.Before) && !losesRecords(place.Id, state.Before))
                {
                    Move(place, [], bad, bad, WhyFailed(bad));
                }
            }
        }
    }

    private void Replace()
    {
        foreach (Place place in _places.Where(static p => !p.State.IsMoving && p.State.Leader != PartitionState.NoLeader))
        {
            ImmutableArray<int> goal = place.Goal;
            foreach (int old in place.Goal.Where(b => StandingOf(b) != BrokerStanding.Active && MayReplace(place, b)))
            {
                if (_busy.GetValueOrDefault(place.State.Leader) < MaxConcurrent && _busy.Values.Any(static b => b < MaxConcurrent)
                    && Choose(place, goal, old) is { } other && IsFree(place, other))
                {
                    goal = goal.Replace(old, other);
                    Move(place, goal, old, other, WhyFailed(old));
                }
            }
        }
    }

    private void SpreadOverRacks()
    {
        foreach (Place place in _places.Where(IsIdle))
        {
            string[] racks = [.. place.Goal.Select(RackOf)];
            int[] doubled = [.. place.Goal.Where(b => racks.Count(r => r == RackOf(b)) > 1 && MayReplace(place, b))];
            if (doubled.Length > 0 && !_now.Brokers.Values.All(b => racks.Contains(b.Start.Rack)))
            {
                int old = doubled.MaxBy(b => _replicaCounts[b]);
                if (Choose(place, place.Goal, old) is { } other && IsFree(place, other) && !racks.Contains(RackOf(other)))
                {
                    Move(place, place.Goal.Replace(old, other), old, other, $"broker {old} shares its rack with another replica");
                }
            }
        }
    }

    private void SpreadReplicas()
    {
        while (FindUneven() is var (place, from, to))
        {
            Move(place, place.Goal.Replace(from, to), from, to, $"broker {from} has more replicas than broker {to}");
        }
    }

    private (Place Place, int From, int To)? FindUneven()
    {
        int[] byReplicaCount = [.. _now.Brokers.Values.Where(b => b.AcceptsReplicas && _views[b.Id].IsSteady).Select(static b => b.Id)
            .OrderBy(b => _replicaCounts[b])];
        foreach (int to in byReplicaCount.Where(b => _busy[b] < MaxConcurrent))
        {
            foreach (int from in byReplicaCount.Reverse().TakeWhile(b => _replicaCounts[b] - _replicaCounts[to] > 1))
            {
                // Moving a follower does not affect clients.
                Place? found = null;
                foreach (Place place in _places.Where(p => p.Goal.Contains(from) && !p.Goal.Contains(to) && IsIdle(p)))
                {
                    if (IsFree(place, to) && KeepsRacks(place.Goal, from, to) && HasCapacity(to, place.Id) && MayReplace(place, from)
                        && KeepsUpgradedReplica(place, place.Goal.Replace(from, to)))
                    {
                        found = place;
                        if (place.Goal[0] != from && place.State.Leader != from)
                        {
                            break;
                        }
                    }
                }

                if (found is not null)
                {
                    return (found, from, to);
                }
            }
        }

        return null;
    }

    // The best broker to replace a replica; null if there is none.
    private int? Choose(Place place, ImmutableArray<int> goal, int old)
    {
        string[] racks = [.. goal.Where(b => b != old).Select(RackOf)];

        // A move that began before the upgrade may have no upgraded broker in its target, and must still be able to end.
        bool hasNoUpgradedBroker = goal.All(b => StreamsLevel.IsBelowFourth(_now, b));
        return _now.Brokers.Values
            .Where(b => !goal.Contains(b.Id) && b.AcceptsReplicas && _views[b.Id].IsSteady && HasCapacity(b.Id, place.Id))
            .Where(b => hasNoUpgradedBroker || KeepsUpgradedReplica(place, goal.Replace(old, b.Id)))
            .OrderBy(b => racks.Contains(b.Start.Rack)).ThenBy(b => _replicaCounts[b.Id]).ThenBy(static b => b.Id).FirstOrDefault()?.Id;
    }

    private bool MayReplace(Place place, int broker) => _keptRecords(place.Id, broker) == KeptRecords.None;

    private bool KeepsUpgradedReplica(Place place, ImmutableArray<int> goal) =>
        !LastUpgradedReplicas.DroppedBy(_now, place.State, goal).Any();

    // Whether the leader and the target are below the limit of concurrent moves.
    private bool IsFree(Place place, int receiver) =>
        _busy[receiver] < MaxConcurrent && _busy.GetValueOrDefault(place.State.Leader) < MaxConcurrent;

    private void Move(Place place, ImmutableArray<int> goal, int from, int to, string reason)
    {
        _commands.RemoveAll(c => c.Move?.Partition is { } moved && moved.Index == place.Id.Index && Wire.Id(moved.Topic) == place.Id.Topic);
        _commands.Add(new StreamsCommand
        {
            Move = new MovePartition
            {
                Partition = new PartitionKey { Topic = Wire.Bytes(place.Id.Topic), Index = place.Id.Index },
                Version = place.State.Version,
                Target = { goal },
                Reason = reason,
            },
        });
        place.Goal = goal.IsEmpty ? place.State.Before : goal;
        place.IsChosen = true;
        if (from != to)
        {
            _replicaCounts[to]++;
            if (_replicaCounts.TryGetValue(from, out int counts))
            {
                _replicaCounts[from] = counts - 1;
            }

            Charge(place, [to]);
        }
    }

    private void Charge(Place place, IEnumerable<int> receivers)
    {
        foreach (int receiver in receivers.Where(_busy.ContainsKey))
        {
            _busy[receiver]++;
            _coming[receiver] += _sizeOf(place.Id);
            if (_busy.TryGetValue(place.State.Leader, out int sends))
            {
                _busy[place.State.Leader] = sends + 1;
            }
        }
    }

    private bool HasFailed(int broker, bool isNew) => StandingOf(broker) is BrokerStanding.Lost or BrokerStanding.Removed
        || (isNew && (StandingOf(broker) != BrokerStanding.Active || _views[broker].IsGone || _views[broker].Capacity is { IsLow: true }));

    private string WhyFailed(int broker) => StandingOf(broker) switch
    {
        BrokerStanding.Drained => $"broker {broker} is drained",
        BrokerStanding.Removed => $"the node of broker {broker} has left the cluster",
        BrokerStanding.Lost => $"broker {broker} is lost",
        _ => _views[broker].IsGone ? $"broker {broker} does not respond" : $"the disk of broker {broker} is full",
    };

    private bool HasCapacity(int broker, PartitionId partition) =>
        _views[broker].Capacity is { } capacity && capacity.HasSpaceFor(_coming[broker] + _sizeOf(partition));

    private bool KeepsRacks(ImmutableArray<int> goal, int from, int to) =>
        goal.Replace(from, to).Select(RackOf).Distinct().Count() >= goal.Select(RackOf).Distinct().Count();

    private BrokerStanding StandingOf(int broker) => _now.Brokers.GetValueOrDefault(broker)?.Standing ?? BrokerStanding.Removed;

    private string RackOf(int broker) => _now.Brokers.GetValueOrDefault(broker)?.Start.Rack ?? "";

    // Nothing is moved for balance while a replica is missing.
    private static bool IsIdle(Place place) => !place.State.IsMoving && !place.IsChosen
        && place.State.Leader != PartitionState.NoLeader && place.State.InSync.Length == place.State.Replicas.Length;

    // A partition, and where it will be.
    private sealed class Place(PartitionId id, PartitionState state, ImmutableArray<int> goal)
    {
        public PartitionId Id => id;

        public PartitionState State => state;

        public ImmutableArray<int> Goal { get; set; } = goal;

        /// <summary>Whether it gets a command.</summary>
        public bool IsChosen { get; set; }
    }
}

using System.Collections.Immutable;
using Skep.Streams.Replication;
using Skep.V1;

namespace Skep.Streams.Managers;

internal sealed partial class Balancer
{
    private const int MaxElections = 4;
    private const int MaxOrders = 100;

    // The first replica of each partition is its preferred leader. Reordering replicas does not affect clients; elections follow, a few at
    // a time.
    private void SpreadLeaders()
    {
        HashSet<int> able = [.. _now.Brokers.Values.Where(b => b.AcceptsReplicas && _views[b.Id].IsSteady).Select(static b => b.Id)];
        var leads = able.ToDictionary(static b => b, b => _places.Count(p => p.Goal[0] == b));
        foreach (Place place in _places.Where(p => !p.State.IsMoving && StandingOf(p.Goal[0]) != BrokerStanding.Active
            && p.Goal.Any(able.Contains)).Take(MaxOrders))
        {
            int next = place.Goal.Where(able.Contains).MinBy(b => leads[b]);
            leads[next]++;
            Prefer(place, next);
        }

        while (_commands.Count < MaxOrders && FindWay(able, leads) is { } way)
        {
            foreach ((Place place, int next) in way)
            {
                leads[place.Goal[0]]--;
                leads[next]++;
                Prefer(place, next);
            }
        }
    }

    // The shortest chain of partitions by which a broker with many leaderships passes one to a broker with at least two fewer.
    private List<(Place Place, int Next)>? FindWay(HashSet<int> able, Dictionary<int, int> leads)
    {
        ILookup<int, Place> led = _places.Where(static p => !p.IsChosen && !p.State.IsMoving).ToLookup(static p => p.Goal[0]);
        foreach (int from in able.OrderByDescending(b => leads[b]))
        {
            var came = new Dictionary<int, (int From, Place By)>();
            var open = new Queue<int>([from]);
            while (open.TryDequeue(out int at))
            {
                if (leads[from] - leads[at] > 1)
                {
                    return WayTo(at, from, came);
                }

                foreach ((Place place, int next) in led[at].SelectMany(static p => p.Goal.Skip(1).Select(b => (p, b))))
                {
                    if (next != from && able.Contains(next) && came.TryAdd(next, (at, place)))
                    {
                        open.Enqueue(next);
                    }
                }
            }
        }

        return null;
    }

    private static List<(Place Place, int Next)> WayTo(int to, int from, Dictionary<int, (int From, Place By)> came)
    {
        var way = new List<(Place Place, int Next)>();
        for (int at = to; at != from; at = came[at].From)
        {
            way.Add((came[at].By, at));
        }

        return way;
    }

    private void Prefer(Place place, int leader)
    {
        ImmutableArray<int> order = [leader, .. place.Goal.Where(b => b != leader)];
        Move(place, order, leader, leader, "to balance leaders");
    }

    private void Elect()
    {
        IEnumerable<Place> wrong = _places.Where(p => IsIdle(p) && p.State.Leader != p.Goal[0]
            && _now.Brokers.GetValueOrDefault(p.Goal[0]) is { AcceptsReplicas: true } && _views[p.Goal[0]].IsSteady);
        _commands.AddRange(wrong.Take(MaxElections).Select(static p => new StreamsCommand
        {
            Elect = new ElectLeader
            {
                Partition = new PartitionKey { Topic = Metadata.Wire.Bytes(p.Id.Topic), Index = p.Id.Index },
            },
        }));
    }
}

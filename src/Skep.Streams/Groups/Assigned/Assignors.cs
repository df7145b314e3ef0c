using Skep.Streams.Storage;

namespace Skep.Streams.Groups.Assigned;

/// <summary>A member, as an assignor sees it.</summary>
/// <param name="Topics">Members with the same subscription share the object.</param>
/// <param name="Previous">The partitions that it should keep if possible.</param>
internal sealed record Assignee(IReadOnlySet<Guid> Topics, IReadOnlySet<PartitionId> Previous);

/// <summary>Kafka's server-side assignors. They are pure, and return the partitions of each member, in the members' order.</summary>
internal static class Assignors
{
    public const string Uniform = "uniform", Range = "range";

    /// <param name="partitions">The partition count of each topic that a member subscribes to.</param>
    public static HashSet<PartitionId>[] Assign(string name, IReadOnlyList<Assignee> members, IReadOnlyDictionary<Guid, int> partitions)
    {
        HashSet<PartitionId>[] assigned = [.. members.Select(static _ => new HashSet<PartitionId>())];
        List<Pool> pools = Pools(members, partitions);
        if (name == Range)
        {
            pools.ForEach(pool => AssignRanges(pool, partitions, assigned));
        }
        else
        {
            AssignUniformly(pools, members, partitions, assigned);
        }

        return assigned;
    }

    // Topics with the same subscribers are handled together. Usually that is all of them.
    private static List<Pool> Pools(IReadOnlyList<Assignee> members, IReadOnlyDictionary<Guid, int> partitions)
    {
        List<IGrouping<IReadOnlySet<Guid>, int>> subscriptions = [.. Enumerable.Range(0, members.Count).GroupBy(i => members[i].Topics)];
        ILookup<Guid, int> subscriptionsOf = subscriptions
            .SelectMany(static (subscription, number) => subscription.Key.Select(topic => (topic, number)))
            .ToLookup(static pair => pair.topic, static pair => pair.number);
        IEnumerable<Pool> pools =
            from topic in partitions.Keys.Order()
            group topic by string.Join(',', subscriptionsOf[topic]) into same
            select new Pool([.. same], [.. subscriptionsOf[same.First()].SelectMany(number => subscriptions[number]).Order()]);

        // The partitions with the fewest candidates are placed first.
        return [.. pools.OrderBy(static pool => pool.Members.Length)];
    }

    // Topics with the same number of partitions are split alike, so a member can join their records.
    private static void AssignRanges(Pool pool, IReadOnlyDictionary<Guid, int> partitions, HashSet<PartitionId>[] assigned)
    {
        foreach (Guid topic in pool.Topics)
        {
            (int each, int extra) = Math.DivRem(partitions[topic], pool.Members.Length);
            for (int rank = 0, next = 0; next < partitions[topic]; rank++)
            {
                int count = each + (rank < extra ? 1 : 0);
                assigned[pool.Members[rank]].UnionWith(Enumerable.Range(next, count).Select(index => new PartitionId(topic, index)));
                next += count;
            }
        }
    }

    private static void AssignUniformly(
        List<Pool> pools, IReadOnlyList<Assignee> members, IReadOnlyDictionary<Guid, int> partitions, HashSet<PartitionId>[] assigned)
    {
        HashSet<PartitionId> taken = [];
        for (int i = 0; i < members.Count; i++)
        {
            IReadOnlySet<Guid> topics = members[i].Topics;
            bool MayKeep(PartitionId p) => topics.Contains(p.Topic) && p.Index < partitions[p.Topic] && !taken.Contains(p);
            assigned[i].UnionWith(members[i].Previous.Where(MayKeep));
            taken.UnionWith(assigned[i]);
        }

        foreach (Pool pool in pools)
        {
            var byLoad = new PriorityQueue<int, (int, int)>(pool.Members.Select(i => (i, (assigned[i].Count, i))));
            IEnumerable<PartitionId> all =
                pool.Topics.SelectMany(t => Enumerable.Range(0, partitions[t]).Select(i => new PartitionId(t, i)));
            foreach (PartitionId free in all.Where(partition => !taken.Contains(partition)))
            {
                int lightest = byLoad.Dequeue();
                assigned[lightest].Add(free);
                byLoad.Enqueue(lightest, (assigned[lightest].Count, lightest));
            }
        }

        // Each move lowers the sum of the squared loads, so this ends.
        bool hasMoved;
        do
        {
            hasMoved = pools.Sum(pool => Balance(pool, assigned)) > 0;
        }
        while (hasMoved);
    }

    // Moves partitions until no member with one of the pool's has two more than another. Returns how many it has moved.
    private static int Balance(Pool pool, HashSet<PartitionId>[] assigned)
    {
        HashSet<Guid> topics = [.. pool.Topics];
        var receivers = new PriorityQueue<int, (int, int)>(pool.Members.Select(i => (i, (assigned[i].Count, i))));
        var givers = new PriorityQueue<int, (int, int)>(pool.Members.Select(i => (i, (-assigned[i].Count, i))));
        Dictionary<int, Stack<PartitionId>> movable = [];
        int moves = 0;
        while (givers.TryDequeue(out int giver, out _) && assigned[giver].Count - assigned[receivers.Peek()].Count > 1)
        {
            movable[giver] = movable.GetValueOrDefault(giver)
                ?? new(assigned[giver].Where(p => topics.Contains(p.Topic)).OrderBy(static p => (p.Index, p.Topic)));
            if (movable[giver].TryPop(out PartitionId partition))
            {
                int receiver = receivers.Dequeue();
                assigned[giver].Remove(partition);
                assigned[receiver].Add(partition);
                receivers.Enqueue(receiver, (assigned[receiver].Count, receiver));
                givers.Enqueue(giver, (-assigned[giver].Count, giver));
                moves++;
            }
        }

        return moves;
    }

    private sealed record Pool(Guid[] Topics, int[] Members);
}

using System.Collections.Immutable;

namespace Skep.Streams.Metadata;

/// <summary>Chooses the brokers of new partitions. It is pure.</summary>
internal static class Placement
{
    /// <summary>The default replication factor.</summary>
    public const int DefaultReplicas = 3;

    /// <summary>
    /// Gives each partition replicas on brokers that have the fewest, and on as many racks as there are. Leaders are spread in the same
    /// way.
    /// </summary>
    /// <param name="metadata">The brokers and what they have.</param>
    /// <param name="replicas">The replication factor; at most the number of brokers.</param>
    public static List<ImmutableArray<int>> Choose(StreamsMetadata metadata, int partitions, int replicas)
    {
        var counts = metadata.Brokers.Keys.ToDictionary(static b => b, static _ => 0);
        var leads = new Dictionary<int, int>(counts);
        foreach (Replication.PartitionState state in metadata.Topics.Values.SelectMany(static t => t.Partitions))
        {
            foreach (int replica in state.Replicas.Where(counts.ContainsKey))
            {
                counts[replica]++;
            }

            if (state.Replicas is [var first, ..] && leads.TryGetValue(first, out int count))
            {
                leads[first] = count + 1;
            }
        }

        var chosen = new List<ImmutableArray<int>>(partitions);
        for (int i = 0; i < partitions; i++)
        {
            var taken = new List<int>();
            var racks = new HashSet<string>();
            while (taken.Count < replicas)
            {
                Broker next = metadata.Brokers.Values.Where(b => !taken.Contains(b.Id))
                    .OrderBy(b => !b.AcceptsReplicas)
                    .ThenBy(b => racks.Contains(b.Start.Rack))
                    .ThenBy(b => counts[b.Id])
                    .ThenBy(b => b.Id)
                    .First();
                taken.Add(next.Id);
                racks.Add(next.Start.Rack);
                counts[next.Id]++;
            }

            int leader = taken.OrderBy(b => !metadata.Brokers[b].AcceptsReplicas).ThenBy(b => leads[b]).First();
            leads[leader]++;
            taken.Remove(leader);
            chosen.Add([leader, .. taken]);
        }

        return chosen;
    }
}

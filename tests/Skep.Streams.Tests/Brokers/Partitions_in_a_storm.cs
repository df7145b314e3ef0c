using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Brokers;

/// <summary>Random faults, of which a seed replays any run.</summary>
[Slow]
public sealed class Partitions_in_a_storm
{
    private const int Brokers = 3;

    [Fact]
    public void Keep_what_they_have_acknowledged_and_have_all_replicas_in_sync_afterwards()
    {
        int acknowledged = 0;
        foreach (int seed in Seeds.Take(60))
        {
            try
            {
                acknowledged += Run(new Random(seed));
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}: {e.Message}", e);
            }
        }

        Assert.InRange(acknowledged, 60 * 10, int.MaxValue);
    }

    private static int Run(Random random)
    {
        var partition = new ReplicatedPartition(Brokers);
        var writes = new List<(string Value, Write Write)>();
        int? away = null;
        for (int step = 0; step < 200; step++)
        {
            switch (random.Next(20))
            {
                case < 8 when partition.State.Leader != PartitionState.NoLeader:
                    writes.Add(($"{step}", partition.Send(Batches.Of($"{step}"), seconds: random.Next(1, 20))));
                    break;
                case < 12:
                    partition.Sync(1 + random.Next(Brokers));
                    break;
                case < 16:
                    partition.Pass(random.Next(10));
                    break;
                case 16 when away is null:
                    away = 1 + random.Next(Brokers);
                    partition.Truncate(away.Value);
                    break;
                case 17 when away is { } missed:
                    partition.Miss(missed);
                    break;
                case 18 when away is { } back:
                    partition.Return(back);
                    away = null;
                    break;
                default:
                    partition.Wait(random.Next(10) == 0 ? 11 : 0.2);
                    break;
            }
        }

        if (away is { } last)
        {
            partition.Return(last);
        }

        partition.Settle();
        partition.Wait(12);
        partition.Settle();
        Assert.Equal([1, 2, 3], partition.State.InSync.Order());
        Assert.Single(Enumerable.Range(1, Brokers).Select(b => partition[b].End).Distinct());

        var kept = new HashSet<string>();
        while (partition.Read(kept.Count) is { Length: > 0 } values)
        {
            kept.UnionWith(values);
        }

        string[] acknowledged = [.. writes.Where(static w => w.Write is { Waits: false, Error: 0 }).Select(static w => w.Value)];
        Assert.Empty(acknowledged.Except(kept));
        Assert.Equal(partition.Leader.End, kept.Count);
        return acknowledged.Length;
    }
}

namespace Skep.Streams.Tests.Cluster.Mirrors;

[Slow]
public sealed class A_mirror_in_a_storm
{
    [Fact]
    public void Has_the_committed_records_at_their_offsets_and_moves_no_group_past_one() => SimulatedMirror.Run(static m =>
    {
        List<SourceLog> logs = m.Source.Create("orders", partitions: 3);
        m.Create();
        for (int step = 0; step < 500; step++)
        {
            int index = m.Cluster.Random.Next(logs.Count);
            Act(m, logs[index], index);
            m.Cluster.Scheduler.Run(m.Cluster.Random.NextDouble() * 0.15);
            long position = Math.Max(logs[index].Start, m.Source.Offsets.GetValueOrDefault(("orders", index)));
            Assert.InRange(m.Offset(index)?.Offset ?? 0, 0, position);
        }

        Heal(m);
        foreach ((int index, SourceLog log) in logs.Index())
        {
            log.EndTransaction(2, commits: true);
            log.EndTransaction(3, commits: false);
            m.Source.Offsets[("orders", index)] = log.End;
        }

        m.Cluster.Scheduler.Run(15);
        m.CatchUp();
        m.Promote();
        m.CatchUp();
        foreach ((int index, SourceLog log) in logs.Index())
        {
            Assert.Equal(log.Committed(log.Start), m.Read(index));
            Assert.Equal((log.End, -1), (m.Offset(index)!.Offset, m.Offset(index)!.LeaderEpoch));
        }
    }, seeds: Seeds.For(6, 12, 12));

    private static void Act(SimulatedMirror m, SourceLog log, int index)
    {
        Random random = m.Cluster.Random;
        SimulatedBroker broker = m.Cluster[random.Next(1, 4)];
        long position = m.Source.Offsets.GetValueOrDefault(("orders", index));
        Action action = random.Next(200) switch
        {
            < 60 => () => log.Write(random.Next(1, 5), gap: random.Next(5) == 0 ? random.Next(50) : 0),
            < 110 => () => log.Write(random.Next(1, 5), transaction: random.Next(2, 4)),
            < 150 => () => log.EndTransaction(random.Next(2, 4), commits: random.Next(2) == 0),
            < 170 => () => m.Source.Offsets[("orders", index)] = random.NextInt64(position, log.Stable + 1),
            < 178 => () => log.Elect(random.Next(3)),
            < 180 => () => log.Start = random.NextInt64(log.Start, log.Stable + 1),
            180 => () => m.Source.IsDown = true,
            181 => broker.Kill,
            182 => broker.LosePower,
            183 => () => broker.Disk.Files.CrashIn = random.Next(30),
            184 => broker.Process.Freeze,
            185 => m.Cluster.Managers.Leader.Process.Freeze,
            186 => () => m.Cluster.Network.Block(broker.Machine, m.Cluster[random.Next(1, 4)].Machine),
            187 => () => broker.Disk.BallastBytes += broker.Disk.Capacity.FreeBytes,
            < 193 => () => Heal(m),
            _ => () => log.Write(1),
        };
        action();
    }

    private static void Heal(SimulatedMirror m)
    {
        m.Source.IsDown = false;
        m.Cluster.Heal();
    }
}

using System.Buffers.Binary;
using Skep.Raft.Consensus;
using Skep.Raft.Log;
using Skep.Simulation;

namespace Skep.Bench.Simulate;

/// <summary>
/// Simulates killing zero to all members, including the leader, with production timeouts. Checks availability, and that acknowledged writes
/// survive.
/// </summary>
internal static class KillTable
{
    private const long TimeoutUs = 20_000_000;
    private const int WriteEveryUs = 2_000;

    /// <returns>Whether every acknowledged write was found again.</returns>
    public static bool Print(int members, int runs)
    {
        Console.WriteLine(
            $"{runs} groups per row in virtual time, 1 ms from member to member, a write begun every {WriteEveryUs / 1000} ms");
        Console.WriteLine("| n | killed | writes | linearizable reads | to a new leader: p50 | p99 | acknowledged writes | lost |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        int lost = 0;
        for (int killed = 0; killed <= members; killed++)
        {
            var all = Enumerable.Range(0, runs).AsParallel().Select(seed => Run(seed, members, killed)).ToList();
            List<long> leaderless = [.. all.Where(r => r.LeaderlessUs is not null).Select(r => r.LeaderlessUs!.Value).Order()];
            string times = killed == 0 || leaderless.Count < runs ? "– | –" : $"{At(leaderless, 0.5)} s | {At(leaderless, 0.99)} s";
            lost += all.Sum(r => r.Lost);
            Console.WriteLine(
                $"| {members} | {killed} | {Verdict(all, r => r.Writes)} | {Verdict(all, r => r.Reads)} | {times} | "
                + $"{all.Sum(r => r.Acknowledged):N0} | {all.Sum(r => r.Lost)} |");
        }

        return lost == 0;
    }

    private static string Verdict(List<KillRun> all, Func<KillRun, bool> goesOn) =>
        all.Count(goesOn) is var count && count == all.Count ? "continue" : count == 0 ? "stop" : $"CONTINUE IN {count}";

    private static string At(List<long> us, double part) => $"{us[(int)Math.Ceiling(part * us.Count) - 1] / 1e6:0.00}";

    private static KillRun Run(int seed, int members, int killed)
    {
        var core = new CoreOptions
        {
            Id = 0,
            ElectionTimeoutMs = 500,
            HeartbeatMs = 50,
            PromiseMs = 140,
            IdlePromiseMs = 280,
            IdleHeartbeatMs = 62,
            BatchDelayMs = 4,
            CommitNoticeMs = 12,
        };
        var world = new World(seed, core, new WorldOptions(), members, members, core.ClockDriftBound) { TickUs = 12_500 };
        var acknowledged = new HashSet<int>();
        int last = 0, lastAcknowledged = 0;
        bool isOver = false;
        world.StartAll();
        Load();
        int enough = 100 + world.Random.Next(100);
        Need(() => acknowledged.Count > enough, "a group begins to write");

        List<SimulatedNode> victims = killed == 0 ? [] : [.. world.Nodes.OrderByDescending(n => n == world.LeaderNode).Take(killed)];
        long killedUs = world.NowUs;
        foreach (SimulatedNode victim in victims)
        {
            victim.Crash();
            world.EndStreams(victim);
        }

        int before = last;
        long? leaderless = Until(() => world.LeaderNode is not null) ? world.NowUs - killedUs : null;
        bool writes = Until(() => lastAcknowledged > before);
        bool reads = false;
        Read();
        Until(() => reads);
        (bool doesWrite, bool doesRead) = (writes, reads);

        victims.ForEach(v => v.Start());
        int since = last;
        Need(() => lastAcknowledged > since, "writes resume after all members restart");
        isOver = true;
        Need(() => world.LeaderNode is { } leader && world.Nodes.All(n => n.Applied == leader.Core.LastIndex), "all have the log");
        return new KillRun(
            doesWrite, doesRead, leaderless, acknowledged.Count, world.Nodes.Max(n => acknowledged.Except(Values(n)).Count()));

        void Load() => world.At(world.NowUs + WriteEveryUs, () =>
        {
            if (isOver)
            {
                return;
            }

            int value = ++last;
            world.LeaderNode?.Put(0, value, 0, applied =>
            {
                if (applied)
                {
                    acknowledged.Add(value);
                    lastAcknowledged = value;
                }
            });
            Load();
        });

        // Retry on any surviving member.
        void Read() => world.At(world.NowUs + 50_000, () =>
        {
            world.Nodes.Find(n => n.IsUp)?.Get(0, value => reads |= value is not null);
            if (!reads)
            {
                Read();
            }
        });

        bool Until(Func<bool> done)
        {
            world.RunUntil(world.NowUs + TimeoutUs, done);
            return done();
        }

        void Need(Func<bool> done, string what)
        {
            if (!Until(done))
            {
                throw new SimulationFailure(
                    "liveness", $"{what}: not within {TimeoutUs / 1e6} s, with {killed} of {members} killed, seed {seed}");
            }
        }
    }

    private static IEnumerable<int> Values(SimulatedNode node) =>
        node.Disk.ReadEntries(node.Disk.FirstIndex, node.Disk.LastIndex, long.MaxValue)
            .Where(e => e.Type == RecordType.Command).Select(e => BinaryPrimitives.ReadInt32LittleEndian(e.Payload.Span[sizeof(int)..]));

    private sealed record KillRun(bool Writes, bool Reads, long? LeaderlessUs, int Acknowledged, int Lost);
}

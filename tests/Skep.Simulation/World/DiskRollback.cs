using Skep.Raft.Consensus;

namespace Skep.Simulation;

/// <summary>
/// One run in which a follower returns with an older copy of its disk, at the worst moment: it was part of a bare
/// majority for the latest commits, and the leader crashes as soon as the loss is detected.
/// </summary>
internal sealed class DiskRollback
{
    private const long StormUs = 700_000, CalmUs = 4_000_000;

    private readonly World _world;

    private DiskRollback(int seed, CoreFaults faults)
    {
        var core = new CoreOptions { Id = 0, ElectionTimeoutMs = 100, HeartbeatMs = 20, CaughtUpEntries = 3, SnapshotTimeoutMs = 200 };
        int voters = seed % 2 == 0 ? 3 : 5;

        // Until the loss is detected, the leader counts acknowledgements that are no longer on the disk.
        _world = new World(seed, core, new() { Faults = faults, LookAtDisks = false }, voters, voters, drift: 0);
        int snapshotEvery = _world.Random.Next(2) == 0 ? int.MaxValue : _world.Random.Next(5, 80);
        _world.Nodes.ForEach(node => node.SnapshotEvery = snapshotEvery);
    }

    private SimulatedNode Leader => _world.LeaderNode!;

    /// <returns>False if the follower was the leader at the time, so that nothing was rolled back.</returns>
    /// <exception cref="SimulationFailure">An invariant does not hold.</exception>
    public static bool Run(int seed, CoreFaults faults = CoreFaults.None) => new DiskRollback(seed, faults).Run();

    private bool Run()
    {
        var clients = new Clients(_world, count: 3);
        _world.StartAll();
        clients.Start();
        SimulatedNode member = _world.Nodes[0];

        // A copy from the middle of a storm may end in entries that are never committed.
        Action rollBack = null!;
        _world.At(_world.Random.NextInt64(StormUs), () => rollBack = ((ModelDisk)member.Disk).Copy());
        RunStorm();
        bool isFollower = Leader != member;
        if (isFollower)
        {
            LoseCommittedEntries(member, rollBack);
            RunStorm();
        }

        clients.Stop();
        _world.Nodes.ForEach(_world.Invariants.CheckDurability);
        clients.CheckHistories();
        return isFollower;
    }

    private void LoseCommittedEntries(SimulatedNode member, Action rollBack)
    {
        SimulatedNode leader = Leader;
        foreach (SimulatedNode absent in _world.Nodes.Except([leader, member]).Take(_world.Nodes.Count / 2))
        {
            _world.Nodes.ForEach(other => _world.CutBoth(absent.Id, other.Id));
        }

        ulong last = leader.Propose(RegisterState.Put(RegisterState.SpareKey, int.MaxValue, 0)).FirstIndex;
        RunUntil("the follower learns of the commit", () => member.Core.Commit >= last);
        member.Crash();
        rollBack();
        member.Start();
        ulong term = leader.Core.Term;
        RunUntil("the loss is detected", () => member.Disk.HardState.Term > term);

        leader.Crash();
        _world.Heal();
        if (_world.Random.Next(2) == 0)
        {
            member.Crash();
            member.Start();
        }

        _world.RunUntil(_world.NowUs + StormUs);
    }

    private void RunStorm()
    {
        var storm = new Storm(_world, _world.Nodes.Count) { ChangesMembers = false };
        storm.Start();
        _world.RunUntil(_world.NowUs + StormUs);
        storm.End();

        // Crashes and delayed messages of the storm are still scheduled.
        _world.RunUntil(_world.NowUs + StormUs);
        RunUntil("all members have the log, and vote", IsCalm);
    }

    private bool IsCalm() => _world.LeaderNode is { } leader
        && _world.Nodes.TrueForAll(node => node.Applied == leader.Core.LastIndex && !node.Core.IsRecovering);

    private void RunUntil(string what, Func<bool> isMet)
    {
        _world.RunUntil(_world.NowUs + CalmUs, isMet);
        if (!isMet())
        {
            throw new SimulationFailure("liveness", $"timed out before {what}");
        }
    }
}

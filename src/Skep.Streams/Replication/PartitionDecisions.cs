using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>How the managers change a partition's state. They apply each change to the latest state, one after the other.</summary>
public static class PartitionDecisions
{
    /// <summary>Creates a partition with all live replicas in sync.</summary>
    /// <param name="replicas">The replicas, the preferred leader first.</param>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState Create(ImmutableArray<int> replicas, Func<int, bool> isAlive) => Elect(
        new PartitionState(replicas, [.. replicas.Where(isAlive)], PartitionState.NoLeader, LeaderEpoch: 0, Version: 0), isAlive);

    /// <summary>Changes the in-sync replicas as their leader requests.</summary>
    /// <param name="change">The leader's request.</param>
    /// <param name="epochOf">The broker epoch of a broker that is alive; null for others.</param>
    /// <returns>The result, and the state, which is the same unless the result is <see cref="SetChangeResult.Done"/>.</returns>
    public static (SetChangeResult Result, PartitionState State) Change(PartitionState state, SetChange change, Func<int, long?> epochOf) =>
        Change(state, change, epochOf, mayResign: false);

    /// <summary>The same, where a leader may resign by leaving itself out of the in-sync replicas.</summary>
    internal static (SetChangeResult Result, PartitionState State) Change(
        PartitionState state, SetChange change, Func<int, long?> epochOf, bool mayResign)
    {
        // A leader that is partitioned from its followers does not know their broker epochs.
        bool Stays(int broker) => mayResign && state.InSync.Contains(broker) && epochOf(broker) is not null;
        SetChangeResult result =
            change.Leader != state.Leader || change.LeaderEpoch != state.LeaderEpoch ? SetChangeResult.NotLeader
            : change.Version != state.Version ? SetChangeResult.OldVersion
            : !change.InSync.Any(m => mayResign || m.Broker == state.Leader) || change.InSync.Any(m => !state.Replicas.Contains(m.Broker))
                ? SetChangeResult.Invalid
            : change.InSync.Any(m => epochOf(m.Broker) != m.BrokerEpoch && !Stays(m.Broker)) ? SetChangeResult.MemberNotReady
            : SetChangeResult.Done;
        return result == SetChangeResult.Done
            ? (result, Elect(
                state with { InSync = [.. change.InSync.Select(static m => m.Broker)], Version = state.Version + 1 },
                b => epochOf(b) is not null))
            : (result, state);
    }

    /// <summary>
    /// Removes an unresponsive broker from the in-sync replicas, and elects another leader if it led. The last in-sync replica stays in the
    /// set, because no other has every committed record.
    /// </summary>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState Leave(PartitionState state, int broker, Func<int, bool> isAlive)
    {
        return state.InSync is [var last] && last == broker ? Elect(state, isAlive) : Remove(state, broker, isAlive);
    }

    /// <summary>
    /// A broker has lost its data: it leaves the in-sync replicas. If it was the last, the partition has no leader until an operator
    /// decides which replica's records are good enough.
    /// </summary>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState LoseData(PartitionState state, int broker, Func<int, bool> isAlive)
    {
        PartitionState left = Remove(state, broker, isAlive);
        return left.InSync.IsEmpty && !left.IsMoving && !ReferenceEquals(left, state)
            ? left with { Replicas = [.. left.Replicas.Where(r => r != broker), .. left.Replicas.Where(r => r == broker)] }
            : left;
    }

    /// <summary>
    /// Gives a partition another leader if its leader is not alive or not in sync: the first in-sync replica that is alive. A finished move
    /// is completed first.
    /// </summary>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState Elect(PartitionState state, Func<int, bool> isAlive)
    {
        state = PartitionMoves.End(state, isAlive);
        bool CanLead(int broker) => state.InSync.Contains(broker) && isAlive(broker);
        if (CanLead(state.Leader))
        {
            return state;
        }

        int leader = state.Replicas.Where(CanLead).FirstOrDefault(PartitionState.NoLeader);
        return leader == state.Leader
            ? state
            : state with { Leader = leader, LeaderEpoch = state.LeaderEpoch + 1, Version = state.Version + 1 };
    }

    private static PartitionState Remove(PartitionState state, int broker, Func<int, bool> isAlive) => state.InSync.Contains(broker)
        ? Elect(state with { InSync = state.InSync.Remove(broker), Version = state.Version + 1 }, isAlive)
        : state;
}

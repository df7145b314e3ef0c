using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>
/// Eligible leader replicas (KIP-966). The high watermark does not advance while fewer replicas are in sync than the minimum. So a replica
/// that leaves the set then has every committed record, and can lead when the rest of the set is gone.
/// </summary>
internal static class EligibleReplicas
{
    /// <summary>Updates the eligible replicas after a change, and elects one of them if no in-sync replica can lead.</summary>
    /// <param name="before">The state before the change.</param>
    /// <param name="after">The state after it.</param>
    /// <param name="minInSync">The topic's min.insync.replicas.</param>
    /// <param name="isAlive">Whether a broker is alive.</param>
    /// <param name="unsound">A broker that has lost records, or may have.</param>
    /// <param name="isSuspect">Whether that broker's log may still be complete.</param>
    /// <returns><paramref name="after"/> itself if nothing changes.</returns>
    public static PartitionState Update(
        PartitionState before, PartitionState after, int minInSync, Func<int, bool> isAlive, int? unsound = null, bool isSuspect = false)
    {
        PartitionState state = Track(before, after, minInSync, unsound, isSuspect);
        if (state.Leader == PartitionState.NoLeader && state.Eligible.FirstOrDefault(isAlive, state.Leader) is var leader
            and not PartitionState.NoLeader)
        {
            state = Track(state, PartitionMoves.Lead(state with { InSync = [leader] }, leader), minInSync, null, false);
        }

        return state;
    }

    /// <summary>Empties both lists, before a leader commits by another minimum or other rules.</summary>
    public static PartitionState Clear(PartitionState state) =>
        state.Eligible.IsEmpty && state.Suspect.IsEmpty ? state : state with { Eligible = [], Suspect = [] };

    /// <summary>
    /// Whether only suspect replicas are left, and all of them are alive. No better replica can return then, so the longest log leads.
    /// </summary>
    public static bool NeedsLongestLog(PartitionState state, Func<int, bool> isAlive) =>
        state is { InSync.IsEmpty: true, Eligible.IsEmpty: true, Suspect.IsEmpty: false } && state.Suspect.All(isAlive)
        && !EmptyAfterRecovery(state).Any();

    /// <summary>The replicas that came back without their records. The partition may have moved from them to other brokers.</summary>
    public static IEnumerable<int> EmptyAfterRecovery(PartitionState state) => state.Recovered.Except(state.Suspect);

    private static PartitionState Track(PartitionState before, PartitionState after, int minInSync, int? unsound, bool isSuspect)
    {
        if (after.HasEnoughInSync(minInSync))
        {
            return Clear(after);
        }

        bool WasComplete(int replica) => before.InSync.Contains(replica) || before.Eligible.Contains(replica);
        int[] outside = [.. after.Replicas.Except(after.InSync)];
        ImmutableArray<int> eligible = [.. outside.Where(r => r != unsound && WasComplete(r))];
        ImmutableArray<int> suspect = [.. outside.Where(
            r => r == unsound ? isSuspect && (WasComplete(r) || before.Suspect.Contains(r)) : before.Suspect.Contains(r))];
        return eligible.SequenceEqual(after.Eligible) && suspect.SequenceEqual(after.Suspect)
            ? after
            : after with { Eligible = eligible, Suspect = suspect };
    }
}

using System.Collections.Immutable;

namespace Skep.Streams.Replication;

/// <summary>
/// How the managers move a partition to other brokers, and give it another leader. A move adds the wanted replicas to the present ones.
/// When the wanted ones are all in sync, the others leave.
/// </summary>
public static class PartitionMoves
{
    /// <summary>Starts a move, or redirects the one in progress.</summary>
    /// <param name="target">The wanted replicas, the preferred leader first.</param>
    /// <param name="reason">Why the managers want it; empty if an operator does.</param>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState Begin(PartitionState state, ImmutableArray<int> target, string reason, Func<int, bool> isAlive) =>
        Begin(state, target, reason, isAlive, keepsEligible: false);

    /// <summary>The same, where eligible and suspect replicas may stay until the move ends, as in-sync ones do.</summary>
    internal static PartitionState Begin(
        PartitionState state, ImmutableArray<int> target, string reason, Func<int, bool> isAlive, bool keepsEligible)
    {
        ImmutableArray<int> before = state.IsMoving ? state.Before : state.Replicas;

        // A replica that a former target added stays if it is in sync: acknowledged records may depend on it.
        bool IsNeeded(int r) => state.InSync.Contains(r) || (keepsEligible && (state.Eligible.Contains(r) || state.Suspect.Contains(r)));
        ImmutableArray<int> replicas =
            [.. target, .. state.Replicas.Where(r => !target.Contains(r) && (before.Contains(r) || IsNeeded(r)))];
        return PartitionDecisions.Elect(
            With(state, replicas) with { Target = target, Before = before, Reason = reason, Version = state.Version + 1 }, isAlive);
    }

    /// <summary>Reverts a move to the original replicas.</summary>
    /// <param name="reason">Why the managers want it; empty if an operator does.</param>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState Cancel(PartitionState state, string reason, Func<int, bool> isAlive)
    {
        return state.IsMoving ? Begin(state, state.Before, reason, isAlive) : state;
    }

    /// <summary>Makes the first replica the leader, if it is alive and in sync.</summary>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState ElectPreferred(PartitionState state, Func<int, bool> isAlive)
    {
        int preferred = state.Replicas[0];
        return preferred != state.Leader && state.InSync.Contains(preferred) && isAlive(preferred) ? Lead(state, preferred) : state;
    }

    /// <summary>
    /// Makes the first replica that is alive the leader, although it may lack acknowledged records. What it lacks is lost. Only an operator
    /// may want that, and only where no in-sync replica is alive. One that a move has only begun to fill, or that has lost its data, comes
    /// last.
    /// </summary>
    /// <param name="isAlive">Whether a broker is alive.</param>
    public static PartitionState ElectUnclean(PartitionState state, Func<int, bool> isAlive)
    {
        int leader = state.Replicas.Where(isAlive).OrderBy(r => state.IsMoving && !state.Before.Contains(r))
            .FirstOrDefault(PartitionState.NoLeader);
        return leader == PartitionState.NoLeader || state.InSync.Any(isAlive) ? state : Lead(state with { InSync = [leader] }, leader);
    }

    /// <summary>Ends a move whose target is reached; the same state if it is not.</summary>
    internal static PartitionState End(PartitionState state, Func<int, bool> isAlive)
    {
        bool isReached = state.IsMoving
            && (state.Target.All(t => state.InSync.Contains(t) && isAlive(t)) || OnlyOrders(state));
        return !isReached ? state : With(state, state.Target) with
        {
            InSync = [.. state.InSync.Where(state.Target.Contains)],
            Target = [],
            Before = [],
            Reason = "",
            Version = state.Version + 1,
        };
    }

    // A replica that leaves deletes its records, and may return. The leader's view of it must not survive that, so a new epoch starts.
    private static PartitionState With(PartitionState state, ImmutableArray<int> replicas)
    {
        int[] gone = [.. state.Replicas.Where(r => !replicas.Contains(r))];
        return state with
        {
            Replicas = replicas,
            Left = [.. state.Left.Union(gone).Except(replicas).Order()],
            LeaderEpoch = gone.Length > 0 ? state.LeaderEpoch + 1 : state.LeaderEpoch,
        };
    }

    // No replica comes or goes, so none needs to be awaited.
    private static bool OnlyOrders(PartitionState state) =>
        state.Replicas.Length == state.Before.Length && state.Target.Length == state.Before.Length
        && state.Target.All(state.Before.Contains);

    internal static PartitionState Lead(PartitionState state, int leader) =>
        state with { Leader = leader, LeaderEpoch = state.LeaderEpoch + 1, Version = state.Version + 1 };
}

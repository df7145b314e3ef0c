using Skep.Api;
using Skep.Store.Members;

namespace Skep.Node.Forwarding;

/// <summary>Tracks how long there has been no leader, and explains why.</summary>
/// <param name="members">The members of the managers' group, as this manager knows them.</param>
/// <param name="isConnected">Whether a member is reached.</param>
/// <param name="nameOf">Returns a member's display name.</param>
internal sealed class LeaderWatch(Func<MembersView> members, Func<ulong, bool> isConnected, Func<ulong, string> nameOf, TimeProvider time)
{
    // Followers do not connect to each other until one requests votes. Connecting and voting take less than this.
    private static readonly TimeSpan Election = TimeSpan.FromSeconds(1.5);

    // Where this manager starts, the others may be starting too.
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(3);

    private volatile Leaderless? _leaderless = new(time.GetTimestamp(), Start);

    private readonly Lock _gate = new();
    private (ulong Leader, CancellationTokenSource Replaced) _latest = (0, new());

    /// <summary>
    /// Whether waiting for a leader is futile: there has been none for a while, and too few members are reachable to elect one.
    /// </summary>
    public bool IsHopeless =>
        _leaderless is { } now && time.GetElapsedTime(now.Since) > now.Grace
        && members() is { LeaderId: 0 } view && view.Voters.ToList() is var voters
        && voters.Count(v => isConnected(v.Id)) <= voters.Count / 2;

    /// <summary>Another manager's statement that this one was removed from the cluster; null while there is none, or a leader.</summary>
    public string? Removal => _leaderless?.Removal;

    /// <summary>Records such a statement. This manager's own log ends before its removal, so it cannot know otherwise.</summary>
    public void NoteRemoval(string nodeId)
    {
        if (_leaderless is { } known)
        {
            Interlocked.CompareExchange(ref _leaderless, known with { Removal = RemovedNode.Refusal(nodeId) }, known);
        }
    }

    /// <summary>Records the group's current state.</summary>
    public void Observe(MembersView view)
    {
        _leaderless = view.LeaderId != 0 ? null : _leaderless ?? new(time.GetTimestamp(), Election);
        _ = UntilReplaced(view.LeaderId);
    }

    /// <summary>Cancelled when another member is known to lead. A leader that is only missed for a moment is not replaced.</summary>
    /// <remarks>Thousands of calls wait for it, and leaving a task's list of continuations would take linear time.</remarks>
    public CancellationToken UntilReplaced(ulong leader)
    {
        lock (_gate)
        {
            if (members().LeaderId is not 0 and var now && now != _latest.Leader)
            {
                _ = _latest.Replaced.CancelAsync();
                _latest = (now, new());
            }
            return leader == _latest.Leader ? _latest.Replaced.Token : new(canceled: true);
        }
    }

    /// <summary>What a reader is warned of.</summary>
    public string WhyStale() =>
        $"there is no leader: this is the last state known to {nameOf(members().SelfId)}, and may be out of date. {Missing()}";

    /// <summary>The error for a read when there is not even stale data.</summary>
    public string WhyNothingIsKnown() =>
        $"there is no leader, and {nameOf(members().SelfId)} has no cluster state yet. {Missing()}";

    /// <summary>The error for a write, with the fix.</summary>
    public string WhyNoLeader() => $"there is no leader, so nothing can be changed. {Missing()}";

    private string Missing()
    {
        // Forcing a new cluster here would create a second one with the same ID.
        if (Removal is { } removal)
        {
            return $"This manager's {RemovedNode.WithRemedy(removal)}";
        }
        List<ClusterMember> voters = [.. members().Voters];
        if (voters.Count == 0)
        {
            return "This manager is waiting for the other managers to add it: check that one of them is up";
        }
        if (voters.All(v => v.Id != members().SelfId))
        {
            return "This manager is not a voter yet and does not know the other managers: they elect a leader if a majority is up";
        }
        List<string> missing = [.. voters.Where(v => !isConnected(v.Id)).Select(v => $"{nameOf(v.Id)} ({v.Address})")];
        int needed = (voters.Count / 2) + 1;
        return missing.Count == 0
            ? $"All {voters.Count} managers are reachable: an election is in progress"
            : $"{voters.Count - missing.Count} of {voters.Count} managers are up and {needed} are needed; unreachable: "
            + $"{string.Join(", ", missing)}. "
                + $"Start them again; if addresses have changed, start each manager with {ManagersQuorum.HintFlag}. Only if they are "
                + "permanently lost, start a remaining one with --force-new-cluster";
    }

    private sealed record Leaderless(long Since, TimeSpan Grace, string? Removal = null);
}

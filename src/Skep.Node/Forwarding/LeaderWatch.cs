using Skep.Api;
using Skep.Store.Members;

namespace Skep.Node.Forwarding;

/// <summary>How long there has been no leader, and what to say of it.</summary>
/// <param name="members">The members of the managers' group, as this manager knows them.</param>
/// <param name="isConnected">Whether a member is reached.</param>
/// <param name="nameOf">What people call a member.</param>
internal sealed class LeaderWatch(Func<MembersView> members, Func<ulong, bool> isConnected, Func<ulong, string> nameOf, TimeProvider time)
{
    // Followers do not speak with each other before one of them asks for votes: connecting and voting take less than this.
    private static readonly TimeSpan Election = TimeSpan.FromSeconds(1.5);

    // Where this manager starts, the others may be starting too.
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(3);

    private volatile Leaderless? _leaderless = new(time.GetTimestamp(), Start);

    private readonly Lock _gate = new();
    private (ulong Leader, TaskCompletionSource Replaced) _latest = (0, new());

    /// <summary>Whether no leader is to be waited for: there has been none for a while, and too few members answer to elect one.</summary>
    public bool IsHopeless =>
        _leaderless is { } now && time.GetElapsedTime(now.Since) > now.Grace
        && members() is { LeaderId: 0 } view && view.Voters.ToList() is var voters
        && voters.Count(v => isConnected(v.Id)) <= voters.Count / 2;

    /// <summary>Takes note of what the group says.</summary>
    public void Observe(MembersView view)
    {
        _leaderless = view.LeaderId != 0 ? null : _leaderless ?? new(time.GetTimestamp(), Election);
        _ = UntilReplaced(view.LeaderId);
    }

    /// <summary>Completes when another member is known to lead. A leader that is only missed for a moment is not replaced.</summary>
    public Task UntilReplaced(ulong leader)
    {
        lock (_gate)
        {
            if (members().LeaderId is not 0 and var now && now != _latest.Leader)
            {
                _latest.Replaced.SetResult();
                _latest = (now, new(TaskCreationOptions.RunContinuationsAsynchronously));
            }
            return leader == _latest.Leader ? _latest.Replaced.Task : Task.CompletedTask;
        }
    }

    /// <summary>What a reader is warned of.</summary>
    public string WhyStale() =>
        $"there is no leading manager: this is what {nameOf(members().SelfId)} knew last and may be out of date. {Missing()}";

    /// <summary>Why a read is refused where there is not even something stale to tell.</summary>
    public string WhyNothingIsKnown() =>
        $"there is no leading manager, and {nameOf(members().SelfId)} knows nothing of the cluster yet. {Missing()}";

    /// <summary>Why a write is refused, and what would mend it.</summary>
    public string WhyNoLeader() => $"there is no leading manager, so nothing can be changed. {Missing()}";

    private string Missing()
    {
        List<ClusterMember> voters = [.. members().Voters];
        if (voters.Count == 0)
        {
            return "This manager waits to be taken in by the others: is one of them up?";
        }
        if (voters.All(v => v.Id != members().SelfId))
        {
            return "This manager does not vote yet and knows nothing of the others: they elect a leader if most of them are up";
        }
        List<string> missing = [.. voters.Where(v => !isConnected(v.Id)).Select(v => $"{nameOf(v.Id)} ({v.Address})")];
        int needed = (voters.Count / 2) + 1;
        return missing.Count == 0
            ? $"All {voters.Count} managers answer: an election is under way"
            : $"{voters.Count - missing.Count} of {voters.Count} managers are up and {needed} are needed; not reached: "
            + $"{string.Join(", ", missing)}. "
                + $"Start them again; if addresses have changed, start each manager with {ManagersQuorum.HintFlag}. Only if they are "
                + "lost for good, start one that is left with --force-new-cluster";
    }

    private sealed record Leaderless(long Since, TimeSpan Grace);
}

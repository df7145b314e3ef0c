using Skep.Raft.Consensus;

namespace Skep.Raft;

/// <summary>
/// Publishes the group's status: the leader and the log's indexes. It is updated at each tick, and immediately if a caller waits for a
/// change or acts on it. Any thread may read it; the rest is used only in the group's turns.
/// </summary>
/// <param name="changed">Called when the leader or the term changed, or when this member became ready to lead.</param>
internal sealed class StatusBoard(RaftCore core, EntryApplier applier, Action? changed)
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _nextOfMembers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReplicaStatus? _lastOfMembers;
    private int _waiting;
    private volatile bool _hasEnded;

    /// <summary>The last published status.</summary>
    public ReplicaStatus Status { get; private set; } = Read(core, applier.Applied, leadersLost: 0);

    /// <summary>Waits until the status meets a condition.</summary>
    /// <param name="completion">The group's completion, which faults with the error that stopped it.</param>
    /// <param name="isForMembers">Whether a change of only the indexes can wait for the next tick.</param>
    public async Task<ReplicaStatus> WaitForAsync(
        Func<ReplicaStatus, bool> wanted, Task completion, bool isForMembers, CancellationToken ct)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            while (true)
            {
                Task next = Volatile.Read(ref isForMembers ? ref _nextOfMembers : ref _next).Task;
                ReplicaStatus status = Status;
                if (wanted(status))
                {
                    return status;
                }

                if (completion.IsCompleted)
                {
                    await completion;
                }

                ObjectDisposedException.ThrowIf(_hasEnded, typeof(ReplicaGroup));
                await next.WaitAsync(ct);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Publishes the status if that is due.</summary>
    /// <param name="hasTicked">Whether a tick has passed since the last time.</param>
    public void Update(bool hasTicked)
    {
        bool areMembersSame = Status.Term == core.Term && Status.LeaderId == core.Leader && Status.Role == RoleOf(core.Role)
            && Status.IsReady == IsReady(core, applier.Applied) && ReferenceEquals(Status.Configuration, core.Configuration);
        if (!hasTicked && Volatile.Read(ref _waiting) == 0 && areMembersSame)
        {
            return;
        }

        bool hasLostLeader = Status.LeaderId != 0 && core.Leader == 0;
        ReplicaStatus status = Read(core, applier.Applied, Status.LeadersLost + (hasLostLeader ? 1 : 0));
        if (status.AppliedIndex != Status.AppliedIndex || status.Term != Status.Term
            || status.Role != Status.Role || status.LeaderId != Status.LeaderId || status.IsReady != Status.IsReady
            || status.CommitIndex != Status.CommitIndex || status.LastIndex != Status.LastIndex
            || !ReferenceEquals(status.Configuration, Status.Configuration)
            || !status.LagByMember.SequenceEqual(Status.LagByMember) || !status.Abstaining.SequenceEqual(Status.Abstaining))
        {
            bool isSameLead = status.Term == Status.Term && status.LeaderId == Status.LeaderId && status.IsReady == Status.IsReady;
            Status = status;
            if (!isSameLead)
            {
                changed?.Invoke();
            }

            Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        }

        if ((hasTicked || !areMembersSame) && !ReferenceEquals(_lastOfMembers, Status))
        {
            _lastOfMembers = Status;
            Interlocked.Exchange(ref _nextOfMembers, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        }
    }

    /// <summary>The group has stopped: the status shows no leader, and waiters are released.</summary>
    public void End()
    {
        Status = Status with { Role = ReplicaRole.Follower, LeaderId = 0, IsReady = false, LagByMember = new Dictionary<ulong, ulong>() };
        _hasEnded = true;
        _next.TrySetResult();
        _nextOfMembers.TrySetResult();
    }

    private static bool IsReady(RaftCore core, ulong applied) => core.Role == Role.Leader && applied >= core.TermStart;

    private static ReplicaStatus Read(RaftCore core, ulong applied, long leadersLost) => new(
        RoleOf(core.Role), core.Term, core.Leader, core.Configuration, core.LastIndex, core.Commit, applied)
    {
        IsReady = IsReady(core, applied),
        LeadersLost = leadersLost,
        LastTerm = core.LastTerm,
        Abstaining = [.. core.Abstaining],
        LagByMember = core.Members.ToDictionary(static m => m.Key, m => core.LastIndex - Math.Min(core.LastIndex, m.Value.Match)),
    };

    private static ReplicaRole RoleOf(Role role) =>
        role switch { Role.Leader => ReplicaRole.Leader, Role.Follower => ReplicaRole.Follower, _ => ReplicaRole.Candidate };
}

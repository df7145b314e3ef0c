using Skep.Raft;

namespace Skep.Store.Members;

/// <summary>The members of a consensus group: who they are, how they fare, and how to change them.</summary>
public sealed class GroupMembers
{
    private readonly ReplicaGroup _group;
    private readonly RaftHost _host;
    private Seen _seen;

    /// <param name="host">The log that it is in, which knows where members are reached.</param>
    public GroupMembers(ReplicaGroup group, RaftHost host)
    {
        (_group, _host) = (group, host);
        ReplicaStatus status = group.Status;
        _seen = new(status, Describe(status));
    }

    /// <summary>The members now.</summary>
    public MembersView View => Of(_group.Status);

    /// <summary>Per member how many entries it lacks on its disk, as a leader knows it; empty elsewhere.</summary>
    public IReadOnlyDictionary<ulong, ulong> LagEntries => _group.Status.LagByMember;

    /// <summary>Whether this member's disk is full. The others continue without its replica, and another member should lead.</summary>
    public bool IsDiskFull => _group.UntilFull.IsCompleted;

    /// <summary>Waits until the members are as wanted.</summary>
    /// <exception cref="ObjectDisposedException">The group is closed.</exception>
    public async Task<MembersView> WaitForAsync(Func<MembersView, bool> wanted, CancellationToken ct) =>
        Of(await _group.WaitForMembersAsync(status => wanted(Of(status)), ct));

    /// <summary>Catches up with everything that was committed before the call; false if no leader responds.</summary>
    /// <exception cref="ObjectDisposedException">The group is closed.</exception>
    public async Task<bool> TryCatchUpAsync(CancellationToken ct)
    {
        try
        {
            await WaitForAsync(static v => v.LeaderId != 0, ct);
            await _group.ReadIndexAsync(ct);
            return true;
        }
        catch (NotLeaderException)
        {
            return false;
        }
    }

    /// <summary>What this member, as leader, knows of all members; empty where it does not lead.</summary>
    public async Task<IReadOnlyList<MemberProgress>> ReadProgressAsync(CancellationToken ct) =>
    [
        .. from member in await _group.ReadProgressAsync(ct)
           let silence = TimeSpan.FromMilliseconds(member.SilentMs)
           select new MemberProgress(member.Id, member.LagEntries, silence, member.IsCaughtUp) { IsRecovering = member.IsRecovering },
    ];

    /// <summary>Whether a member is connected and responds to vote requests; also true if nothing was sent to it yet.</summary>
    public bool IsConnected(ulong member) => member == _host.Member.Id || _host.IsConnected(member);

    /// <summary>Where a member is reached. After a move the log still has the former address for a while.</summary>
    public string AddressOf(ClusterMember member)
    {
        return _host.AddressOf(member.Id) ?? member.Address;
    }

    /// <summary>Tells the others this member's new address. Only <see cref="ChangeAsync"/> writes it to the log.</summary>
    public void Move(string address) => _host.Move(address);

    /// <summary>Changes the members; returns when the leader has begun to.</summary>
    /// <exception cref="InvalidOperationException">This change is not possible, or not now; the message says why.</exception>
    public Task ChangeAsync(IEnumerable<ClusterMember> members, CancellationToken ct)
    {
        List<ClusterMember> all = [.. members];
        return _group.ChangeMembersAsync(Those(MemberKind.Voter), Those(MemberKind.Learner), ct);

        RaftMember[] Those(MemberKind kind) => [.. all.Where(m => m.Kind == kind).Select(static m => new RaftMember(m.Id, m.Address))];
    }

    /// <summary>Transfers the leadership to a member; returns when that one leads.</summary>
    /// <exception cref="InvalidOperationException">The other member did not accept it; the message has the reason.</exception>
    public Task TransferAsync(ulong member, CancellationToken ct) => _group.TransferAsync(member, ct);

    // Every incoming call reads it, so it is rebuilt only after a change.
    private MembersView Of(ReplicaStatus status)
    {
        Seen last = _seen;
        if (!ReferenceEquals(last.Status, status))
        {
            _seen = last = new(status, Describe(status));
        }
        return last.View;
    }

    private MembersView Describe(ReplicaStatus status)
    {
        RaftConfiguration c = status.Configuration;
        return new(
            _host.Member.Id,
            status.IsReady,
            status.Term,
            status.LeaderId,
            [
                .. c.Voters.Select(static m => new ClusterMember(m.Id, m.Address, MemberKind.Voter)),
                .. c.OutgoingVoters.Where(o => c.Voters.All(v => v.Id != o.Id)).Select(
                    static m => new ClusterMember(m.Id, m.Address, MemberKind.Leaving)),
                .. c.Learners.Select(static m => new ClusterMember(m.Id, m.Address, MemberKind.Learner)),
            ],
            status.LastIndex,
            status.CommitIndex,
            status.AppliedIndex)
        {
            LastTerm = status.LastTerm,
            Abstaining = status.Abstaining,
        };
    }

    private sealed record Seen(ReplicaStatus Status, MembersView View);
}

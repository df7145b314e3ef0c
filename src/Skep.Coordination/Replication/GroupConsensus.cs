using Skep.Raft;

namespace Skep.Coordination.Replication;

/// <summary><see cref="IConsensus"/> on a <see cref="ReplicaGroup"/>. There is no leader until the group is open.</summary>
internal sealed class GroupConsensus(ulong memberId) : IConsensus
{
    // A follower of an idle group acknowledges several heartbeats in this time.
    private const int MaxSilenceMs = 2_000;
    private ReplicaGroup? _group;
    private Learners _learners = Learners.None;
    private Task _snapshot = Task.CompletedTask;
    private (RaftConfiguration? Of, string Text) _members = (null, "");

    public ReplicaGroup? Group
    {
        get => Volatile.Read(ref _group);
        set => Volatile.Write(ref _group, value);
    }

    public GroupStatus GroupStatus => Group?.Status is { } status
        ? new GroupStatus(
            status.LeaderId, status.Term, status.IsReady, status.Configuration.Voters.Count, Observes(status.Configuration),
            status.LeadersLost)
        : default;

    public Learners Learners => GroupStatus.Leads ? Volatile.Read(ref _learners) : Learners.None;

    public string Members
    {
        get
        {
            RaftConfiguration? now = Group?.Status.Configuration;
            if (now is not null && !ReferenceEquals(now, _members.Of))
            {
                // ZooKeeper's clients refuse a line with the same port twice, and there is none for elections here.
                _members = (now, string.Join('\n', now.Voters.Select(static m => (m, "participant"))
                    .Concat(now.Learners.Select(static m => (m, "observer")))
                    .Select(static (m, n) => $"server.{n + 1}={m.m.Address}:0:{m.Item2}")));
            }
            return _members.Text;
        }
    }

    public string OwnAddress => Group?.Status.Configuration is { } now
        ? now.Voters.Concat(now.Learners).FirstOrDefault(m => m.Id == memberId)?.Address ?? ""
        : "";

    /// <summary>Refreshes <see cref="Learners"/>. Call it every second or two.</summary>
    public void LookAtLearners()
    {
        if (Group is { Status: { IsReady: true } status } group
            && status.Configuration.Voters.Count + status.Configuration.Learners.Count > 1)
        {
            _ = LookAtLearnersAsync(group, status.Configuration);
        }
    }

    public IReadOnlyList<ulong> Others => Group?.Status.Configuration is { } now
        ? [.. now.Voters.Concat(now.OutgoingVoters).Concat(now.Learners).Select(static m => m.Id).Distinct().Where(id => id != memberId)]
        : [];

    // Called for each batch of writes; there are a few learners at most, and usually none.
    private bool Observes(RaftConfiguration configuration)
    {
        foreach (RaftMember learner in configuration.Learners)
        {
            if (learner.Id == memberId)
            {
                return true;
            }
        }
        return false;
    }

    public void Propose(ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided)
    {
        if (Group is not { } group)
        {
            decided();
            return;
        }
        _ = ProposeAsync(group, command, awaitedBy, decided);
    }

    public void ProposeQueued() => Group?.ProposeQueued();

    public void ReadIndex(Action<bool> done)
    {
        if (Group is not { } group)
        {
            done(false);
            return;
        }
        _ = ReadIndexAsync(group, done);
    }

    public void TakeSnapshot()
    {
        if (Group is { } group && _snapshot.IsCompleted)
        {
            _snapshot = group.TakeSnapshotAsync();
        }
    }

    public void SendAside(ulong member, ReadOnlyMemory<byte> bytes) => Group?.SendAside(member, bytes.Span);

    private static async Task ProposeAsync(ReplicaGroup group, ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided)
    {
        // The member sees the outcome when the command is applied. If its writes are not there, it sends them again.
        Task proposal = group.EnqueueAsync(command, awaitedBy);
        await proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        decided();
    }

    private async Task LookAtLearnersAsync(ReplicaGroup group, RaftConfiguration members)
    {
        Task<IReadOnlyList<ReplicaProgress>> request = group.ReadProgressAsync();
        await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!request.IsCompletedSuccessfully)
        {
            // The group has ended.
            return;
        }
        List<ReplicaProgress> connected = [.. (await request).Where(
            s => s.Id != memberId && s.SilentMs < MaxSilenceMs)];
        int Synced(IReadOnlyList<RaftMember> of) => connected.Count(s => s.IsCaughtUp && of.Any(m => m.Id == s.Id));
        Volatile.Write(ref _learners, new Learners(connected.Count, Synced(members.Voters), Synced(members.Learners)));
    }

    private static async Task ReadIndexAsync(ReplicaGroup group, Action<bool> done)
    {
        Task read = group.ReadIndexAsync();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        done(read.IsCompletedSuccessfully);
    }
}

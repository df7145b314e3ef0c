using Skep.Coordination.Replication;
using Skep.Raft;
using Skep.Raft.Consensus;

namespace Skep.Simulation;

/// <summary>
/// The group as a member sees it, on a simulated node: what it is asked for is done a moment later, in the node's own turn.
/// </summary>
internal sealed class SimulatedConsensus(World world, SimulatedNode node, Mistake mistake) : IConsensus
{
    private const int HeldBackUs = 5_000;
    private readonly int _life = node.Life;
    private readonly Queue<(ReadOnlyMemory<byte> Command, ulong[] AwaitedBy, Action Decided)> _proposals = new();
    private readonly Queue<(ulong Index, Action Decided)> _waiting = new();
    private ulong _leadingTerm;
    private bool _isProposing;
    private RaftConfiguration? _told;

    public GroupStatus GroupStatus { get; private set; }

    public string Members { get; private set; } = "";

    public string OwnAddress => AddressOf(node.Id);

    public IReadOnlyList<ulong> Others => [];

    /// <summary>Since when there has been a leader, or none.</summary>
    public (bool HasLeader, long Us) LedSince { get; private set; } = (false, world.NowUs);

    /// <summary>The members as ZooKeeper's configuration has them.</summary>
    /// <param name="members">Who they are.</param>
    /// <param name="withClients">Whether with where each serves clients, which each says itself.</param>
    public static string TextOf(RaftConfiguration members, bool withClients) =>
        string.Join(
            '\n',
            members.Voters.Select(static m => (m.Id, Role: "participant"))
                .Concat(members.Learners.Select(static m => (m.Id, Role: "observer")))
                .Select(m => $"server.{m.Id}={AddressOf(m.Id)}:0:{m.Role}{(withClients ? ";" + ClientAddressOf(m.Id) : "")}"));

    public static string ClientAddressOf(ulong member) => $"10.0.0.{member}:2181";

    private static string AddressOf(ulong member) => $"10.0.0.{member}:4242";

    public required Action StatusChanged { get; init; }

    public void Propose(ReadOnlyMemory<byte> command, ulong[] awaitedBy, Action decided)
    {
        _proposals.Enqueue((command.ToArray(), awaitedBy, decided));
    }

    public void ProposeQueued()
    {
        if (_proposals.Count > 0)
        {
            AskToPropose(0);
        }
    }

    public void ReadIndex(Action<bool> done)
    {
        if (mistake == Mistake.ReadsWithoutBarrier)
        {
            Soon(() => done(true));
            return;
        }
        bool settled = false;
        Soon(() => node.ReadIndex(Settle));
        world.At(world.NowUs + 2000L * world.CoreOptions.ElectionTimeoutMs, node, _life, () => Settle(false));

        void Settle(bool admitted)
        {
            if (!settled)
            {
                settled = true;
                Soon(() => done(admitted));
            }
        }
    }

    public void SendAside(ulong member, ReadOnlyMemory<byte> bytes) => world.SendAside(node, member, bytes.ToArray());

    public void Applied(ulong index)
    {
        while (_waiting.TryPeek(out (ulong Index, Action Decided) first) && first.Index <= index)
        {
            Soon(_waiting.Dequeue().Decided);
        }
    }

    /// <summary>At the end of each of the node's turns.</summary>
    public void Look()
    {
        RaftCore core = node.Core;
        bool leads = core.Role == Role.Leader;
        if (_leadingTerm != (leads ? core.Term : 0))
        {
            _leadingTerm = leads ? core.Term : 0;
            while (_waiting.TryDequeue(out (ulong Index, Action Decided) lost))
            {
                Soon(lost.Decided);
            }
        }
        bool hasLeader = leads || core.Leader != 0;
        if (hasLeader != LedSince.HasLeader)
        {
            LedSince = (hasLeader, world.NowUs);
        }
        TellMembers(core.Configuration);
        var status = new GroupStatus(
            core.Leader,
            core.Term,
            leads && node.Applied >= core.TermStart,
            core.Configuration.Voters.Count,
            core.Configuration.Learners.Any(l => l.Id == node.Id),
            GroupStatus.LeadersLost + (GroupStatus.LeaderId != 0 && core.Leader == 0 ? 1 : 0));
        if (status != GroupStatus)
        {
            GroupStatus = status;
            world.At(world.NowUs + world.Random.Next(2_000), node, _life, StatusChanged);
        }
    }

    private void TellMembers(RaftConfiguration now)
    {
        if (!ReferenceEquals(now, _told) && (mistake != Mistake.MembersNotTold || _told is null))
        {
            _told = now;
            Members = TextOf(now, withClients: false);
        }
    }

    private void Soon(Action act) => world.At(world.NowUs, node, _life, act);

    private void AskToPropose(int afterUs)
    {
        if (!_isProposing)
        {
            _isProposing = true;
            world.At(world.NowUs + afterUs, node, _life, () =>
            {
                _isProposing = false;
                Propose();
            });
        }
    }

    private void Propose()
    {
        while (_proposals.TryPeek(out (ReadOnlyMemory<byte> Command, ulong[] AwaitedBy, Action Decided) next))
        {
            ProposalResult result = node.Propose(next.Command);
            if (result.Status is ProposalStatus.Transferring or ProposalStatus.TooMuchInFlight)
            {
                AskToPropose(HeldBackUs);
                return;
            }
            _proposals.Dequeue();
            if (result.Status == ProposalStatus.Accepted)
            {
                _waiting.Enqueue((result.FirstIndex, next.Decided));
                Array.ForEach(next.AwaitedBy, node.Core.NotifyOfCommitAtOnce);
            }
            else
            {
                Soon(next.Decided);
            }
        }
    }
}

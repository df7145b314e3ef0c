using System.Globalization;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Manager.Membership;

/// <summary>Connects to a joining member as the leader would; throws on failure.</summary>
/// <param name="address">Its advertised host:port.</param>
public delegate Task ReachMember(ulong memberId, string address, CancellationToken ct);

/// <summary>
/// Adds managers to the group. A reachable joiner becomes a learner immediately, and a voter once it has caught up. Served by the leader.
/// </summary>
public sealed partial class RaftMembershipService(
    ClusterStore store,
    GroupMembers members,
    ManagerRoster roster,
    AwaitedManagers awaited,
    ReachMember reach,
    ILogger<RaftMembershipService> logger) : RaftMembership.RaftMembershipBase
{
    /// <summary>
    /// gRPC header with the joiner's id in the group, hexadecimal. Only Skep's managers send it, and only they share its log.
    /// </summary>
    public const string MemberIdHeader = "skep-member-id";

    private static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(5);

    public override async Task<JoinResponse> Join(JoinRequest request, ServerCallContext context)
    {
        CallerIdentity caller = context.Caller();
        try
        {
            return await JoinAsync(request, context, caller);
        }
        catch (RpcException e)
        {
            awaited.Note(caller.NodeId, e.Status.Detail);
            throw;
        }
    }

    public override Task<LeaveResponse> Leave(LeaveRequest request, ServerCallContext context) =>
        throw Refusal.Precondition("to remove a manager, demote it: swarmctl node demote NODE");

    private async Task<JoinResponse> JoinAsync(JoinRequest request, ServerCallContext context, CallerIdentity caller)
    {
        ClusterMember joiner = Joiner(request, context, caller);
        Node node = store.Read(view => view.Get<Node>(caller.NodeId))
            ?? throw Refusal.NotFound($"node {caller.NodeId} not found");
        if (node.Spec?.DesiredRole != NodeRole.Manager)
        {
            throw Refusal.Precondition($"node {node.Id} does not have the manager role: promote it first");
        }
        FormatUpgrade.CheckNewManager(store.Format, node.Id, context.RequestHeaders.GetValue(SkepMark.Header));
        await ReachAsync(joiner, context.CancellationToken);
        await AddAsync(node.Id, joiner, context.CancellationToken);
        return new JoinResponse
        {
            RaftId = joiner.Id,
            Members = { members.View.Members.Select(m => new RaftMember { RaftId = m.Id, Addr = m.Address }) },
        };
    }

    private static ClusterMember Joiner(JoinRequest request, ServerCallContext context, CallerIdentity caller)
    {
        string text = context.RequestHeaders.FirstOrDefault(h => h.Key == MemberIdHeader && !h.IsBinary)?.Value ?? "";
        if (!ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong id) || !MemberIds.IsOf(id, caller.NodeId))
        {
            throw Refusal.Precondition(
                $"only a Skep node can join the managers: the header {MemberIdHeader} is not a member id of node {caller.NodeId}");
        }
        return request.Addr.Length == 0
            ? throw Refusal.Invalid("addr is missing: specify the address at which the other managers can reach this one")
            : new ClusterMember(id, request.Addr, MemberKind.Learner);
    }

    private async Task ReachAsync(ClusterMember joiner, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ReachTimeout);
        try
        {
            await reach(joiner.Id, joiner.Address, timeout.Token);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            string why = e is OperationCanceledException ? $"no response within {ReachTimeout.TotalSeconds} s" : e.Message;
            throw Refusal.Precondition(
                $"the leader cannot reach the joining manager at {joiner.Address}: {why}; set an address that the other managers can "
                + "reach with --advertise-remote-api");
        }
    }

    private async Task AddAsync(string nodeId, ClusterMember joiner, CancellationToken ct)
    {
        MembersView view = members.View;
        ClusterMember? known = view.OfNode(nodeId);
        if (known is { Kind: MemberKind.Leaving })
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"node {nodeId} is being removed from the managers; try again"));
        }
        if (known?.Id == joiner.Id && known.Address == joiner.Address)
        {
            return;
        }
        if (known is null && roster.FullReason is { } full)
        {
            throw Refusal.Precondition(full);
        }

        // A node that lost its log rejoins with a new member id; its old member has no log and can never vote again.
        IEnumerable<ClusterMember> others = view.Members.Where(m => m.Kind != MemberKind.Leaving && !MemberIds.IsOf(m.Id, nodeId));
        ClusterMember added = known?.Id == joiner.Id ? joiner with { Kind = known.Kind } : joiner;
        try
        {
            await members.ChangeAsync([.. others, added], ct);
            await members.WaitForAsync(v => !v.IsLeading || v.Find(joiner.Id)?.Address == joiner.Address, ct);
        }
        catch (InvalidOperationException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, e.Message));
        }
        LogJoined(nodeId, joiner.Id, joiner.Address);
    }

    [LoggerMessage(
        EventId = 1201,
        Level = LogLevel.Information,
        Message = "Node {NodeId} joined as manager {MemberId:x} at {Address}; it becomes a voter once it has caught up")]
    private partial void LogJoined(string nodeId, ulong memberId, string address);
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Certificates;
using Skep.Manager.Orchestration;
using Skep.Specs.Validation;
using Skep.Manager.Pins;
using Skep.Store;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Skep.Manager.Control;

public sealed partial class ControlService
{
    // The transaction that removes a node also marks its tasks as orphaned, up to this many.
    private const int OrphansInOneTransaction = ClusterStore.MaxChanges - 8;

    public override Task<GetNodeResponse> GetNode(GetNodeRequest request, ServerCallContext context)
    {
        if (request.NodeId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        Node node = _store.Read(view => view.Get<Node>(request.NodeId)) ?? throw NodeNotFound(request.NodeId);
        return Task.FromResult(new GetNodeResponse { Node = WithManagerStatus(node) });
    }

    public override Task<ListNodesResponse> ListNodes(ListNodesRequest request, ServerCallContext context)
    {
        ListNodesRequest.Types.Filters? f = request.Filters;
        return Task.FromResult(new ListNodesResponse
        {
            Nodes =
            {
                List<Node>(n =>
                    Matching.OneOf(n.Description?.Hostname ?? "", f?.Names)
                    && Matching.StartsWithOneOf(n.Description?.Hostname ?? "", f?.NamePrefixes)
                    && Matching.StartsWithOneOf(n.Id, f?.IdPrefixes)
                    && Matching.HasLabels(n.Description?.Engine?.Labels, f?.Labels)
                    && Matching.HasLabels(n.Spec?.Annotations?.Labels, f?.NodeLabels)
                    && Matching.OneOf(n.Role, f?.Roles)
                    && Matching.OneOf(n.Spec?.Membership ?? default, f?.Memberships))
                    .Select(WithManagerStatus),
            },
        });
    }

    public override async Task<UpdateNodeResponse> UpdateNode(UpdateNodeRequest request, ServerCallContext context)
    {
        if (request.NodeId.Length == 0 || request.NodeVersion is null || request.Spec is null)
        {
            throw Refusal.Invalid();
        }
        CheckNodeSpec(request.Spec);
        Node? node = null;
        await WriteAsync(
            tx =>
            {
                Node stored = tx.Get<Node>(request.NodeId) ?? throw NodeNotFound(request.NodeId);
                CheckRoleChange(tx, stored, request.Spec);
                node = ToChange(stored, request.NodeVersion);
                node.Spec = request.Spec.Clone();
                tx.Update(node);
                StoredMoves.FollowAvailability(tx, stored, node, _time.GetUtcNow());
            },
            context);
        LogChange("node", request.NodeId, request.NodeId, "updated");
        return new UpdateNodeResponse { Node = WithManagerStatus(node!) };
    }

    public override async Task<RemoveNodeResponse> RemoveNode(RemoveNodeRequest request, ServerCallContext context)
    {
        if (request.NodeId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        List<string> orphans = [];
        int atOnce = 0;
        await WriteAsync(
            tx =>
            {
                Node node = tx.Get<Node>(request.NodeId) ?? throw NodeNotFound(request.NodeId);
                CheckRemoval(node, request.Force);
                Cluster cluster = ClusterObject.Find(tx)?.Clone()
                    ?? throw new RpcException(new Status(StatusCode.Internal, "could not fetch cluster object"));
                NodeBlacklist.Add(cluster, node, _time.GetUtcNow());
                tx.Update(cluster);
                int notes = UnreportedWrites.NoteRemoval(tx, node, _time.GetUtcNow(), maxServices: OrphansInOneTransaction);
                atOnce = OrphansInOneTransaction - notes;
                orphans = [.. tx.TasksByNode(node.Id).Where(IsLive).Select(t => t.Id)];
                foreach (string id in orphans.Take(atOnce))
                {
                    Orphan(tx, id);
                }
                tx.Remove<Node>(node.Id);
                StoredMoves.Drains.Remove(tx, node.Id);
                StoredVolumes.Inventories.Remove(tx, node.Id);
                ClonedNodes.Forget(tx, node.Id);
            },
            context);
        await _store.BatchAsync(orphans.Skip(atOnce), Orphan);
        LogChange("node", request.NodeId, request.NodeId, "removed");
        return new RemoveNodeResponse();
    }

    private static RpcException NodeNotFound(string id) => Refusal.NotFound($"node {id} not found");

    private static void CheckNodeSpec(NodeSpec spec)
    {
        var errors = new SpecErrors();
        errors.CheckKnown(spec.Availability, "availability", "NodeSpec: availability");
        errors.CheckKnown(spec.DesiredRole, "desired_role", "NodeSpec: desired role");
        errors.CheckKnown(spec.Membership, "membership", "NodeSpec: membership");
        errors.ThrowFirst();
    }

    private void CheckRoleChange(WriteTransaction view, Node node, NodeSpec wanted)
    {
        NodeRole desired = node.Spec?.DesiredRole ?? NodeRole.Worker;
        if (desired == NodeRole.Manager && wanted.DesiredRole == NodeRole.Worker)
        {
            // Managers that will be demoted still have the role for a while, so only those that will stay count.
            if (!view.List<Node>().Any(n => n.Id != node.Id && n.Spec?.DesiredRole == NodeRole.Manager && _members.Find(n.Id) is not null))
            {
                throw Refusal.Precondition("attempting to demote the last manager of the swarm");
            }
            // A node that was promoted but does not take part in consensus yet can always be demoted; SwarmKit refuses this.
            if (!_members.CanLose(node.Id))
            {
                throw Refusal.Precondition("can't remove member from the raft: this would result in a loss of quorum");
            }
        }
        else if (desired == NodeRole.Worker && wanted.DesiredRole == NodeRole.Manager && !SkepMark.IsOn(node))
        {
            throw Refusal.Precondition(
                $"node {node.Id} cannot become a manager: it does not run Skep's swarmd, and managers of different products cannot "
                + "share a Raft log; join it with Skep's swarmd first");
        }
        else if (desired == NodeRole.Worker && wanted.DesiredRole == NodeRole.Manager && _members.FullReason is { } reason)
        {
            throw Refusal.Precondition($"node {node.Id} cannot become a manager: {reason}");
        }
        else if (desired == NodeRole.Worker && wanted.DesiredRole == NodeRole.Manager)
        {
            Membership.FormatUpgrade.CheckNewManager(_store.Format, node.Id, SkepMark.VersionOf(node));
        }
    }

    private void CheckRemoval(Node node, bool force)
    {
        if ((node.Spec?.DesiredRole == NodeRole.Manager || node.Role == NodeRole.Manager) && _members.Find(node.Id) is not null)
        {
            throw Refusal.Precondition(
                $"node {node.Id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal");
        }
        if (!force && node.Status?.State == NodeStatus.Types.State.Ready)
        {
            throw Refusal.Precondition($"node {node.Id} is not down and can't be removed");
        }
    }

    private static bool IsLive(SwarmTask task) => (task.Status?.State ?? TaskState.New) < TaskState.Complete;

    // No agent will report the task's end. It would count as running, and keep its network and its name, for ever.
    private void Orphan(WriteTransaction tx, string taskId)
    {
        if (tx.Get<SwarmTask>(taskId) is { } stored && IsLive(stored))
        {
            SwarmTask task = stored.Clone();
            task.Status = new()
            {
                State = TaskState.Orphaned,
                Timestamp = Timestamp.FromDateTimeOffset(_time.GetUtcNow()),
                Message = "the node was removed from the cluster",
            };
            tx.Update(task);
        }
    }

    private Node WithManagerStatus(Node node)
    {
        ManagerStatus? status = _members.Find(node.Id);
        string? why = status is null && node.Status is { Message.Length: 0 } ? _awaited.WhyNot(node) : null;
        if (status is null && why is null)
        {
            return node;
        }
        Node shown = node.Clone();
        shown.ManagerStatus = status;
        if (why is not null)
        {
            shown.Status.Message = $"is not a manager yet: {why}";
        }
        return shown;
    }
}

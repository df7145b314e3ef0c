using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Grpc.Core;
using Skep.Api;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;

namespace Skep.Manager.Tests.Control;

public sealed class NodeTests : IDisposable
{
    private readonly ControlCluster _cluster = new();

    [Fact]
    public async Task Availability_is_set_in_the_version_that_was_read()
    {
        Node node = Worker("n1");
        Node drained = await Update(node, s => s.Availability = Availability.Drain);
        Assert.Equal(Availability.Drain, _cluster.Get<Node>("n1").Spec.Availability);
        await ControlCluster.Refused(
            StatusCode.Unknown, "update out of sequence", () => Update(node, s => s.Availability = Availability.Pause));
        await Update(drained, s => s.Availability = Availability.Active);
    }

    [Fact]
    public async Task Managers_are_shown_with_their_standing()
    {
        Worker("n1");
        RepeatedField<Node> nodes = (await _cluster.Api.ListNodes(new(), null!)).Nodes;
        Assert.Equal(
            RaftMemberStatus.Types.Reachability.Reachable, nodes.Single(n => n.Id == ControlCluster.ManagerId).ManagerStatus.Reachability);
        Assert.Null(nodes.Single(n => n.Id == "n1").ManagerStatus);
        Assert.True((await _cluster.Api.GetNode(new() { NodeId = ControlCluster.ManagerId }, null!)).Node.ManagerStatus.Leader);
        Assert.Null(_cluster.Get<Node>(ControlCluster.ManagerId).ManagerStatus);
    }

    [Fact]
    public async Task Filters_all_apply()
    {
        Worker("n1", "alpha");
        Worker("n2", "beta");
        Assert.Equal(["n1"], await Ids(new() { Names = { "alpha" } }));
        Assert.Equal(["n2"], await Ids(new() { NamePrefixes = { "be" } }));
        Assert.Equal(["n1", "n2"], await Ids(new() { IdPrefixes = { "n" } }));
        Assert.Equal([ControlCluster.ManagerId], await Ids(new() { Roles = { NodeRole.Manager } }));
        Assert.Equal(["n2"], await Ids(new() { Labels = { ["of"] = "beta" } }));
        Assert.Equal(["n1"], await Ids(new() { NodeLabels = { ["named"] = "alpha" } }));
        Assert.Equal(["n1", "n2"], await Ids(new() { Memberships = { NodeSpec.Types.Membership.Pending } }));
        Assert.Empty(await Ids(new() { Names = { "alpha" }, IdPrefixes = { "n2" } }));
    }

    [Fact]
    public Task The_last_manager_cannot_be_demoted() => ControlCluster.Refused(
        StatusCode.FailedPrecondition,
        "attempting to demote the last manager of the swarm",
        () => Update(_cluster.Get<Node>(ControlCluster.ManagerId), s => s.DesiredRole = NodeRole.Worker));

    [Fact]
    public async Task Of_managers_demoted_one_after_the_other_the_last_that_is_to_stay_cannot_be()
    {
        foreach (string id in (string[])["n1", "n2"])
        {
            Worker(id, role: NodeRole.Manager);
            _cluster.Members[id] = true;
        }
        _cluster.Members[ControlCluster.ManagerId] = true;
        await Update(_cluster.Get<Node>("n1"), s => s.DesiredRole = NodeRole.Worker);
        await Update(_cluster.Get<Node>(ControlCluster.ManagerId), s => s.DesiredRole = NodeRole.Worker);

        // None has left yet, and the group could do without any one of them.
        Assert.Equal(3, (await Ids(new() { Roles = { NodeRole.Manager } })).Count);
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition,
            "attempting to demote the last manager of the swarm",
            () => Update(_cluster.Get<Node>("n2"), s => s.DesiredRole = NodeRole.Worker));

        // Nor does one count that was promoted and does not take part yet.
        Worker("n3", role: NodeRole.Manager);
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition,
            "attempting to demote the last manager of the swarm",
            () => Update(_cluster.Get<Node>("n2"), s => s.DesiredRole = NodeRole.Worker));
        _cluster.Members["n3"] = true;
        await Update(_cluster.Get<Node>("n2"), s => s.DesiredRole = NodeRole.Worker);
    }

    [Fact]
    public async Task A_manager_the_others_need_cannot_be_demoted()
    {
        Node second = Worker("n1", role: NodeRole.Manager);
        _cluster.Members["n1"] = false;
        await ControlCluster.Refused(
            StatusCode.FailedPrecondition,
            "can't remove member from the raft: this would result in a loss of quorum",
            () => Update(second, s => s.DesiredRole = NodeRole.Worker));
        _cluster.Members["n1"] = true;
        await Update(second, s => s.DesiredRole = NodeRole.Worker);
        Assert.Equal(NodeRole.Worker, _cluster.Get<Node>("n1").Spec.DesiredRole);
    }

    [Fact]
    public async Task A_promoted_node_that_does_not_manage_yet_is_shown_with_the_reason_and_can_be_demoted_again()
    {
        Node node = Worker("n1", role: NodeRole.Manager);
        Assert.StartsWith("is not a manager yet: it has not requested", await Message(), StringComparison.Ordinal);
        _cluster.Awaited.Note("n1", "its disk is full");
        Assert.Equal("is not a manager yet: its disk is full", await Message());

        await Update(node, s => s.DesiredRole = NodeRole.Worker);
        Assert.Equal(NodeRole.Worker, _cluster.Get<Node>("n1").Spec.DesiredRole);
        Assert.Empty(await Message());

        async Task<string> Message() => (await _cluster.Api.GetNode(new() { NodeId = "n1" }, null!)).Node.Status.Message;
    }

    [Fact]
    public async Task Promotion_is_refused_with_the_reason_while_no_further_manager_can_take_part()
    {
        Node node = Worker("n1");
        _cluster.Change<Node>(
            "n1", n => n.Description = new() { Engine = new() { Labels = { [SkepMark.EngineLabel] = SkepMark.Version } } });
        _cluster.FullReason = "one manager is enough";
        await ControlCluster.RefusedAbout(
            StatusCode.FailedPrecondition,
            "one manager is enough",
            () => Update(_cluster.Get<Node>(node.Id), s => s.DesiredRole = NodeRole.Manager));
    }

    [Fact]
    public async Task Only_a_Skep_node_becomes_a_manager()
    {
        Node docker = Worker("n1");
        await ControlCluster.RefusedAbout(
            StatusCode.FailedPrecondition, "node n1 cannot become a manager", () => Update(docker, s => s.DesiredRole = NodeRole.Manager));
        _cluster.Change<Node>("n1", n => n.Description.Engine.Labels[SkepMark.EngineLabel] = "0.1.0");
        await Update(_cluster.Get<Node>("n1"), s => s.DesiredRole = NodeRole.Manager);
    }

    [Fact]
    public async Task A_ready_node_is_not_removed_unless_forced()
    {
        Worker("n1");
        await ControlCluster.Refused(StatusCode.FailedPrecondition, "node n1 is not down and can't be removed", () => Remove("n1"));
        await Remove("n1", force: true);
        await ControlCluster.Refused(StatusCode.NotFound, "node n1 not found", () => Remove("n1"));
    }

    [Fact]
    public async Task A_removed_node_s_certificate_is_kept_out_and_its_tasks_are_orphaned()
    {
        Worker("n1", state: NodeStatus.Types.State.Down);
        _cluster.Add(
            new SwarmTask { Id = "t1", NodeId = "n1", Spec = new() { Attachment = new() }, Status = new() { State = TaskState.Running } });
        _cluster.Add(
            new SwarmTask { Id = "t2", NodeId = "n1", Spec = new() { Container = new() }, Status = new() { State = TaskState.Running } });
        _cluster.Add(
            new SwarmTask { Id = "t3", NodeId = "n1", Spec = new() { Container = new() }, Status = new() { State = TaskState.Failed } });
        await Remove("n1");
        Assert.Contains("n1", _cluster.Cluster.BlacklistedCertificates.Keys);
        Assert.Equal(TaskState.Orphaned, _cluster.Get<SwarmTask>("t1").Status.State);
        Assert.Equal(TaskState.Orphaned, _cluster.Get<SwarmTask>("t2").Status.State);
        Assert.Equal(TaskState.Failed, _cluster.Get<SwarmTask>("t3").Status.State);
    }

    [Fact]
    public Task A_manager_is_not_removed_even_by_force() => ControlCluster.Refused(
        StatusCode.FailedPrecondition,
        $"node {ControlCluster.ManagerId} is a cluster manager and is a member of the raft cluster. It must be demoted to "
        + "worker before removal",
        () => Remove(ControlCluster.ManagerId, force: true));

    [Fact]
    public async Task A_request_must_name_its_object()
    {
        await ControlCluster.Refused(StatusCode.InvalidArgument, "invalid argument", () => _cluster.Api.GetNode(new(), null!));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument, "invalid argument", () => _cluster.Api.UpdateNode(new() { NodeId = "x", Spec = new() }, null!));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            "invalid argument",
            () => _cluster.Api.UpdateNode(new() { NodeId = "x", NodeVersion = new() }, null!));
        await ControlCluster.Refused(StatusCode.InvalidArgument, "invalid argument", () => Remove(""));
        await ControlCluster.Refused(StatusCode.NotFound, "node x not found", () => _cluster.Api.GetNode(new() { NodeId = "x" }, null!));
    }

    public void Dispose() => _cluster.Dispose();

    private Node Worker(
        string id, string? hostname = null, NodeRole role = NodeRole.Worker, NodeStatus.Types.State state = NodeStatus.Types.State.Ready)
    {
        _cluster.Add(new Node
        {
            Id = id,
            Role = role,
            Spec = new() { DesiredRole = role, Annotations = new() { Labels = { ["named"] = hostname ?? id } } },
            Status = new() { State = state },
            Description = new()
            {
                Hostname = hostname ?? id,
                Engine = new() { EngineVersion = "20.10", Labels = { ["of"] = hostname ?? id } },
            },
        });
        return _cluster.Get<Node>(id);
    }

    private async Task<Node> Update(Node node, Action<NodeSpec> change)
    {
        NodeSpec spec = node.Spec.Clone();
        change(spec);
        return (await _cluster.Api.UpdateNode(new() { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = spec }, null!)).Node;
    }

    private Task Remove(string id, bool force = false) => _cluster.Api.RemoveNode(new() { NodeId = id, Force = force }, null!);

    private async Task<List<string>> Ids(ListNodesRequest.Types.Filters filters) =>
        [.. (await _cluster.Api.ListNodes(new() { Filters = filters }, null!)).Nodes.Select(n => n.Id)];
}

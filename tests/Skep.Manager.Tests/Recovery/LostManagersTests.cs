using Docker.Swarmkit.V1;
using Skep.Identity.Authorization;
using Skep.Manager.Orchestration;
using Skep.Manager.Recovery;
using Skep.Manager.Tests.Control;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Tests.Recovery;

/// <summary>What happens to managers that a recovery dropped.</summary>
public sealed class LostManagersTests : IDisposable
{
    private const string Lost = "lost00000000000000000000a1";
    private const string Learning = "learning0000000000000000a1";
    private const string Worker = "worker000000000000000000a1";
    private const string Promoted = "promoted0000000000000000a1";

    private static readonly ulong[] GivenUp = [MemberIds.OfBootstrapper(Lost), MemberIds.OfBootstrapper(Learning)];
    private readonly ControlCluster _cluster = new();

    public LostManagersTests()
    {
        _cluster.Add(NewNode(Lost, NodeRole.Manager, NodeRole.Manager));
        _cluster.Add(NewNode(Learning, NodeRole.Worker, NodeRole.Manager));
        _cluster.Add(NewNode(Worker, NodeRole.Worker, NodeRole.Worker));
        _cluster.Add(NewNode(Promoted, NodeRole.Worker, NodeRole.Manager));
        _cluster.Add(
            new SwarmTask { Id = "runs", NodeId = Lost, Status = new() { State = TaskState.Running }, DesiredState = TaskState.Running });
        _cluster.Add(
            new SwarmTask
            {
                Id = "ended",
                NodeId = Lost,
                Status = new() { State = TaskState.Complete },
                DesiredState = TaskState.Shutdown,
            });
        _cluster.Add(
            new SwarmTask
            {
                Id = "elsewhere",
                NodeId = Worker,
                Status = new() { State = TaskState.Running },
                DesiredState = TaskState.Running,
            });
    }

    [Fact]
    public async Task Their_nodes_go_and_their_certificates_count_no_more_while_workers_stay()
    {
        IReadOnlyList<Node> dropped = await DropAsync(ControlCluster.ManagerId);

        Assert.Equal([Learning, Lost], dropped.Select(n => n.Id).Order(StringComparer.Ordinal));
        Assert.Equal(
            [ControlCluster.ManagerId, Promoted, Worker],
            _cluster.Store.Read(v => v.List<Node>().Select(n => n.Id).Order(StringComparer.Ordinal).ToList()));
        var membership = ClusterMembership.Of(_cluster.Cluster);
        Assert.Equal((true, true, false), (membership.IsRemoved(Lost), membership.IsRemoved(Learning), membership.IsRemoved(Worker)));
    }

    [Fact]
    public async Task Their_tasks_are_told_lost_so_that_others_take_their_place()
    {
        await DropAsync(ControlCluster.ManagerId);

        Assert.Equal(TaskState.Orphaned, _cluster.Get<SwarmTask>("runs").Status.State);
        Assert.Equal(TaskState.Complete, _cluster.Get<SwarmTask>("ended").Status.State);
        Assert.Equal(TaskState.Running, _cluster.Get<SwarmTask>("elsewhere").Status.State);
    }

    [Fact]
    public async Task Volume_operations_end_and_pins_count_as_restored_because_the_store_may_be_behind()
    {
        var volume = new StoredVolume { Name = "data", Copies = { new StoredVolumeCopy { NodeId = Worker } } };
        await _cluster.Store.UpdateAsync(tx =>
        {
            StoredVolumes.Put(tx, volume);
            StoredVolumes.Operations.Put(tx, "queued", new StoredVolumeOperation());
        });

        await DropAsync(ControlCluster.ManagerId);

        Assert.Empty(_cluster.Store.Read(static view => StoredVolumes.Operations.All(view).ToList()));
        Assert.True(_cluster.Store.Read(static view => StoredVolumes.Find(view, "data"))!.Copies.Single().IsRestored);
    }

    [Fact]
    public async Task It_can_be_repeated()
    {
        await DropAsync(ControlCluster.ManagerId);
        ulong version = _cluster.Store.Version;

        Assert.Empty(await DropAsync(ControlCluster.ManagerId));
        Assert.Equal(version, _cluster.Store.Version);
    }

    [Fact]
    public async Task Nobody_is_dropped_where_the_recovery_did_not_take_place() =>
        Assert.Empty(await DropAsync(ControlCluster.ManagerId, Lost));

    [Fact]
    public async Task A_manager_that_joined_since_stays()
    {
        _cluster.Add(NewNode("joined000000000000000000a1", NodeRole.Manager, NodeRole.Manager));

        await DropAsync(ControlCluster.ManagerId, "joined000000000000000000a1");

        Assert.NotNull(_cluster.Get<Node>("joined000000000000000000a1"));
    }

    public void Dispose() => _cluster.Dispose();

    private Task<IReadOnlyList<Node>> DropAsync(params string[] members)
    {
        var view = new MembersView(
            1, true, 3, 1, [.. members.Select(n => new ClusterMember(MemberIds.OfBootstrapper(n), "", MemberKind.Voter))], 9, 9, 9);
        return LostManagers.DropAsync(
            _cluster.Store, view, ControlCluster.ManagerId, GivenUp, _cluster.Time, TestContext.Current.CancellationToken);
    }

    private static Node NewNode(string id, NodeRole role, NodeRole desired) =>
        new() { Id = id, Role = role, Spec = new() { DesiredRole = desired, Membership = NodeSpec.Types.Membership.Accepted } };
}

using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Orchestration;

namespace Skep.Manager.Tests.Volumes;

/// <summary>Without the real scheduler, the cluster places tasks as an earlier release does: it knows nothing of volumes.</summary>
public sealed class Volumes_of_existing_services : VolumeCluster
{
    public Volumes_of_existing_services() => Cluster.HasScheduler = false;

    [Fact]
    public async Task A_running_task_gives_the_volume_its_node()
    {
        Crowd("n1");
        string node = Start();
        Crowd(node);
        Cluster.HasScheduler = true;

        Assert.Equal(node, Redeploy());
        Assert.Equal([$"{node} db"], await CopiesAsync());
    }

    [Fact]
    public void So_does_the_last_task_that_ran()
    {
        Crowd("n1");
        string node = Start();
        Crowd(node);
        string crashing = Cluster.Running(Db)[0].Id;
        Cluster.FateOf = t => t.Id == crashing ? new(FateKind.Fails, TimeSpan.Zero) : Fate.Runs;
        Cluster.RunUntil(() => Cluster.Running(Db).Count == 0, "the task fails");
        Cluster.HasScheduler = true;

        Assert.Equal(node, NodeOf());
    }

    [Fact]
    public async Task Services_that_use_one_name_on_different_nodes_each_keep_their_data()
    {
        (string a, string b) = (Start("a"), Start("b"));
        Assert.NotEqual(a, b);
        Crowd(a);
        Crowd(b);
        Cluster.HasScheduler = true;

        Assert.Equal((a, b), (Redeploy("a"), Redeploy("b")));
        Assert.Equal([$"{a} a", $"{b} b"], (await CopiesAsync()).Order());
        Remove("b");
        Assert.Equal(b, Start("b"));
        Assert.Contains(
            "with --node", await RefusalAsync(Grpc.Core.StatusCode.InvalidArgument, () => ReleaseAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_task_that_an_earlier_leader_has_moved_keeps_the_data_that_it_uses()
    {
        string first = Start();
        Assert.Equal([$"{first} db"], await CopiesAsync());
        Crowd(first);
        string second = Redeploy();
        Assert.NotEqual(first, second);
        Cluster.HasScheduler = true;

        Assert.Equal(second, Redeploy());
        Assert.Equal([$"{second} db", $"{first} released"], await CopiesAsync());
    }

    [Fact]
    public async Task Several_replicas_on_one_name_get_no_record_and_still_move()
    {
        Create(replicas: 2);
        Cluster.RunUntilRunning(2, Db);
        Cluster.HasScheduler = true;

        Cluster.Set("n1", NodeSpec.Types.Availability.Drain);

        Cluster.RunUntil(() => Cluster.Running(Db).Count(static t => t.NodeId != "n1") == 2, "the task of n1 moves");
        Assert.Empty((await Volumes.List(new(), null!)).Volumes);
    }
}

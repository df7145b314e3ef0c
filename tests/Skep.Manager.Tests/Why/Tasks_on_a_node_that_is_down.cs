using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Support;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;
using NodeHealth = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Why;

public sealed class Tasks_on_a_node_that_is_down : WatchedCluster
{
    private ServiceExplanation Why => Explainer.WhyService(new() { Service = "web" }, null!).Result.Service;

    [Fact]
    public async Task Are_lost_and_their_service_waits_if_they_cannot_move()
    {
        Deploy(Scale(1) + Constrain("node.id==n2"));
        Assert.Equal("Running 1/1, 0 lost", Standing());

        Become(NodeHealth.Down);

        Assert.Equal("Waiting 0/1, 1 lost", Standing());
        Assert.Equal(
            new() { ServiceId = "web", DesiredTasks = 1, LostTasks = 1, State = ServiceRow.Types.State.Waiting },
            (await Rows.Counts(new(), null!)).Services.Single());
        ClusterStatusResponse status = await Explainer.ClusterStatus(new(), null!);
        Assert.Equal((0UL, 1UL), (status.TasksRunning, status.TasksLost));
        TaskRow lost = Assert.Single((await Rows.Tasks(new() { ServiceId = "web", Search = "lost" }, null!)).Rows);
        Assert.Equal((true, false, Kind.NodeDown), (lost.Lost, lost.AsDesired, lost.Reason.Kind));
        Assert.Empty((await Rows.Tasks(new() { ServiceId = "web", Search = "running" }, null!)).Rows);
        Assert.Contains(Why.Reasons, r => r.Kind == Kind.NodeDown);
        Assert.DoesNotContain(Why.Reasons, r => r.Kind == Kind.Backoff);
    }

    [Fact]
    public void Do_not_keep_a_healed_service_from_being_running()
    {
        Deploy(Scale(4));

        Become(NodeHealth.Down);

        Assert.Equal("Running 4/4, 2 lost", Standing());
        Assert.True(Why.Converged);
        Assert.Equal("n2 is DOWN and has 2 lost tasks", Assert.Single(Why.Reasons).Summary);

        Become(NodeHealth.Ready);
        Assert.Equal("Running 4/4, 0 lost", Standing());
    }

    [Fact]
    public void Are_not_desired_in_a_global_service()
    {
        Deploy(s => s.Global = new());
        Become(NodeHealth.Down);
        Assert.Equal("Running 1/1, 1 lost", Standing());
    }

    [Fact]
    public void Leave_a_global_service_waiting_if_it_has_no_other_node()
    {
        Deploy(Constrain("node.id==n2") + (s => s.Global = new()));
        Become(NodeHealth.Down);
        Assert.Equal("Waiting 0/0, 1 lost", Standing());
    }

    [Fact]
    public void Differ_from_those_on_a_node_whose_state_is_unknown()
    {
        Deploy(Scale(4));
        Become(NodeHealth.Unknown);
        Assert.Equal("Running 4/4, 0 lost", Standing());
    }

    private void Become(NodeHealth state)
    {
        Cluster.Set("n2", state);
        Cluster.Run(5);
    }

    private string Standing()
    {
        ServiceRow row = Rows.Services(new(), null!).Result.Rows.Single();
        return $"{row.State} {row.RunningTasks}/{row.WantedTasks}, {row.LostTasks} lost";
    }
}

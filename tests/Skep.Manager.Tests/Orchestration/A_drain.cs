using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Orchestration;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;
using Order = Docker.Swarmkit.V1.UpdateConfig.Types.UpdateOrder;

namespace Skep.Manager.Tests.Orchestration;

public sealed class A_drain
{
    private readonly LittleManager _manager = new(nodes: 2) { HasScheduler = true, PreparesFor = TimeSpan.FromSeconds(4) };

    [Theory]
    [InlineData(Order.StartFirst, 1, 6)]
    [InlineData(Order.StopFirst, 1, 5)]
    [InlineData(Order.StopFirst, 2, 4)]
    public void Moves_tasks_in_the_order_and_with_the_parallelism_of_an_update_whoever_leads(Order order, int parallelism, int min)
    {
        StartOnN1(6, s => s.Update = new() { Order = order, Parallelism = (ulong)parallelism });
        int fewest = int.MaxValue;
        _manager.OnQuiet = () => fewest = Math.Min(fewest, _manager.Running().Count);

        _manager.Set("n1", Availability.Drain);
        for (int second = 0; second < 60; second++)
        {
            _manager.Run(1);
            _manager.StartManager();
        }

        Assert.Equal((min, 6), (fewest, RunningOn("n2")));
    }

    [Fact]
    public void Pauses_for_the_update_delay_between_tasks()
    {
        StartOnN1(2, static s => s.Update = new() { Parallelism = 1, Delay = Seconds(60) });

        _manager.Drain("n1");
        _manager.Run(60);
        Assert.Equal((1, 1), (RunningOn("n1"), RunningOn("n2")));

        _manager.Run(15);
        Assert.Equal(2, RunningOn("n2"));
    }

    [Theory]
    [InlineData(null, 600)]
    [InlineData(45.0, 45)]
    public void Leaves_tasks_that_no_other_node_can_take_until_the_deadline(double? given, int deadline)
    {
        StartOnN1(3, static s => s.Task.Placement = new() { Constraints = { "node.hostname==n1" } });

        Assert.Equal(_manager.Now.AddSeconds(deadline), _manager.Drain("n1", given).Deadline.ToDateTimeOffset());
        _manager.StartManager();
        _manager.Run(deadline - 1);
        Assert.Equal(3, RunningOn("n1"));

        _manager.Run(1);
        Assert.Equal((0, 3), (RunningOn("n1"), _manager.Wanted().Count));
    }

    [Fact]
    public void Stops_all_tasks_immediately_when_its_deadline_is_changed_to_zero()
    {
        StartOnN1(3);
        _manager.Drain("n1");

        _manager.Drain("n1", 0);

        Assert.Equal(0, RunningOn("n1"));
        _manager.RunUntilRunning(3);
    }

    [Fact]
    public void Moves_no_further_task_while_a_moved_one_keeps_failing()
    {
        StartOnN1(3);
        _manager.FateOf = static t => t.NodeId == "n2" ? Fate.Rejected : Fate.Runs;

        _manager.Drain("n1");
        _manager.Run(500);

        Assert.Equal(3, RunningOn("n1"));
    }

    [Fact]
    public void Is_cancelled_by_activating_the_node()
    {
        StartOnN1(3);
        List<string> before = [.. _manager.Tasks().Select(static t => t.Id)];
        _manager.Drain("n1");
        _manager.Run(2);

        _manager.Set("n1", Availability.Active);
        _manager.Run(700);

        Assert.Equal(before, _manager.Tasks().Select(static t => t.Id));
        Assert.Equal(3, RunningOn("n1"));
    }

    [Fact]
    public void Names_the_tasks_that_are_tied_to_a_volume_and_stops_them_immediately()
    {
        StartOnN1(1, static s => s.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/d" }));

        TiedTask tied = Assert.Single(_manager.Drain("n1").TiedTasks);

        Assert.Equal(("web.1", "data", 0), (tied.Name, Assert.Single(tied.Volumes), RunningOn("n1")));
    }

    [Fact]
    public void Lets_a_job_complete()
    {
        _manager.FateOf = static _ => Fate.CompletesAfter(100);
        StartOnN1(1, static s => s.ReplicatedJob = new() { TotalCompletions = 1, MaxConcurrent = 1 });

        _manager.Drain("n1");
        _manager.Run(700);

        Assert.Equal([("n1", TaskState.Complete)], _manager.Tasks().Select(static t => (t.NodeId, t.Observed())));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(31 * 86_400)]
    public void Refuses_a_deadline_out_of_range(double seconds) =>
        Assert.Contains("expected 0 to 720h", Assert.Throws<RpcException>(() => _manager.Drain("n1", seconds)).Status.Detail);

    private void StartOnN1(int replicas, Action<ServiceSpec>? change = null)
    {
        _manager.Set("n2", Availability.Pause);
        _manager.Create(spec =>
        {
            spec.Replicated.Replicas = (ulong)replicas;
            change?.Invoke(spec);
        });
        _manager.RunUntilRunning(replicas);
        _manager.Set("n2", Availability.Active);
    }

    private int RunningOn(string nodeId) => _manager.Running().Count(t => t.NodeId == nodeId);
}

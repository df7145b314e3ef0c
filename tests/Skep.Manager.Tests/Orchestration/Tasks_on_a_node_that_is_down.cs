using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>A node that is down may only be partitioned, so its tasks stop only for a replacement.</summary>
public sealed class Tasks_on_a_node_that_is_down
{
    private readonly LittleManager _manager = new(nodes: 2) { HasScheduler = true };

    public Tasks_on_a_node_that_is_down() => _ = new Promises(_manager);

    [Fact]
    public void Are_stopped_once_their_replacement_has_a_node()
    {
        SwarmTask old = StartOnN1();
        _manager.Set("n1", State.Down);
        _manager.Run(600);
        Assert.Equal([TaskState.Running, TaskState.Ready], _manager.Tasks().Select(static t => t.DesiredState));

        _manager.Set("n2", NodeSpec.Types.Availability.Active);
        _manager.RunUntil(() => _manager.Running() is [{ NodeId: "n2" }], "the replacement runs", withinSeconds: 2);

        Assert.Equal(TaskState.Shutdown, _manager.Tasks().Single(t => t.Id == old.Id).DesiredState);
    }

    [Theory]
    [InlineData("replicated")]
    [InlineData("no restart")]
    [InlineData("global")]
    [InlineData("job")]
    [InlineData("global job")]
    public void Run_on_if_the_node_returns_before_there_is_a_replacement(string kind)
    {
        SwarmTask old = StartOnN1(spec =>
        {
            spec.Task.Restart.Condition = kind == "no restart" ? RestartPolicy.Types.RestartCondition.None : spec.Task.Restart.Condition;
            _ = kind switch
            {
                "global" => spec.Global = new(),
                "job" => spec.ReplicatedJob = new() { TotalCompletions = 1, MaxConcurrent = 1 },
                "global job" => spec.GlobalJob = new(),
                _ => (object?)null,
            };
        });

        _manager.Set("n1", State.Down);
        _manager.Run(100);
        _manager.StartManager();
        _manager.Run(100);
        _manager.Set("n1", State.Ready);
        _manager.Run(10);

        SwarmTask only = Assert.Single(_manager.Tasks());
        Assert.Equal((old.Id, old.DesiredState, TaskState.Running), (only.Id, only.DesiredState, only.Observed()));
    }

    [Fact]
    public void Are_the_first_to_go_when_the_service_is_scaled_down()
    {
        _manager.Create(static s => (s.Replicated.Replicas, s.Task.Placement) = (2, new() { MaxReplicas = 1 }));
        _manager.RunUntilRunning(2);
        _manager.Set(_manager.Running()[0].NodeId, State.Down);
        string healthy = _manager.Running()[1].Id;

        _manager.Update(static s => s.Replicated.Replicas = 1);

        Assert.Equal(healthy, Assert.Single(_manager.Wanted()).Id);
    }

    private SwarmTask StartOnN1(Action<ServiceSpec>? change = null)
    {
        _manager.Set("n2", NodeSpec.Types.Availability.Pause);
        _manager.Create(spec =>
        {
            spec.Replicated.Replicas = 1;
            change?.Invoke(spec);
        });
        _manager.RunUntilRunning(1);
        return _manager.Running()[0];
    }
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using static Skep.Manager.Tests.Orchestration.LittleManager;

namespace Skep.Manager.Tests.Orchestration;

public sealed class A_node_that_shuts_down
{
    private readonly LittleManager _manager = new(nodes: 3) { HasScheduler = true };

    [Fact]
    public void Has_its_replicas_replaced_without_the_restart_delay_and_without_using_an_attempt()
    {
        _manager.Create(static s =>
        {
            s.Replicated = new() { Replicas = 1 };
            s.Task.Restart = new() { Condition = RestartPolicy.Types.RestartCondition.OnFailure, MaxAttempts = 1, Delay = Seconds(3600) };
        });
        for (int reboots = 0; reboots < 3; reboots++)
        {
            _manager.RunUntilRunning(1);
            string node = _manager.Running()[0].NodeId;

            ShutDown(node);
            _manager.Run(3);

            Assert.NotEqual(node, Assert.Single(_manager.Running()).NodeId);
            Boot(node);
        }
    }

    [Fact]
    public void Loses_its_replica_first_when_the_service_is_scaled_down()
    {
        _manager.Create(static s => s.Replicated = new() { Replicas = 3 });
        _manager.RunUntilRunning(3);
        string node = _manager.Running().Single(static task => task.Slot == 1).NodeId;
        ShutDown(node, started: []);

        _manager.Update(static s => s.Replicated.Replicas = 1);
        _manager.Run(1);

        Assert.NotEqual(node, Assert.Single(_manager.Wanted()).NodeId);
    }

    [Fact]
    public void Does_not_change_whose_volume_stays_in_use_when_the_service_is_scaled_down()
    {
        _manager.Create(static s =>
        {
            s.Replicated = new() { Replicas = 3 };
            s.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "shard-{{.Task.Slot}}", Target = "/data" });
        });
        _manager.RunUntilRunning(3);
        ShutDown(_manager.Running().Single(static task => task.Slot == 2).NodeId);

        _manager.Update(static s => s.Replicated.Replicas = 2);
        _manager.Run(1);

        Assert.Equal([1UL, 2UL], _manager.Wanted().Select(static task => task.Slot).Order());
    }

    [Fact]
    public void Gets_its_task_of_a_global_service_back_after_the_boot()
    {
        _manager.Create(static s => s.Global = new());
        _manager.RunUntilRunning(3);

        ShutDown("n1");
        _manager.Run(30);
        Assert.Equal(2, _manager.Wanted().Count);

        Boot("n1");
        _manager.RunUntilRunning(3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Neither_pauses_an_update_nor_lets_it_pass_a_task_that_never_ran(bool hasStarted)
    {
        _manager.Create(static s => s.Replicated = new() { Replicas = 3 });
        _manager.RunUntilRunning(3);
        _manager.MayEnter = static (_, state) => state != TaskState.Running;
        _manager.Update(Image("next"));
        SwarmTask? Next() => _manager.Wanted().Find(static t => t.Spec.Container.Image == "next");
        _manager.RunUntil(() => Next()?.DesiredState == TaskState.Running, "the new task may start");
        string node = Next()!.NodeId;

        ShutDown(node, hasStarted ? [Next()!] : []);
        _manager.Run(60);

        Assert.NotEqual(node, Next()!.NodeId);
        Assert.Equal((2, UpdateStatus.Types.UpdateState.Updating), (_manager.Running().Count, _manager.Service().UpdateStatus.State));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(60, false)]
    [InlineData(60, true)]
    public void Has_the_successor_monitored_of_a_task_that_was_in_its_monitor_period(int secondsToStop, bool hasElection)
    {
        _manager.Create(static s => (s.Replicated, s.Update) = (new() { Replicas = 1 }, new() { Monitor = Seconds(30) }));
        _manager.RunUntilRunning(1);
        _manager.Update(Image("next"));
        _manager.RunUntil(() => _manager.Running() is [{ Spec.Container.Image: "next" }], "the new task runs");
        _manager.Run(20);

        SwarmTask task = _manager.Running()[0];
        _manager.Write(tx => tx.Update(new SwarmTask(task) { Status = new(task.Status) { Message = TaskErrors.StoppingWithMachine } }));
        _manager.Run(secondsToStop);
        ShutDown(task.NodeId);
        _manager.Run(1);
        if (hasElection)
        {
            _manager.StartManager();
        }
        _manager.Run(20);
        _manager.Write(tx => tx.Update(new SwarmTask(tx.List<SwarmTask>().Single(static t => t.IsWanted()))
        {
            Status = new() { State = TaskState.Failed },
        }));
        _manager.Run(1);

        Assert.Equal(UpdateStatus.Types.UpdateState.Paused, _manager.Service().UpdateStatus.State);
    }

    [Fact]
    public void Has_its_global_task_monitored_after_the_boot_by_a_leader_that_was_elected_meanwhile()
    {
        _manager.Create(static s => (s.Global, s.Update) = (new(), new() { Monitor = Seconds(60) }));
        _manager.RunUntilRunning(3);
        _manager.Update(Image("next"));
        _manager.Run(10);
        ShutDown("n1");
        _manager.StartManager();
        _manager.Run(5);
        Boot("n1");
        _manager.RunUntilRunning(3);
        Assert.Equal(UpdateStatus.Types.UpdateState.Updating, _manager.Service().UpdateStatus.State);

        SwarmTask returned = _manager.Running().Single(static task => task.NodeId == "n1");
        _manager.Write(tx => tx.Update(new SwarmTask(returned) { Status = new() { State = TaskState.Failed } }));

        Assert.Equal(UpdateStatus.Types.UpdateState.Paused, _manager.Service().UpdateStatus.State);
    }

    private void ShutDown(string node, IEnumerable<SwarmTask>? started = null) => _manager.Write(tx =>
    {
        Node announced = tx.Get<Node>(node)!.Clone();
        announced.Description.Engine ??= new();
        announced.Description.Engine.Labels[NodeTraits.ShutdownLabel] = "true";
        tx.Update(announced);
        foreach (SwarmTask task in started ?? [.. tx.TasksByNode(node).Where(static t => t.Observed() == TaskState.Running)])
        {
            tx.Update(new SwarmTask(task) { Status = new() { State = TaskState.Shutdown, Message = TaskErrors.MachineShutdown } });
        }
    });

    private void Boot(string node) => _manager.Change(node, static n => n.Description.Engine.Labels.Remove(NodeTraits.ShutdownLabel));
}

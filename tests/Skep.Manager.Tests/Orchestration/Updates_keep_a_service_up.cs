using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using static Skep.Manager.Tests.Orchestration.LittleManager;

namespace Skep.Manager.Tests.Orchestration;

/// <summary>With stop-first, an old task stops only when its successor has a node and its image.</summary>
public sealed class Updates_keep_a_service_up
{
    private readonly LittleManager _manager = new(nodes: 2) { HasScheduler = true };

    public Updates_keep_a_service_up() => _ = new Promises(_manager);

    public static TheoryData<string> Exclusive => ["nothing", "all memory", "a host port", "the only replica of its node", "global"];

    [Theory]
    [MemberData(nameof(Exclusive))]
    public void An_image_that_does_not_exist_stops_no_task(string holds)
    {
        List<string> before = Start(holds);
        _manager.FateOf = static t => t.Spec.Container.Image == "typo" ? Fate.Rejected : Fate.Runs;

        _manager.Update(Image("typo"));
        _manager.Run(100);
        _manager.StartManager();
        _manager.Run(100);

        Assert.Equal(UpdateStatus.Types.UpdateState.Paused, _manager.Service().UpdateStatus.State);
        Assert.Equal(before, RunningIds());

        _manager.RollBack();
        _manager.Run(10);
        Assert.Equal(before, _manager.Wanted().Select(static t => t.Id));
    }

    [Theory]
    [MemberData(nameof(Exclusive))]
    public void The_old_task_runs_during_a_long_pull_and_has_stopped_before_the_new_one_starts(string holds)
    {
        List<string> before = Start(holds);
        (_manager.PreparesFor, _manager.StopsFor) = (TimeSpan.FromSeconds(90), TimeSpan.FromSeconds(8));

        _manager.Update(Image("redis:2"));
        _manager.Run(89);
        Assert.Equal(before, RunningIds());

        _manager.RunUntil(() => _manager.Service().UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed, "updated", 200);
        Assert.Equal(["n1", "n2"], _manager.Running().Select(static t => t.NodeId).Order());
        Assert.All(_manager.Running(), static t => Assert.Equal("redis:2", t.Spec.Container.Image));
    }

    [Fact]
    public void A_spec_that_no_node_can_run_stops_no_task()
    {
        List<string> before = Start("nothing");

        _manager.Update(static s => s.Task.Placement = new() { Constraints = { "node.labels.disk==sdd" } });
        _manager.Run(200);

        Assert.Equal(before, RunningIds());
    }

    [Fact]
    public void A_successor_that_may_not_restart_is_tried_once_for_each_update()
    {
        _manager.Create(static s =>
        {
            s.Replicated.Replicas = 1;
            s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None;
            s.Update = new() { FailureAction = UpdateConfig.Types.FailureAction.Continue };
        });
        _manager.RunUntilRunning(1);
        _manager.FateOf = static t => t.Spec.Container.Image == "typo" ? Fate.Rejected : Fate.Runs;

        _manager.Update(Image("typo"));
        _manager.Run(100);

        Assert.Equal([TaskState.Running, TaskState.Rejected], _manager.Tasks().Select(TaskFacts.Observed));
    }

    [Fact]
    public void A_change_of_the_node_does_not_reject_a_successor_that_shares_its_predecessors_reservation()
    {
        Start("all memory");
        _manager.PreparesFor = TimeSpan.FromSeconds(30);
        _manager.Update(Image("redis:2"));
        _manager.Run(5);

        _manager.Change("n1", static n => n.Spec.Annotations.Labels["rack"] = "1");
        _manager.Change("n2", static n => n.Spec.Annotations.Labels["rack"] = "2");

        Assert.DoesNotContain(_manager.Tasks(), TaskFacts.HasEnded);
    }

    [Fact]
    public void Another_service_does_not_get_the_resources_that_pass_from_a_task_to_its_successor()
    {
        static GenericResource Gpu(string id) => new() { NamedResourceSpec = new() { Kind = "gpu", Value = id } };
        static void WantsGpu(ServiceSpec spec)
        {
            spec.Replicated.Replicas = 1;
            spec.Task.Resources = new()
            {
                Reservations = new() { Generic = { new GenericResource { DiscreteResourceSpec = new() { Kind = "gpu", Value = 1 } } } },
            };
        }
        _manager.Change("n1", static n => n.Description.Resources.Generic.Add(Gpu("first")));
        _manager.Create(WantsGpu);
        _manager.RunUntilRunning(1);
        _manager.Create(WantsGpu, "other");

        _manager.Update(Image("redis:2"));
        _manager.Run(20);

        SwarmTask task = Assert.Single(_manager.Running());
        Assert.Equal(("redis:2", Gpu("first")), (task.Spec.Container.Image, Assert.Single(task.AssignedGenericResources)));
        Assert.Empty(_manager.Running("other"));
    }

    private List<string> Start(string holds)
    {
        _manager.Create(spec =>
        {
            spec.Replicated.Replicas = 2;
            switch (holds)
            {
                case "all memory" or "global":
                    spec.Task.Resources = new() { Reservations = new() { MemoryBytes = 1L << 40 } };
                    break;
                case "a host port":
                    spec.Endpoint = new()
                    {
                        Ports = { new PortConfig { TargetPort = 80, PublishedPort = 80, PublishMode = PortConfig.Types.PublishMode.Host } },
                    };
                    break;
                case "the only replica of its node":
                    spec.Task.Placement = new() { MaxReplicas = 1 };
                    break;
            }
            if (holds == "global")
            {
                spec.Global = new();
            }
        });
        _manager.RunUntilRunning(2);
        return RunningIds();
    }

    private List<string> RunningIds() => [.. _manager.Running().Select(static t => t.Id)];
}

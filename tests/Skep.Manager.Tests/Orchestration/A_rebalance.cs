using Docker.Swarmkit.V1;
using Grpc.Core;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;

namespace Skep.Manager.Tests.Orchestration;

public sealed class A_rebalance
{
    private readonly LittleManager _manager = new(nodes: 3) { HasScheduler = true };

    [Theory]
    [InlineData(1, 0, 1, 0, 0)]
    [InlineData(2, 1, 1, 1, 0)]
    [InlineData(7, 4, 3, 2, 2)]
    public void Moves_as_few_tasks_as_make_the_nodes_even_one_at_a_time(int replicas, int moves, int n1, int n2, int n3)
    {
        StartOnN1(replicas);
        int fewest = replicas;
        _manager.OnQuiet = () => fewest = Math.Min(fewest, _manager.Running().Count);

        Assert.Equal(moves, _manager.Rebalance().Moves.Count);
        _manager.Run(2);
        _manager.StartManager();
        _manager.Run(60);

        Assert.Equal([n1, n2, n3], Spread());
        Assert.Equal((replicas + moves, replicas - Math.Min(moves, 1)), (_manager.Tasks().Count, fewest));
        Assert.Empty(_manager.Rebalance().Moves);
        Assert.Empty(_manager.Store.Read(static v => v.List<Resource>().ToList()));
    }

    [Fact]
    public void Only_plans_in_a_dry_run()
    {
        StartOnN1(3);

        Assert.Equal(["n2", "n3"], _manager.Rebalance(dryRun: true).Moves.Select(static m => m.ToNodeId));
        _manager.Run(10);

        Assert.Equal([3, 0, 0], Spread());
    }

    [Fact]
    public void Follows_spread_preferences()
    {
        foreach ((string node, string zone) in ((string, string)[])[("n1", "a"), ("n2", "b"), ("n3", "b")])
        {
            _manager.Change(node, n => n.Spec.Annotations.Labels["zone"] = zone);
        }
        StartOnN1(8, static s => s.Task.Placement = new()
        {
            Preferences = { new PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.zone" } } },
        });

        _manager.Rebalance();
        _manager.Run(60);

        Assert.Equal([4, 2, 2], Spread());
    }

    [Fact]
    public void Uses_only_nodes_that_can_run_the_task()
    {
        _manager.Change("n2", static n => n.Description.Resources.MemoryBytes = 1 << 30);
        StartOnN1(6, static s =>
        {
            s.Task.Placement = new() { Constraints = { "node.hostname!=n3" } };
            s.Task.Resources = new() { Reservations = new() { MemoryBytes = 1 << 30 } };
        });

        Assert.Equal("n2", Assert.Single(_manager.Rebalance().Moves).ToNodeId);
    }

    [Fact]
    public void Never_moves_a_task_that_is_tied_to_a_volume()
    {
        StartOnN1(3, static s => s.Task.Container.Mounts.Add(
            new Mount { Type = Mount.Types.Type.Volume, Source = "data-{{.Task.Slot}}", Target = "/data" }));

        Assert.Empty(_manager.Rebalance().Moves);
    }

    [Fact]
    public void Leaves_a_task_where_it_is_if_its_target_rejects_it_or_is_paused()
    {
        StartOnN1(3);
        _manager.FateOf = static t => t.NodeId == "n2" ? Fate.Rejected : Fate.Runs;

        _manager.Rebalance();
        _manager.Set("n3", Availability.Pause);
        _manager.Run(100);

        Assert.Equal([3, 0, 0], Spread());
        Assert.Equal((5, 3), (_manager.Tasks().Count, _manager.Wanted().Count));
        Assert.Empty(_manager.Store.Read(static v => v.List<Resource>().ToList()));
    }

    [Fact]
    public void Is_refused_during_an_update()
    {
        StartOnN1(3);
        _manager.Update(Image("redis:2"));

        Assert.StartsWith("an update of web is not complete", Assert.Throws<RpcException>(() => _manager.Rebalance()).Status.Detail);
    }

    private void StartOnN1(int replicas, Action<ServiceSpec>? change = null)
    {
        _manager.Set("n2", Availability.Pause);
        _manager.Set("n3", Availability.Pause);
        _manager.Create(spec =>
        {
            spec.Replicated.Replicas = (ulong)replicas;
            change?.Invoke(spec);
        });
        _manager.RunUntilRunning(replicas);
        _manager.Set("n2", Availability.Active);
        _manager.Set("n3", Availability.Active);
    }

    private int[] Spread() => [.. Enumerable.Range(1, 3).Select(n => _manager.Running().Count(t => t.NodeId == $"n{n}"))];
}

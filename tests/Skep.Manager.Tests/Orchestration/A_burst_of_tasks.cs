using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;

namespace Skep.Manager.Tests.Orchestration;

public sealed class A_burst_of_tasks
{
    private const int Window = Orchestrator.MaxInFlight;

    private readonly LittleManager _manager = new() { HasScheduler = true };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Slow]
    public void Never_has_more_in_flight_than_the_window_and_completes_through_slow_nodes_and_new_leaders(int seed)
    {
        var manager = new LittleManager(nodes: 20, seed) { HasScheduler = true };
        manager.OnQuiet = () => Assert.InRange(Count(manager, static s => s <= TaskState.Assigned), 0, Window + TaskBudget.Reserve);
        int total = 0;
        for (int service = 0; total < 4 * Window; service++)
        {
            int replicas = 1 << manager.Random.Next(12);
            manager.Create(s => s.Replicated.Replicas = (ulong)replicas, $"s{service}");
            total += replicas;
        }

        while (manager.Waiting.Queue.Tasks > 0 && manager.Now < manager.Time.Start.AddSeconds(30))
        {
            manager.PreparesFor = TimeSpan.FromSeconds(manager.Random.NextDouble());
            manager.Run(manager.Random.NextDouble());
            manager.StartManager();
        }

        manager.RunUntil(() => Count(manager, static s => s == TaskState.Running) == total, "all run", withinSeconds: 3);
        Assert.Equal(total, Count(manager, static _ => true));
    }

    [Fact]
    public void Of_global_services_is_queued_too()
    {
        var manager = new LittleManager(nodes: 100, 1) { HasScheduler = true };
        for (int service = 0; service < 30; service++)
        {
            manager.Create(static s => s.Global = new(), $"s{service}");
        }
        Assert.InRange(Count(manager, static _ => true), 1, Window);

        manager.RunUntil(() => Count(manager, static s => s == TaskState.Running) == 3_000, "all run", withinSeconds: 5);
    }

    [Fact]
    public void Of_scheduled_global_jobs_is_queued_by_whole_runs()
    {
        const int Nodes = 130, Jobs = 25;
        var manager = new LittleManager(Nodes, 1) { HasScheduler = true };
        manager.OnQuiet = () => Assert.All(Enumerable.Range(0, Jobs), job => Assert.True(manager.Tasks($"j{job}").Count is 0 or Nodes));
        for (int job = 0; job < Jobs; job++)
        {
            manager.Create(static s => (s.GlobalJob, s.Annotations.Labels["skep.schedule"]) = (new(), "* * * * *"), $"j{job}");
        }
        manager.RunUntil(() => Count(manager, static _ => true) > 0, "the runs begin", withinSeconds: 61);
        Assert.InRange(Count(manager, static _ => true), 1, Window + Nodes);

        manager.RunUntil(() => Count(manager, static s => s == TaskState.Running) == Nodes * Jobs, "all run", withinSeconds: 5);
    }

    [Theory]
    [InlineData("n1", Window)]
    [InlineData("", 0)]
    public void Gets_a_larger_window_in_a_large_cluster_only_for_tasks_that_have_a_node(string nodeId, int allowed)
    {
        var window = new TaskWindow(Window, TaskState.New);
        for (int node = 0; node < 1_000; node++)
        {
            window.Note(new(Store.StoreChangeKind.Create, LittleManager.NewNode($"n{node}"), null), _manager.Now);
        }

        for (int task = 0; task < Window; task++)
        {
            window.Put(new() { Id = $"t{task}", NodeId = nodeId }, _manager.Now);
        }

        Assert.Equal(allowed, window.BudgetAt(_manager.Now).Allows(10_000));
    }

    [Fact]
    public void Is_overtaken_by_a_small_service_and_by_a_restart()
    {
        _manager.Create();
        _manager.RunUntilRunning(3);
        CreateBurst();

        _manager.Create(id: "small");
        SwarmTask failed = new(_manager.Running()[0]) { Status = new() { State = TaskState.Failed } };
        _manager.Write(tx => tx.Update(failed));

        Assert.Equal((Window, 3, 4), (_manager.Tasks("burst").Count, _manager.Tasks("small").Count, _manager.Tasks().Count));
    }

    [Fact]
    public void Yields_its_next_turn_to_a_service_with_fewer_queued_tasks()
    {
        CreateBurst();
        _manager.Create(s => s.Replicated.Replicas = 100);
        Assert.Empty(_manager.Tasks());

        _manager.RunUntil(() => _manager.Tasks("burst").Count > Window, "the next turn");

        Assert.Equal(100, _manager.Tasks().Count);
    }

    [Fact]
    public void Is_named_by_why_until_it_is_removed()
    {
        CreateBurst();
        _manager.Create(s => s.Replicated.Replicas = 100);

        V1.ServiceExplanation why = Why();
        _manager.Remove("burst");

        Assert.False(why.Converged);
        Assert.StartsWith("it has 100 queued tasks, of 2100 in the cluster", Assert.Single(why.Reasons).Summary, StringComparison.Ordinal);
        Assert.Equal((0L, 100), (_manager.Waiting.Queue.Tasks, _manager.Tasks().Count));
    }

    [Fact]
    public void Does_not_starve_behind_a_stream_of_smaller_ones()
    {
        CreateBurst(s => s.Replicated.Replicas = 3 * Window);

        for (int turn = 0; turn < 4; turn++)
        {
            _manager.Create(s => s.Replicated.Replicas = Window, $"smaller-{turn}");
            long queued = _manager.Waiting.Queue.Tasks;
            _manager.RunUntil(() => _manager.Waiting.Queue.Tasks < queued, "the next turn");
        }

        Assert.Equal(2 * Window, _manager.Tasks("burst").Count);
    }

    [Fact]
    public void Keeps_a_service_from_converging_on_tasks_that_are_stopping()
    {
        _manager.Create(s => s.Replicated.Replicas = 20);
        _manager.RunUntilRunning(20);
        CreateBurst();

        _manager.Update(s => s.Replicated.Replicas = 0);
        _manager.Update(s => s.Replicated.Replicas = 20);

        Assert.False(Why().Converged);
    }

    [Fact]
    public void Blocks_no_other_service_if_it_fits_nowhere()
    {
        CreateBurst(s => s.Task.Placement = new() { Constraints = { "node.id==none" } });
        _manager.Create(s => s.Replicated.Replicas = 100);

        _manager.RunUntil(() => _manager.Running().Count == 100, "the other service runs", withinSeconds: 2);
    }

    [Fact]
    public void Blocks_no_other_service_once_its_node_is_silent()
    {
        CreateBurst(s => s.Task.Placement = new() { Constraints = { "node.id==n1" } });
        _manager.Create(s => s.Replicated.Replicas = 100);
        _manager.Run(0.1);

        _manager.Set("n1", NodeStatus.Types.State.Unknown);

        _manager.RunUntil(() => _manager.Running().Count == 100, "the other service runs", withinSeconds: 3);
    }

    [Fact]
    public void Blocks_other_services_for_a_limited_time_if_its_nodes_never_report()
    {
        _manager.PreparesFor = TimeSpan.FromDays(1);
        CreateBurst();
        _manager.Create(s => s.Replicated.Replicas = 100);
        _manager.Run(2);
        Assert.Empty(_manager.Tasks());

        _manager.Time.Advance(TaskWindow.MaxAge);
        _manager.Settle();

        Assert.Equal(100, _manager.Tasks().Count);
    }

    [Fact]
    public void Of_a_job_is_queued_too_and_completes_each_slot_once()
    {
        _manager.FateOf = static _ => new(FateKind.Completes, TimeSpan.Zero);

        CreateBurst(s => s.ReplicatedJob = new() { TotalCompletions = Window + 100 });

        Assert.Equal(100, _manager.Waiting.Queue.TasksOf("burst"));
        _manager.RunUntil(() => Count(_manager, static s => s == TaskState.Complete) == Window + 100, "the job is done");
        Assert.Distinct(_manager.Tasks("burst").Select(static t => t.Slot));
    }

    private static int Count(LittleManager manager, Func<TaskState, bool> counts) =>
        manager.Store.Read(view => view.List<SwarmTask>().Count(t => counts(t.Observed())));

    private V1.ServiceExplanation Why() =>
        new ServiceExplainer(new ClusterDigest(_manager.Store, _manager.Waiting, new(), _manager.Time).Snapshot())
            .Explain(_manager.Service());

    private void CreateBurst(Action<ServiceSpec>? change = null) => _manager.Create(
        spec =>
        {
            spec.Replicated.Replicas = 2 * Window;
            change?.Invoke(spec);
        },
        "burst");
}

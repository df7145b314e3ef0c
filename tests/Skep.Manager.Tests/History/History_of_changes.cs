using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.History;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Support;
using Skep.Specs;
using Skep.V1;
using Kind = Skep.V1.HistoryRow.Types.Kind;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.History;

/// <summary>What changed before it broke.</summary>
public sealed class History_of_changes : WatchedCluster
{
    [Fact]
    public void A_failed_update_reads_as_it_happened()
    {
        FailAnUpdate();
        List<HistoryRow> rows = OldestFirst(new() { ServiceId = "web" });

        Assert.Equal(
            [
                Kind.ServiceCreated, Kind.ServiceScaled, Kind.ServiceUpdated, Kind.TasksFailed, Kind.UpdatePaused, Kind.TasksFailed,
                Kind.RollbackStarted, Kind.RollbackCompleted, Kind.ServiceRemoved,
            ],
            rows.Select(r => r.Kind));
        Assert.Equal("scaled from 3 to 1 replica", rows[1].Summary);
        Assert.Equal(["task.container.image: redis:1 > bad"], rows[2].Changes.Select(Text));
        Assert.Matches(@"^\d+ tasks failed, the last was web\.\d: n\d rejected it", rows[5].Summary);
        Assert.Equal([rows[2], rows[6]], OldestFirst(new() { Search = "image bad" }));
    }

    [Fact]
    public async Task A_manager_that_replays_the_log_later_tells_the_same_times()
    {
        FailAnUpdate();
        HistoryRows first = await Rows.History(new(), null!);
        Cluster.Time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(first.Rows, (await StartManager().Rows.History(new(), null!)).Rows);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_continues_after_commits_that_it_has_missed(bool bySnapshot)
    {
        Deploy();
        Assert.Single(OldestFirst(new() { ServiceId = "web" }));
        await CommitAsync(bySnapshot ? 0 : 13_000);
        if (bySnapshot)
        {
            Cluster.Store.Restore(Cluster.Store.Version + 10, Cluster.Store.TakeSnapshot());
        }
        Cluster.Update(Scale(0));
        Assert.Equal(["created", "scaled from 3 to 0 replicas"], OldestFirst(new() { ServiceId = "web" }).Select(r => r.Summary));
    }

    [Fact]
    public void A_node_that_goes_down_shows_up_for_its_services_and_a_change_of_leader_does_not()
    {
        Deploy(Scale(4));
        Array.ForEach([State.Unknown, State.Ready, State.Down], state => Cluster.Set("n2", state));
        Cluster.Run(1);
        Cluster.Set("n2", State.Ready);
        Cluster.Set("n2", NodeSpec.Types.Availability.Drain);
        Cluster.Change("n2", n => n.Spec.Annotations.Labels["disk"] = "ssd");

        Assert.Equal(
            ["joined", "went down", "reconnected", "drained", "updated 1 field"],
            OldestFirst(new() { NodeId = "n2" }).Select(r => r.Summary));
        Assert.Matches(@"^2 tasks evicted, the last was web\.\d: n2 went down$", OldestFirst(new() { ServiceId = "web" })[^1].Summary);
    }

    [Fact]
    public void Values_that_may_be_passwords_are_hidden()
    {
        var before = new TaskSpec { Container = new() { Env = { "KEY=old", "SAME=1", "GONE=1" } } };
        var after = new TaskSpec
        {
            Container = new() { Env = { "SAME=1", "KEY=new" }, Args = { "-pnew" }, PullOptions = new() { RegistryAuth = "new" } },
            LogDriver = new() { Options = { ["token"] = "new" } },
            Resources = new() { Limits = new() { MemoryBytes = 1 << 30 } },
            Restart = new() { Delay = LittleManager.Seconds(90), Condition = RestartPolicy.Types.RestartCondition.OnFailure },
        };
        Assert.Equal(
            [
                "container.args:  > (hidden)",
                "container.env.GONE: (hidden) > ",
                "container.env.KEY: (hidden) > (hidden)",
                "container.pull_options.registry_auth:  > (hidden)",
                "log_driver.options.token:  > (hidden)",
                "resources.limits.memory_bytes:  > 1 GiB",
                "restart.condition:  > ON_FAILURE",
                "restart.delay:  > 1m30s",
            ],
            SpecChanges.Between(before, after).Select(Text));
    }

    [Fact]
    public void The_spec_of_a_process_is_compared_field_by_field()
    {
        static TaskSpec Process(string dir) =>
            new() { Generic = new() { Kind = "process", Payload = Any.Pack(new ProcessSpec { Dir = dir, Env = { $"KEY={dir}" } }) } };
        Assert.Equal(
            ["process.dir: /a > /b", "process.env.KEY: (hidden) > (hidden)"],
            SpecChanges.Between(Process("/a"), Process("/b")).Select(Text));
    }

    [Fact]
    public void A_restless_service_pushes_out_only_its_own_rows_and_many_services_the_oldest()
    {
        var log = new HistoryLog();
        log.Add("calm", new());
        for (uint i = 1; i <= 20_000; i++)
        {
            log.Add("restless", new() { Count = i });
        }
        Assert.Equal((HistoryLog.MaxRowsOfSubject + 1, 20_000u), (log.All.Count(), log.All.First().Count));

        for (int i = 0; i < 20_000; i++)
        {
            log.Add($"s{i}", new());
        }
        Assert.Empty(log.About("calm"));
        Assert.Single(log.About("s19999"));
    }

    private static string Text(FieldChange change) => $"{change.Field}: {change.From} > {change.To}";

    private List<HistoryRow> OldestFirst(HistoryRequest request) => [.. Rows.History(request, null!).Result.Rows.Reverse()];

    private void FailAnUpdate()
    {
        Reject("bad");
        Deploy();
        Cluster.Update(Scale(1));
        Cluster.Run(2);
        Cluster.Update(LittleManager.Image("bad"));
        Cluster.Run(20);
        Cluster.RollBack();
        Cluster.Run(40);
        Cluster.Remove();
        Cluster.Run(2);
    }
}

using System.Diagnostics;
using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Skep.V1;

namespace Skep.Acceptance.Managers;

public sealed class A_leader_killed(ThreeManagers managers) : IClassFixture<ThreeManagers>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";
    private const int Kills = 3;
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(3);

    public ValueTask DisposeAsync() => new(managers.TellAsync());

    [Fact]
    public async Task The_next_write_is_taken_within_seconds_through_any_other_manager_tasks_keep_running_and_workers_come_back()
    {
        SkepCluster c = await managers.GetAsync();
        await c.CreateAsync("stay", Sleep, "--replicas", "6");
        (string, int)[] before = [.. (await c.RunsAsync("stay", 6)).Select(t => (t.Id, t.Status.Container.Pid))];
        var taken = new List<TimeSpan>();
        for (int kill = 0; kill < Kills; kill++)
        {
            Daemon leader = await c.KillLeaderAsync();
            long killed = Stopwatch.GetTimestamp();
            foreach (Daemon survivor in c.Daemons.Where(d => d.Manages && d != leader))
            {
                c.Ask(survivor);
                await c.WrittenAsync(
                    () => c.OkAsync(
                        "service", "create", "--name", $"written-{kill}-{survivor.Name}", "--image", "redis", "--replicas", "0"));
                taken.Add(Stopwatch.GetElapsedTime(killed));
            }
            await c.ReturnAsync(leader, 3);
        }
        TestContext.Current.TestOutputHelper?.WriteLine("from kill -9 to the next write: "
            + string.Join(", ", taken.Select(t => $"{t.TotalSeconds:0.00} s")));

        // The median, for a machine that is busy with other things may hold any one of them up.
        Assert.InRange(taken.Order().ElementAt(taken.Count / 2), TimeSpan.Zero, Longest);

        await c.ReadyAsync(4);
        Assert.Equal(before, (await c.RunsAsync("stay", 6)).Select(t => (t.Id, t.Status.Container.Pid)));
        await c.CreateAsync("after", Sleep, "--mode", "global");
        await c.RunsAsync("after", 4);
        await c.RemoveAsync("after");
        await c.RemoveAsync("stay");
    }

    [Fact]
    public async Task A_schedule_continues_under_the_next_leader_and_repeats_no_time()
    {
        SkepCluster c = await managers.GetAsync();
        await c.CreateAsync("tick", "true", "--schedule", "* * * * * *", "--time-zone", "UTC");
        string id = (await c.ServiceAsync("tick")).Id;
        SortedDictionary<ulong, JobRun> runs = [];
        await CompletesARunAsync(DateTime.UtcNow);

        Daemon leader = await c.KillLeaderAsync();
        DateTime killed = DateTime.UtcNow;
        await c.ReturnAsync(leader, 3);
        await CompletesARunAsync(killed);

        Assert.Distinct(runs.Values.Select(static run => run.ScheduledAt));
        Assert.Matches(@"(?s)Next run: \d{4}-.* COMPLETE ", await c.OkAsync("service", "ps", "tick"));
        await c.RemoveAsync("tick");

        async Task CompletesARunAsync(DateTime after)
        {
            using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
            await Wait.Until(
                "a run completes",
                async () =>
                {
                    TaskCountsResponse counts = await new Lists.ListsClient(channel).CountsAsync(new() { ServiceId = id });
                    counts.Services[0].Schedule.Runs.ToList().ForEach(run => runs[run.Number] = run);
                    return runs.Values.Any(run => run.State == JobRun.Types.State.Complete && run.StartedAt.ToDateTime() > after);
                },
                c.LogsAsync);
        }
    }

    [Fact]
    public async Task An_update_in_progress_continues_under_the_next_leader()
    {
        SkepCluster c = await managers.GetAsync();
        await c.CreateAsync("roll", Sleep, "--replicas", "4");
        IReadOnlyList<SwarmTask> old = await c.RunsAsync("roll", 4);
        await c.OkAsync(
            "service", "update", "roll", "--args", "-c,\"exec sleep 200000\"", "--update-parallelism", "1", "--update-delay", "2s");
        await Wait.Until(
            "the first slot is updated", async () => (await c.RunningAsync("roll")).Any(t => !old.Any(o => o.Id == t.Id)), c.LogsAsync);
        Assert.Equal(UpdateStatus.Types.UpdateState.Updating, (await c.ServiceAsync("roll")).UpdateStatus.State);

        Daemon leader = await c.KillLeaderAsync();
        await Wait.Until(
            "the update completes",
            async () => (await c.ServiceAsync("roll")).UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed,
            c.LogsAsync);
        await c.ReturnAsync(leader, 3);
        IReadOnlyList<SwarmTask> now = await c.RunsAsync("roll", 4, t => !old.Any(o => o.Id == t.Id));
        Assert.Equal([1UL, 2, 3, 4], now.Select(t => t.Slot));
        await Wait.Until("the old processes are gone", () => !old.Any(t => Posix.Runs(t.Status.Container.Pid)));
        await c.RemoveAsync("roll");
    }

    [Fact]
    public async Task A_rollback_in_progress_continues_under_the_next_leader()
    {
        SkepCluster c = await managers.GetAsync();
        await c.CreateAsync("back", "exec sleep 111111", "--replicas", "4", "--rollback-parallelism", "1", "--rollback-delay", "2s");
        await c.RunsAsync("back", 4);
        await c.OkAsync("service", "update", "back", "--args", "-c,\"exec sleep 222222\"", "--update-parallelism", "4");
        await Wait.Until(
            "the update completes",
            async () => (await c.ServiceAsync("back")).UpdateStatus?.State == UpdateStatus.Types.UpdateState.Completed,
            c.LogsAsync);
        IReadOnlyList<SwarmTask> updated = await c.RunsAsync("back", 4);

        await c.OkAsync("service", "update", "back", "--rollback");
        await Wait.Until(
            "the first slot is rolled back",
            async () => (await c.RunningAsync("back")).Any(t => !updated.Any(o => o.Id == t.Id)),
            c.LogsAsync);
        Daemon leader = await c.KillLeaderAsync();
        await Wait.Until(
            "the rollback completes",
            async () => (await c.ServiceAsync("back")).UpdateStatus.State is UpdateStatus.Types.UpdateState.RollbackCompleted,
            c.LogsAsync);
        await c.ReturnAsync(leader, 3);
        await c.RunsAsync("back", 4, t => !updated.Any(o => o.Id == t.Id));
        // A node that was away long enough has lost its task to another, and ends it once it hears of that.
        await Wait.Until(
            "a process runs for each slot and no other",
            () => Task.FromResult(Posix.WithCommandLine("sleep\0111111").Count == 4),
            c.LogsAsync);
        await c.RemoveAsync("back");
    }
}

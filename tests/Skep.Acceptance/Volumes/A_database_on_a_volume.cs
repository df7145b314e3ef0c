using System.Text.Json;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>
/// PostgreSQL runs on node-2, while node-1 has an engine of its own, the same image and no load.
/// </summary>
public sealed class A_database_on_a_volume : IAsyncDisposable
{
    private readonly string _metrics = $"127.0.0.1:{Ports.Free()}";
    private readonly CountedCommits _commits = new();

    public ValueTask DisposeAsync() => _commits.DisposeAsync();

    [Fact]
    public async Task Keeps_every_commit_across_an_update_a_crash_a_drain_and_the_return_of_its_node()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
        await using DockerEngine other = await DockerEngine.StartAsync();
        await using DockerEngine engine = await DockerEngine.StartAsync();
        await Task.WhenAll(other.ImportAsync("postgres", "1", ImageTar.Postgres), engine.ImportAsync("postgres", "1", ImageTar.Postgres));
        await using var c = new SkepCluster();
        await c.FoundAsync("--engine-addr", "unix://" + other.Socket, "--listen-metrics", _metrics);
        Daemon node = c.Join("node-2", await c.WorkerTokenAsync(), "--engine-addr", "unix://" + engine.Socket);
        await c.ReadyAsync(2);
        await c.OkAsync("node", "pause", "node-1");
        await CreateAsync(c);
        await c.RunsAsync("db", 1);
        await c.OkAsync("node", "activate", "node-1");
        await c.CreateAsync("load", "exec sleep 100000", "--replicas", "2", "--constraint", "node.hostname==node-2");
        await c.RunsAsync("load", 2);
        await _commits.StartAsync();
        SwarmTask task = await ContinuesAsync(c, after: null);

        await c.OkAsync("service", "update", "db", "--env-add", "LEVEL=debug", "--update-monitor", "1s", "--detach=false");
        task = await ContinuesAsync(c, task);

        await KillAsync(engine, task);
        task = await ContinuesAsync(c, task);

        await c.OkAsync("node", "drain", "node-2");
        await WaitsAsync(c, "drained");
        await c.OkAsync("node", "activate", "node-2");
        task = await ContinuesAsync(c, task);

        await node.KillAsync();
        await KillAsync(engine, task);
        await WaitsAsync(c, "down");
        node.Start();
        task = await ContinuesAsync(c, task);

        await c.RemoveAsync("db");
        await CreateAsync(c);
        await ContinuesAsync(c, task);
        await _commits.StopAsync();

        Assert.Equal(404, await other.SendAsync(HttpMethod.Get, "/volumes/pgdata"));
        await Wait.Until("no task is counted as waiting", async () => await WaitingTasksAsync() == "0");
        await IsReleasedAndDeletedAsync(c, engine, other);
    }

    private static async Task KillAsync(DockerEngine engine, SwarmTask task) =>
        Assert.Equal(204, await engine.SendAsync(HttpMethod.Post, $"/containers/{task.Status.Container.ContainerId}/kill"));

    private async Task IsReleasedAndDeletedAsync(SkepCluster c, DockerEngine engine, DockerEngine other)
    {
        Assert.Matches(@"(?m)^pgdata +node-2 +ready +in use +db\b", await c.OkAsync("volume", "ls"));
        Assert.Contains("in use by service db", (await c.CtlAsync("volume", "rm", "pgdata")).Errors, StringComparison.Ordinal);

        await c.OkAsync("node", "drain", "node-2");
        Said released = await c.CtlAsync("volume", "release", "pgdata");
        Assert.Equal("pgdata\n", released.Ok);
        Assert.Contains("swarmctl volume rm pgdata --node node-2", released.Errors, StringComparison.Ordinal);
        string first = (await c.NodeAsync("node-1")).Id;
        await c.RunsAsync("db", 1, t => t.NodeId == first);
        await Wait.Until(
            "the database is empty", async () => await _commits.SqlAsync("select to_regclass('commits') is null") is { Output: "t\n" });
        using var inspected = JsonDocument.Parse(await c.OkAsync("volume", "inspect", "pgdata", "--format", "json"));
        Assert.Equal(
            ["node-1", "node-2"],
            inspected.RootElement.GetProperty("copies").EnumerateArray().Select(static copy => copy.GetProperty("node_name").GetString()));

        // The containers of the ended tasks on node-2 still refer to the old copy.
        await c.OkAsync("volume", "rm", "pgdata", "--node", "node-2");
        Assert.Equal(404, await engine.SendAsync(HttpMethod.Get, "/volumes/pgdata"));
        Assert.Equal(200, await other.SendAsync(HttpMethod.Get, "/volumes/pgdata"));

        await c.RemoveAsync("db");
        await c.OkAsync("volume", "rm", "pgdata");
        Assert.Equal(404, await other.SendAsync(HttpMethod.Get, "/volumes/pgdata"));
        Assert.Equal("", await c.OkAsync("volume", "ls", "--quiet"));
    }

    // The server has the same process id in each container, so it knows that the lock file of a killed one is stale.
    private Task<string> CreateAsync(SkepCluster c) => c.OkAsync(
        "service", "create", "--name", "db", "--image", "postgres:1", "--user", "nobody", "--network", "host", "--restart-delay", "1s",
        "--mount", "type=volume,source=pgdata,target=/data", "--stop-signal", "SIGINT", "--command", "/bin/sh", "--args",
        $"-c,{CountedCommits.Initialize("/data")}; exec {_commits.Serve("/data")}");

    // Waits for another task that takes further commits, and checks that it has all that were acknowledged before.
    private async Task<SwarmTask> ContinuesAsync(SkepCluster c, SwarmTask? after)
    {
        SwarmTask task = (await c.RunsAsync("db", 1, t => t.Id != after?.Id))[0];
        Assert.Equal((await c.NodeAsync("node-2")).Id, task.NodeId);
        await _commits.ContinueAsync(async () => (await c.CtlAsync("service", "logs", "db")).Output);
        return task;
    }

    private async Task WaitsAsync(SkepCluster c, string state)
    {
        string reason = $"volume pgdata is on node node-2, which is {state}";
        await Wait.Until(
            $"why, the log and a metric say: {reason}",
            async () => c.Manager.Log.Contains($"Task db.1 waits: {reason}", StringComparison.Ordinal)
                && await WaitingTasksAsync() == "1"
                && (await c.OkAsync("service", "why", "db")).Contains(reason, StringComparison.Ordinal),
            async () => await c.OkAsync("service", "why", "db") + await c.LogsAsync());
        Assert.Contains("swarmctl volume release pgdata", await c.OkAsync("service", "why", "db"), StringComparison.Ordinal);
    }

    private async Task<string> WaitingTasksAsync() => Regex.Match(
        (await Shell.RunAsync("curl", ["-sSf", "--noproxy", "*", "-m", "10", $"http://{_metrics}/metrics"])).Ok,
        @"(?m)^skep_volumes_waiting_tasks(?:\{.*\})? (\d+)").Groups[1].Value;
}

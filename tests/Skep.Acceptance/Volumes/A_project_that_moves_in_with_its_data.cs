using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>
/// A manager without an engine, and two workers. The application appends the next number to a file, and leaves the file
/// "overlap" if it finds another instance's lock. It takes a second to stop.
/// </summary>
public sealed class A_project_that_moves_in_with_its_data : IAsyncLifetime
{
    private const string Volume = "app_data";
    private const string Script = "cd /data; mkdir lock || touch overlap; trap 'sleep 1; rmdir lock; exit' TERM; touch numbers; "
        + "while true; do echo $(($(wc -l <numbers) + 1)) >>numbers; sleep 0.1; done";

    private readonly Dictionary<string, DockerEngine> _engines = [];
    private SkepCluster _c = null!;
    private int _written;

    private string Passphrase => Path.Combine(_c.Directory, "passphrase");

    public async ValueTask InitializeAsync()
    {
        _engines["node-2"] = await DockerEngine.StartAsync();
        _engines["node-3"] = await DockerEngine.StartAsync(EngineBuild.CurrentWithContainerdStore);
        _c = await SkepCluster.StartAsync(workers: 0);
        await File.WriteAllTextAsync(Passphrase, "correct horse\n");
    }

    public async ValueTask DisposeAsync()
    {
        await (_c?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_engines.Values.Select(static engine => engine.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Keeps_it_across_a_rename_a_move_and_an_older_cluster_backup_and_waits_when_it_is_gone()
    {
        await MovesInAsync();
        await IsRenamedAsync();

        string backup = Path.Combine(_c.Directory, "cluster.skep");
        await _c.OkAsync("cluster", "backup", backup, "--passphrase-file", Passphrase);
        await _c.OkAsync("volume", "move", Volume, "node-2");
        await ContinuesOnAsync("node-2");
        await RestoreClusterAsync(backup);
        await ContinuesOnAsync("node-2");

        await WaitsWhenItsDataIsGoneAsync();
    }

    private async Task MovesInAsync()
    {
        DockerEngine engine = _engines["node-3"];
        var container = new
        {
            Image = "busybox",
            Cmd = new[] { "sh", "-c", Script },
            HostConfig = new Dictionary<string, string[]> { ["Binds"] = [$"{Volume}:/data"] },
        };
        Assert.Equal(201, await engine.SendAsync(HttpMethod.Post, "/containers/create?name=app-db-1", container));
        Assert.Equal(204, await engine.SendAsync(HttpMethod.Post, "/containers/app-db-1/start"));
        string token = await _c.WorkerTokenAsync();
        foreach ((string name, DockerEngine own) in _engines)
        {
            _c.Join(name, token, "--engine-addr", "unix://" + own.Socket);
        }
        await _c.ReadyAsync(3);
        await UntilPlanSaysAsync("container \"app-db-1\" on node node-3 is writing to volume app_data");

        Assert.Equal(204, await engine.SendAsync(HttpMethod.Post, "/containers/app-db-1/stop"));
        _written = NumbersOn("node-3").Length;
        Assert.NotEqual(0, _written);
        Assert.Contains(
            "app_data (app_db): found on node-3", (await StackAsync("deploy", "db")).Ok, StringComparison.Ordinal);
        await ContinuesOnAsync("node-3");
    }

    private async Task IsRenamedAsync()
    {
        Assert.Contains(
            "deploy with --prune", (await StackAsync("deploy", "postgres")).Errors, StringComparison.Ordinal);
        Said withoutImage = await StackAsync("deploy", "postgres", "127.0.0.1:1/absent", "--prune");
        Assert.Contains(
            "not stopped, because the image", withoutImage.Output + withoutImage.Errors, StringComparison.Ordinal);
        await _c.RunsAsync("app_db", 1);

        _ = (await StackAsync("deploy", "postgres", "busybox", "--prune")).Ok;

        Assert.DoesNotContain("app_db", await _c.OkAsync("service", "ls"), StringComparison.Ordinal);
        await ContinuesOnAsync("node-3");
    }

    private async Task RestoreClusterAsync(string backup)
    {
        Daemon lost = _c.Manager;
        await lost.KillAsync();
        Daemon next = _c.Add(
            "node-9", "--listen-control-api", Path.Combine(_c.Directory, "node-9.sock"), "--listen-remote-api", lost.Address);
        _c.Ask(next.Start("--restore", backup, "--restore-passphrase-file", Passphrase));
        await _c.ReadyAsync(3);
    }

    private async Task WaitsWhenItsDataIsGoneAsync()
    {
        const string Reason = "the data of volume app_data is missing on node node-2";
        string backup = Path.Combine(_c.Directory, "data.backup");
        await _c.OkAsync("service", "scale", "app_postgres=0");
        await Wait.Until("its task has stopped", async () => (await _c.TasksAsync("app_postgres")).Count == 0);
        await _c.OkAsync("volume", "backup", Volume, "--output", backup, "--passphrase-file", Passphrase);
        DockerEngine engine = _engines["node-2"];
        await engine.ClearAsync();
        Assert.Equal(204, await engine.SendAsync(HttpMethod.Delete, $"/volumes/{Volume}"));

        await _c.OkAsync("service", "scale", "app_postgres=1");

        foreach (string command in (string[])["service why app_postgres", "cluster status", "incident ls"])
        {
            await Wait.Until(
                $"{command} names the fault",
                async () => (await _c.CtlAsync(command.Split(' '))).Output.Contains(Reason, StringComparison.Ordinal),
                async () => (await _c.CtlAsync(command.Split(' '))).ToString());
        }
        Assert.Equal(404, await engine.SendAsync(HttpMethod.Get, $"/volumes/{Volume}"));
        Assert.Matches("app_data +node-2 +ready +missing", await _c.OkAsync("volume", "ls"));

        await _c.OkAsync("volume", "restore", Volume, "--replace", "--input", backup, "--passphrase-file", Passphrase);
        await ContinuesOnAsync("node-2");
        Assert.DoesNotContain(Reason, (await _c.CtlAsync("cluster", "status")).Output, StringComparison.Ordinal);
    }

    private async Task ContinuesOnAsync(string node)
    {
        Node expected = await _c.NodeAsync(node);
        await Wait.Until(
            $"the only task runs on {node}",
            async () => (await _c.Control.ListTasksAsync(new())).Tasks.Where(static t => t.Status.State == TaskState.Running).ToList()
                is [var only] && only.NodeId == expected.Id,
            _c.LogsAsync);
        int found = NumbersOn(node).Length;
        Assert.True(found >= _written, $"{node} has {found} of {_written} numbers");
        await Wait.Until($"it writes on {node}", () => NumbersOn(node).Length > found);
        int[] numbers = NumbersOn(node);
        Assert.Equal(Enumerable.Range(1, numbers.Length), numbers);
        Assert.False(File.Exists(PathOn(node, "overlap")));
        _written = numbers.Length;
    }

    private Task UntilPlanSaysAsync(string error) => Wait.Until(
        $"the plan says: {error}",
        async () => (await StackAsync("plan", "db")).Errors.Contains(error, StringComparison.Ordinal),
        async () => (await StackAsync("plan", "db")).ToString());

    private Task<Said> StackAsync(string command, string service, string image = "busybox", params string[] flags) =>
        _c.CtlWithInputAsync(
            $$"""
            name: app
            services:
              {{service}}:
                image: {{image}}
                command: [sh, -c, "{{Script.Replace("$", "$$", StringComparison.Ordinal)}}"]
                network_mode: host
                volumes: [data:/data]
                deploy: {update_config: {monitor: 1s}, restart_policy: {delay: 1s} }
            volumes:
              data:
            """,
            ["stack", command, "--resolve-image", "never", "-c", "-", .. flags]);

    private string PathOn(string node, string file) =>
        Path.Combine(_engines[node].Directory, "data", "volumes", Volume, "_data", file);

    private int[] NumbersOn(string node) =>
    [
        .. Posix.Read(PathOn(node, "numbers")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => int.Parse(line, CultureInfo.InvariantCulture)),
    ];
}

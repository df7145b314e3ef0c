using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>
/// PostgreSQL under Docker Compose, and a cluster of a manager without an engine and two workers. The container leaves the
/// file "overlap" if it finds another instance's lock, and takes a second to stop.
/// </summary>
public sealed class A_project_that_moves_in_with_its_data : IAsyncLifetime
{
    private const string Volume = "app_data", Image = "postgres:1";

    private readonly Dictionary<string, DockerEngine> _engines = [];
    private readonly CountedCommits _commits = new();
    private SkepCluster _c = null!;
    private Daemon _manager = null!;
    private string _service = "postgres", _home = "node-2";

    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(1, 1, 5), from: 1)];

    private string Passphrase => Path.Combine(_c.Directory, "passphrase");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
        _engines["node-2"] = await DockerEngine.StartAsync();
        _engines["node-3"] = await DockerEngine.StartAsync(EngineBuild.CurrentWithContainerdStore);
        await Task.WhenAll(_engines.Values.Select(static engine => engine.ImportAsync("postgres", "1", ImageTar.Postgres)));
        _c = await SkepCluster.StartAsync(workers: 0);
        _manager = _c.Manager;
        await File.WriteAllTextAsync(Passphrase, "correct horse\n");
    }

    public async ValueTask DisposeAsync()
    {
        await _commits.DisposeAsync();
        await (_c?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_engines.Values.Select(static engine => engine.DisposeAsync().AsTask()));
    }

    [Theory]
    [MemberData(nameof(AllSeeds))]
    public async Task Keeps_every_commit_across_a_rename_a_move_an_older_cluster_backup_a_missing_disk_and_a_storm(int seed)
    {
        await using Webhook alerts = await Webhook.AddToAsync(_c);
        await MovesInAsync();
        await IsRenamedAsync();

        string backup = Path.Combine(_c.Directory, "cluster.skep");
        await _c.OkAsync("cluster", "backup", backup, "--passphrase-file", Passphrase);
        await _c.OkAsync("volume", "move", Volume, "node-2");
        await ContinuesOnAsync("node-2");
        await RestoreClusterAsync(backup);
        await ContinuesOnAsync("node-2");

        await WaitsForItsDiskAsync(alerts);
        await StormAsync(new(seed), backup);
    }

    // The actions of the simulated operator storm, on real engines.
    private async Task StormAsync(Random random, string backup)
    {
        bool isRestoredSinceMove = false;
        Func<Task>[] actions = [Rename, Move, Drain, Reboot, RestoreCluster, RestartManager];
        foreach (Func<Task> action in random.GetItems(actions, Seeds.For(3, 3, 12)))
        {
            TestContext.Current.TestOutputHelper?.WriteLine(action.Method.Name);
            await action();
            await ContinuesOnAsync(_home);
        }

        async Task Rename()
        {
            _service += "x";
            _ = (await StackAsync("deploy", _service, Image, "--prune")).Ok;
        }

        async Task Move()
        {
            _home = _engines.Keys.Single(node => node != _home);
            Said move = await _c.CtlAsync("volume", "move", Volume, _home);

            // A restored cluster may not know that the copy there is an old one.
            if (isRestoredSinceMove && move.Errors.Contains("it already has data", StringComparison.Ordinal))
            {
                await _c.OkAsync("volume", "rm", Volume, "--node", _home);
                move = await _c.CtlAsync("volume", "move", Volume, _home);
            }
            _ = move.Ok;
            isRestoredSinceMove = false;
        }

        Task Reboot() => RebootAsync(_home, static () => { });

        Task RestoreCluster()
        {
            isRestoredSinceMove = true;
            return RestoreClusterAsync(backup);
        }

        async Task Drain()
        {
            await _c.OkAsync("node", "drain", _home);
            await UntilSaysAsync($"is on node {_home}, which is drained", () => _c.CtlAsync("cluster", "status"));
            await _c.OkAsync("node", "activate", _home);
        }

        async Task RestartManager()
        {
            await _manager.KillAsync();
            _manager.Start();
            await _c.ReadyAsync(3);
        }
    }

    private async Task MovesInAsync()
    {
        await ComposeAsync("up", "--detach");
        await _commits.StartAsync();
        string token = await _c.WorkerTokenAsync();
        foreach ((string name, DockerEngine own) in _engines)
        {
            _c.Join(name, token, "--engine-addr", "unix://" + own.Socket);
        }
        await _c.ReadyAsync(3);
        await UntilSaysAsync("container \"app-db-1\" on node node-3 is writing to volume app_data", () => StackAsync("plan", "db"));

        await ComposeAsync("down");
        Assert.Contains("app_data (app_db): found on node-3", (await StackAsync("deploy", "db")).Ok, StringComparison.Ordinal);
        await ContinuesOnAsync("node-3");
    }

    private async Task IsRenamedAsync()
    {
        Assert.Contains("add --prune", (await StackAsync("deploy", "postgres")).Errors, StringComparison.Ordinal);
        Said withoutImage = await StackAsync("deploy", "postgres", "127.0.0.1:1/absent", "--prune");
        Assert.Contains("not stopped, because the image", withoutImage.Output + withoutImage.Errors, StringComparison.Ordinal);
        await _c.RunsAsync("app_db", 1);

        _ = (await StackAsync("deploy", "postgres", Image, "--prune")).Ok;

        Assert.DoesNotContain("app_db", await _c.OkAsync("service", "ls"), StringComparison.Ordinal);
        await ContinuesOnAsync("node-3");
    }

    private async Task RestoreClusterAsync(string backup)
    {
        await _manager.KillAsync();
        string name = $"manager-{_c.Daemons.Count}", socket = Path.Combine(_c.Directory, name + ".sock");
        _manager = _c.Add(name, "--listen-control-api", socket, "--listen-remote-api", _manager.Address);
        _c.Ask(_manager.Start("--restore", backup, "--restore-passphrase-file", Passphrase));
        await _c.ReadyAsync(3);
    }

    private async Task WaitsForItsDiskAsync(Webhook alerts)
    {
        const string Reason = "the data of volume app_data is missing on node node-2";
        string volumes = Path.Combine(_engines["node-2"].Directory, "data", "volumes"), disk = volumes + ".unmounted";

        await RebootAsync("node-2", () => Directory.Move(volumes, disk));

        foreach (string command in (string[])["service why app_postgres", "cluster status", "incident ls"])
        {
            await UntilSaysAsync(Reason, () => _c.CtlAsync(command.Split(' ')));
        }
        Assert.Contains(Reason, (await alerts.GetsAsync("volume", "firing")).ToJsonString(), StringComparison.Ordinal);
        Assert.Matches("app_data +node-2 +ready +missing", await _c.OkAsync("volume", "ls"));
        Assert.Empty(await _c.RunningAsync("app_postgres"));

        await RebootAsync("node-2", () =>
        {
            Directory.Delete(volumes, recursive: true);
            Directory.Move(disk, volumes);
        });
        await ContinuesOnAsync("node-2");
        Assert.DoesNotContain(Reason, (await _c.CtlAsync("cluster", "status")).Output, StringComparison.Ordinal);
    }

    private async Task RebootAsync(string node, Action whileOff)
    {
        Daemon daemon = _c.Daemons.Single(d => d.Name == node);
        await daemon.KillAsync();
        await _engines[node].StopAsync();
        whileOff();
        await _engines[node].StartAgainAsync();
        daemon.Start();
    }

    private async Task ContinuesOnAsync(string node)
    {
        Node expected = await _c.NodeAsync(node);
        await Wait.Until(
            $"the only task runs on {node}",
            async () => (await _c.Control.ListTasksAsync(new())).Tasks.Where(static t => t.Status.State == TaskState.Running).ToList()
                is [var only] && only.NodeId == expected.Id,
            _c.LogsAsync);
        await _commits.ContinueAsync(_c.LogsAsync);
        Assert.False(File.Exists(Path.Combine(_engines[node].Directory, "data", "volumes", Volume, "_data", "overlap")));
    }

    private static Task UntilSaysAsync(string text, Func<Task<Said>> run) => Wait.Until(
        $"it says: {text}",
        async () => await run() is var said && (said.Output + said.Errors).Contains(text, StringComparison.Ordinal),
        async () => (await run()).ToString());

    private async Task ComposeAsync(params string[] arguments)
    {
        string file = Path.Combine(_c.Directory, "compose.yaml");
        await File.WriteAllTextAsync(file, FileWith("db", Image));
        string[] environment = [$"DOCKER_HOST=unix://{_engines["node-3"].Socket}", $"DOCKER_CONFIG={_c.Directory}"];
        _ = (await Shell.RunAsync("env", [.. environment, CondaPrograms.Compose, "--file", file, .. arguments])).Ok;
    }

    private Task<Said> StackAsync(string command, string service, string image = Image, params string[] flags) =>
        _c.CtlWithInputAsync(FileWith(service, image), ["stack", command, "--resolve-image", "never", "-c", "-", .. flags]);

    private string FileWith(string service, string image) => $$"""
        name: app
        services:
          {{service}}:
            image: {{image}}
            user: nobody
            command:
              - sh
              - -c
              - |
                mkdir /data/lock || touch /data/overlap
                {{CountedCommits.Initialize("/data/pg")}}
                {{_commits.Serve("/data/pg")}} &
                trap 'kill -INT $$!; wait; sleep 1; rmdir /data/lock; exit' TERM
                wait
            network_mode: host
            volumes: [data:/data]
            deploy: {update_config: {monitor: 1s}, restart_policy: {delay: 1s} }
        volumes:
          data:
        """;
}

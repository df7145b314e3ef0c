using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>Data that is in an image's volume, a host directory or an archive, or on a copy of a machine.</summary>
public sealed class Data_in_other_places(Data_in_other_places.TwoNodes fixture) : IClassFixture<Data_in_other_places.TwoNodes>
{
    private const string Image = "declares:1";
    private const string Idle = "trap exit TERM; while true; do sleep 0.1; done";

    [Fact]
    public async Task A_volume_of_the_image_that_is_first_written_at_a_stop_survives_an_update_and_a_move()
    {
        LanCluster c = await fixture.GetAsync();
        await CreateAsync(c, "saves", "trap 'echo saved >>/data/dump; exit' TERM; while true; do sleep 0.1; done");
        await CreateAsync(c, "stateless", "chown nobody /data; trap exit TERM; while true; do sleep 0.1; done");
        LanNode home = c.NodeOf((await c.Skep.RunsAsync("saves", 1))[0]), other = c.Nodes.Single(n => n != home);

        await c.Skep.OkAsync("service", "update", "saves", "--force", "--detach=false");

        Assert.Equal("saved\n", await c.Skep.OkAsync("exec", "saves.1", "cat", "/data/dump"));
        string why = await c.Skep.OkAsync("service", "why", "saves");
        Assert.Contains("skep.volumes=per-node", why, StringComparison.Ordinal);
        string volume = Regex.Match(why, $"written to /data, .* on node {home.Name} .*volume ([0-9a-f]{{64}})").Groups[1].Value;
        await c.Skep.OkAsync("volume", "move", volume, other.Name);
        Assert.Equal("saved\nsaved\n", await c.Skep.OkAsync("exec", "saves.1", "cat", "/data/dump"));
        Assert.Contains("is kept as volume", (await c.Skep.CtlAsync("volume", "move", volume, home.Name)).Errors, StringComparison.Ordinal);
        Assert.Equal("saved\nsaved\nsaved\n", await c.Skep.OkAsync("exec", "saves.1", "cat", "/data/dump"));
        Assert.DoesNotContain("/data", await c.Skep.OkAsync("service", "why", "stateless"), StringComparison.Ordinal);

        await c.RemoveAsync("saves", "stateless");
        await c.UntilAsync("only the written volume is left", async () =>
            (await VolumesOnAsync(home)).Concat(await VolumesOnAsync(other)).Where(static n => n.Length == 64).ToList() is [var a, var b]
            && a == volume && b == volume);
    }

    [Fact]
    public async Task A_worker_with_a_kept_volume_does_not_start_as_a_release_that_would_delete_it()
    {
        LanCluster c = await fixture.GetAsync();
        Daemon worker = c[2].Daemon;
        await CreateAsync(c, "keeps", $"echo saved >>/data/dump; {Idle}", "--constraint", $"node.hostname=={c[2].Name}");
        await c.UntilPrintsAsync("stays on node", "service", "why", "keeps");
        string volume = Regex.Match(await c.Skep.OkAsync("service", "why", "keeps"), "[0-9a-f]{64}").Value;
        string tasks = Path.Combine(worker.StateDirectory, "worker", "tasks");
        await Wait.Until("the worker has stored that", () => File.ReadAllText(tasks).Contains(volume, StringComparison.Ordinal));

        worker.Signal(Posix.Terminate);
        await worker.EndedAsync();
        worker.Program = Release.V0_3.Swarmd;
        Assert.NotEqual(0, await worker.Start().EndedAsync());
        Assert.Contains("a newer version wrote it", worker.Log, StringComparison.Ordinal);

        worker.Program = Programs.Swarmd;
        worker.Start();
        await c.UntilPrintsAsync("saved\n", "exec", "keeps.1", "cat", "/data/dump");
        await c.RemoveAsync("keeps");
        await c.UntilAsync("its volume is deleted", async () => (await c.Skep.CtlAsync("volume", "rm", volume)).Exit == 0);
    }

    [Fact]
    public async Task A_new_service_finds_the_files_that_were_just_copied_into_a_volume()
    {
        LanCluster c = await fixture.GetAsync();
        foreach (LanNode node in c.Nodes)
        {
            string volume = $"copied-{node.Name}";
            await c.Outside.RunAsync($"{CondaPrograms.Docker} -H unix://{node.Machine.Engine.Socket} volume create {volume}");
            await c.Outside.RunAsync($"echo copied >{new CountingService(c, volume).FileOn(node, "file")}");

            await CreateAsync(c, volume, Idle, "--mount", $"type=volume,source={volume},target=/data");

            Assert.Equal(node, c.NodeOf((await c.Skep.RunsAsync(volume, 1))[0]));
            await c.RemoveAsync(volume);
        }
    }

    [Fact]
    public async Task A_host_directory_is_created_at_the_first_start_only()
    {
        LanCluster c = await fixture.GetAsync();

        // The temporary directory is a system path.
        string parent = $"/srv/skep-test-{Guid.NewGuid():N}", directory = $"{parent}/data";
        string file = $$"""
            name: bound
            services:
              app:
                image: busybox
                command: [sh, -c, "echo started >>/data/log; trap exit TERM; while true; do sleep 0.1; done"]
                network_mode: host
                volumes: ["{{directory}}:/data"]
                deploy: {update_config: {monitor: 1s} }
            """;
        try
        {
            _ = (await c.Skep.CtlWithInputAsync(file, "stack", "deploy", "--resolve-image", "never", "-c", "-")).Ok;
            SwarmTask first = (await c.Skep.RunsAsync("bound_app", 1))[0];
            Directory.Move(directory, $"{parent}/unmounted");

            await c.Skep.OkAsync("service", "update", "bound_app", "--force");

            await c.UntilPrintsAsync($"the data of directory {directory} is missing on node {c.NodeOf(first).Name}", "cluster", "status");
            Assert.False(Directory.Exists(directory));
            Directory.Move($"{parent}/unmounted", directory);
            await c.Skep.RunsAsync("bound_app", 1, task => task.Id != first.Id && task.NodeId == first.NodeId);
            await c.UntilPrintsAsync("started\nstarted\n", "exec", "bound_app.1", "cat", "/data/log");
            await c.RemoveAsync("bound_app");
        }
        finally
        {
            _ = (await Shell.RunAsync("rm", ["-rf", parent])).Ok;
        }
    }

    [Fact]
    public async Task A_host_directory_that_is_deleted_under_a_running_task_is_reported_and_a_replaced_file_is_not()
    {
        LanCluster c = await fixture.GetAsync();
        string parent = $"/srv/skep-test-{Guid.NewGuid():N}";
        try
        {
            await c.Outside.RunAsync($"mkdir -p {parent}/data; echo first >{parent}/data/file; echo first >{parent}/settings");
            await CreateAsync(
                c,
                "deleted",
                Idle,
                ["--constraint", $"node.hostname=={c[1].Name}", .. Bind("settings", "/settings"), .. Bind("data", "/my data/")]);
            SwarmTask first = (await c.Skep.RunsAsync("deleted", 1))[0];

            await c.Outside.RunAsync($"cd {parent}; sed -i s/first/second/ settings; rm -r data; mkdir data; echo second >data/file");

            await c.UntilPrintsAsync($"mount /my data/: its directory {parent}/data was deleted", "service", "why", "deleted");
            Assert.Contains("reports a problem with task deleted.1", await c.Skep.OkAsync("cluster", "status"), StringComparison.Ordinal);
            Assert.Contains("service update deleted --force", await c.Skep.OkAsync("service", "why", "deleted"), StringComparison.Ordinal);
            await c.Skep.OkAsync("service", "update", "deleted", "--force");
            await c.Skep.RunsAsync("deleted", 1, task => task.Id != first.Id && task.Status.Err.Length == 0);
            Assert.Equal("second\n", await c.Skep.OkAsync("exec", "deleted.1", "cat", "/my data/file"));
            await c.RemoveAsync("deleted");
        }
        finally
        {
            _ = (await Shell.RunAsync("rm", ["-rf", parent])).Ok;
        }

        string[] Bind(string source, string target) => ["--mount", $"type=bind,source={parent}/{source},target={target}"];
    }

    [Theory]
    [InlineData("files")]
    [InlineData("files.tar.gz")]
    public async Task An_import_keeps_owners_modes_and_links(string source)
    {
        LanCluster c = await fixture.GetAsync();
        const string List = "find . -printf '%p %U:%G %m %n %l %y\\n' | sort; cat sub/file";
        string directory = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, $"for-{source}")).FullName;
        string expected = await c.Outside.RunAsync(
            $"cd {directory}; mkdir -p files/sub; cd files; echo text >sub/file; ln sub/file hard; ln -s /etc/passwd link; "
            + $"chown -R 999:70 .; chmod 700 .; tar czf ../files.tar.gz .; {List}");

        await c.Skep.OkAsync("volume", "import", source, "--from", Path.Combine(directory, source), "--node", c[2].Name);

        Assert.Equal(expected, await c.Outside.RunAsync($"cd {new CountingService(c, source).FileOn(c[2], "")}; {List}"));
        Said again = await c.Skep.CtlAsync("volume", "import", source, "--from", Path.Combine(directory, source));
        Assert.Contains("add --replace", again.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_clone_is_refused_and_stays_off_and_a_backup_ends_its_downtime_during_a_partition()
    {
        LanCluster c = await fixture.GetAsync();
        CountingService service = await CountingService.StartAsync(c, "db", c[2]);
        SwarmTask task = await service.CountsOnAsync(c[2]);
        Daemon clone = c.Skep.AddIn(c.Outside.Wrapper, "clone");
        await c.Outside.RunAsync(
            $"mkdir {clone.StateDirectory}; cd {c[2].Daemon.StateDirectory}; cp -a certificates state.json {clone.StateDirectory}");

        Assert.NotEqual(0, await clone.Start().EndedAsync());

        string both = $"at {c.Outside.Address} has the identity of node node-2, which is running at {c[2].Machine.Address}";
        await c.UntilPrintsAsync(both, "cluster", "status");
        await c.UntilPrintsAsync(both, "incident", "ls");
        Assert.NotEqual(0, await clone.Start().EndedAsync());
        Assert.Contains($"delete {clone.StateDirectory}/cloned", clone.Log, StringComparison.Ordinal);
        Assert.Equal(task.Id, (await service.CountsOnAsync(c[2])).Id);

        await StartsAgainWhileCutOffAsync(c, service);
    }

    private static async Task StartsAgainWhileCutOffAsync(LanCluster c, CountingService service)
    {
        string passphrase = Path.Combine(c.Skep.Directory, "passphrase");
        await File.WriteAllTextAsync(passphrase, "correct horse\n");
        Task<Said> backup = null!;
        string[] command = ["volume", "backup", "db", "-o", passphrase + ".out", "--passphrase-file", passphrase, "--max-downtime", "8s"];
        string[] before = await ContainersAsync();
        await service.WhileStoppingAsync(c[2], () => Task.FromResult(backup = c.Skep.CtlAsync(command)), c[2].Machine.DisconnectAsync);
        try
        {
            await c.UntilAsync("another container runs", async () => (await ContainersAsync()).Except(before).Any());

            // The node may notice the partition before the limit. If it returned then, the backup would fail for its lost connection.
            Assert.Contains("maximum downtime", (await backup).Errors, StringComparison.Ordinal);
        }
        finally
        {
            await c[2].Machine.ReconnectAsync();
        }

        await c.Skep.ReadyAsync(2);
        await service.HasLostNothingOnAsync(c[2]);
        await c.RemoveAsync("db");

        async Task<string[]> ContainersAsync() =>
            [.. (await c[2].Machine.Engine.GetAsync("/containers/json")).EnumerateArray().Select(static e => $"{e.GetProperty("Id")}")];
    }

    private static Task<string> CreateAsync(LanCluster c, string name, string script, params string[] flags) => c.Skep.OkAsync(
    [
        "service", "create", "--name", name, "--image", Image, "--update-monitor", "1s", "--command", "/bin/sh", "--args", $"-c,{script}",
        .. flags,
    ]);

    private static async Task<IEnumerable<string>> VolumesOnAsync(LanNode node) =>
        (await node.Machine.Engine.GetAsync("/volumes")).GetProperty("Volumes") is { ValueKind: System.Text.Json.JsonValueKind.Array } all
            ? all.EnumerateArray().Select(static volume => $"{volume.GetProperty("Name")}")
            : [];

    public sealed class TwoNodes : LanFixture
    {
        private protected override int Nodes => 2;

        private protected override Task PrepareAsync(LanCluster cluster) => Task.WhenAll(
            cluster.Nodes.Select(static node => node.Machine.Engine.ImportAsync("declares", "1", ImageTar.Busybox, "VOLUME /data")));
    }
}

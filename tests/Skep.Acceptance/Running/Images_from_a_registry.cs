using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Running;

/// <summary>A node, its engine with a small disk, and a real registry, in a network namespace without a route out.</summary>
public sealed class Images_from_a_registry : IAsyncLifetime
{
    private const string App = DockerRegistry.Domain + "/app";
    private const int DiskMiB = 300;

    private readonly string _metrics = $"127.0.0.1:{Ports.Free()}";
    private NetworkNamespace? _net;
    private DockerRegistry? _registry;
    private DockerEngine? _engine;
    private SkepCluster? _cluster;

    private SkepCluster C => _cluster!;

    private string DataRoot => Path.Combine(_engine!.Directory, "data");

    public async ValueTask InitializeAsync()
    {
        string? whyNot = DockerEngine.WhyNot ?? DockerRegistry.WhyNot;
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        Programs.Need();
        _net = NetworkNamespace.Create();
        _registry = await DockerRegistry.StartAsync(_net);
        _engine = await DockerEngine.StartAsync(_net.Wrapper);
        await _engine.StopAsync();
        _ = (await Shell.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={DiskMiB}m", "tmpfs", DataRoot])).Ok;
        await _engine.StartAgainAsync();
        _cluster = new SkepCluster();
        C.AddIn(
            [.. _net.Wrapper], "node-1", "--listen-control-api", C.Socket, "--listen-remote-api", C.Address,
            "--engine-addr", "unix://" + _engine.Socket, "--listen-metrics", _metrics).Start();
        await C.AnswersAsync();
        await C.ReadyAsync(1);
        await DockerAsync("login", "--username", DockerRegistry.User, "--password", DockerRegistry.Password, DockerRegistry.Domain);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in new IAsyncDisposable?[] { _cluster, _engine, _registry }.OfType<IAsyncDisposable>())
        {
            await part.DisposeAsync();
        }
        _net?.Dispose();
    }

    [Fact]
    public async Task All_tasks_run_the_build_that_the_tag_had_at_the_last_update_of_the_image()
    {
        string first = await PushAsync("latest", "one");
        Assert.Equal("", (await DeployAsync("create", "--name", "app", "--image", App)).Errors);
        Assert.Equal($"{App}:latest@{first}", (await C.RunsAsync("app", 1))[0].Spec.Container.Image);
        Assert.DoesNotContain("sha256", await C.OkAsync("service", "ls") + await C.OkAsync("task", "ls"), StringComparison.Ordinal);
        Assert.Equal("Error: no changes detected\n", (await DeployAsync("update", "app", "--image", App)).Errors);

        string second = await PushAsync("latest", "two");
        int pulls = _registry!.Pulls;
        await C.OkAsync("service", "scale", "app=2");
        await C.RunsAsync("app", 2);
        Assert.Equal("one\n", await C.OkAsync("exec", "app.2", "sh", "-c", "echo $BUILD"));
        Assert.Equal(pulls, _registry.Pulls);

        _ = (await DeployAsync("update", "app", "--image", App)).Ok;
        await C.RunsAsync("app", 2, t => t.Spec.Container.Image == $"{App}:latest@{second}");
        Assert.Equal("two\n", await C.OkAsync("exec", "app.1", "sh", "-c", "echo $BUILD"));
        Assert.True(_registry.Pulls > pulls);

        await BuildAsync("local", "three");
        Said local = await DeployAsync("create", "--name", "local", "--image", App + ":local");
        Assert.Contains($"Warning: cannot resolve {App}:local to a digest", local.Errors, StringComparison.Ordinal);
        await C.RunsAsync("local", 1);
    }

    [Fact]
    public async Task The_engine_resolves_a_tag_that_the_client_cannot()
    {
        string digest = await PushAsync("1", "one");
        string[] command =
            ["service", "create", "--name", "app", "--image", App + ":1", "--with-registry-auth", "--no-resolve-image=false"];
        using var elsewhere = NetworkNamespace.Create();

        Said created = await InsideAsync([.. elsewhere.Wrapper, Programs.Swarmctl, .. command]);

        Assert.Equal("", created.Errors);
        Assert.Equal($"{App}:1@{digest}", (await C.RunsAsync("app", 1))[0].Spec.Container.Image);
    }

    [Fact]
    public async Task The_login_of_the_cluster_pins_and_pulls_for_a_user_without_one()
    {
        string digest = await PushAsync("1", "one");
        await PushAsync("2", "two");
        await DockerAsync("logout", DockerRegistry.Domain);
        string[] login = [Programs.Swarmctl, "registry", "login", DockerRegistry.Domain, "-u", DockerRegistry.User, "--password-stdin"];
        Assert.Contains("rejects the username or password", (await InsideAsync(login, "wrong\n")).Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(DockerRegistry.Domain, await C.OkAsync("registry", "ls"), StringComparison.Ordinal);

        Assert.Equal(new(0, DockerRegistry.Domain + "\n", ""), await InsideAsync(login, DockerRegistry.Password + "\r\n"));
        Said created = await InsideAsync(
            [Programs.Swarmctl, "service", "create", "--name", "app", "--image", App + ":1", "--no-resolve-image=false"]);

        Assert.Equal("", created.Errors);
        ContainerSpec container = (await C.RunsAsync("app", 1))[0].Spec.Container;
        Assert.Equal(($"{App}:1@{digest}", null), (container.Image, container.PullOptions));
        string shown = await C.OkAsync("registry", "ls", "--format", "json") + await C.OkAsync("audit");
        Assert.Contains(DockerRegistry.User, shown, StringComparison.Ordinal);
        Assert.DoesNotContain(DockerRegistry.Password, shown + C.Manager.Log, StringComparison.Ordinal);

        await C.OkAsync("registry", "logout", DockerRegistry.Domain);
        await C.OkAsync("service", "update", "app", "--image", App + ":2");
        await Wait.Until(
            "why names the refused pull",
            async () => Regex.IsMatch((await C.CtlAsync("service", "why", "app")).Output, "no basic auth credentials"),
            async () => (await C.CtlAsync("service", "why", "app")).Output);
    }

    [Fact]
    public async Task A_full_disk_is_reported_and_loses_only_unused_images_that_the_node_has_pulled()
    {
        await C.OkAsync("cluster", "update", "default", "--taskhistory", "1");
        foreach (string build in (string[])["old", "renamed", "previous", "present"])
        {
            await PushAsync(build, build);
            string[] command = build == "old" ? ["create", "--name"] : ["update"];
            _ = (await DeployAsync([.. command, "app", "--image", $"{App}:{build}"])).Ok;
            SwarmTask task =
                (await C.RunsAsync("app", 1, t => t.Spec.Container.Image.StartsWith($"{App}:{build}@", StringComparison.Ordinal)))[0];
            if (build == "renamed")
            {
                await DockerAsync("tag", task.Spec.Container.Image, App + ":mine");
            }
        }

        // The node pulls this one, too, but the engine has it under another name.
        await PushAsync("loaded", "loaded", keepAs: "by-hand");
        _ = (await DeployAsync("create", "--name", "short", "--image", App + ":loaded")).Ok;
        await C.RunsAsync("short", 1);
        await C.RemoveAsync("short");
        await Wait.Until("only the running container is left", async () => (await _engine!.ContainersAsync()).Count == 1, C.LogsAsync);
        await C.Manager.KillAsync();
        C.Manager.Start();
        await C.AnswersAsync();
        Assert.Equal("loaded old present previous renamed", await BuildsAsync());

        string filler = await FillAsync(DataRoot);
        await MetricAsync(@"skep_agent_images_removed_total\S* 1\b");
        Assert.Equal("loaded present previous renamed", await BuildsAsync());
        await MetricAsync("""skep_agent_disk_nearly_full\{[^}]*disk="engine"[^}]*\} 1\b""");
        string finding = $"% of {DiskMiB} MiB used under {DataRoot}, the engine's data root";
        await StatusAsync(status => Regex.IsMatch(status, $@"nearly full\n(.*\n)?  node-1: 9\d {Regex.Escape(finding)}"));
        Assert.Contains(finding, C.Manager.Log, StringComparison.Ordinal);

        File.Delete(filler);
        await StatusAsync(status => !status.Contains(DataRoot, StringComparison.Ordinal));
    }

    [Fact]
    public async Task With_the_containerd_store_images_are_removed_for_containerds_disk_and_not_for_the_data_root()
    {
        await _engine!.DisposeAsync();
        _engine = await DockerEngine.StartAsync(EngineBuild.CurrentWithContainerdStore, _net!.Wrapper);
        await _engine.StopAsync();
        string images = Path.Combine(DataRoot, "containerd", "daemon");
        foreach (string disk in (string[])[DataRoot, images])
        {
            _ = (await Shell.RunAsync("mount", ["--mkdir", "-t", "tmpfs", "-o", $"size={DiskMiB}m", "tmpfs", disk])).Ok;
        }
        await _engine.StartAgainAsync();
        await C.Manager.DisposeAsync();
        C.Manager.Set("--engine-addr", "unix://" + _engine.Socket);
        C.Manager.Start();
        await C.AnswersAsync();
        await PushAsync("old", "old");
        _ = (await DeployAsync("create", "--name", "short", "--image", App + ":old")).Ok;
        await C.RunsAsync("short", 1);
        await C.RemoveAsync("short");

        await FillAsync(DataRoot);
        await StatusAsync(text => text.Contains($"{DataRoot}, the engine's data root, which has the volumes", StringComparison.Ordinal));
        await MetricAsync(@"skep_agent_images_removed_total\S* 0\b");

        await FillAsync(images);
        await StatusAsync(status => status.Contains($"{images}, where containerd keeps the images", StringComparison.Ordinal));
        await MetricAsync(@"skep_agent_images_removed_total\S* 1\b");
    }

    // Returns the file that fills it.
    private static async Task<string> FillAsync(string disk)
    {
        string filler = Path.Combine(disk, "filler");
        _ = (await Shell.RunAsync("fallocate", ["-l", $"{new DriveInfo(disk).AvailableFreeSpace - (10 << 20)}", filler])).Ok;
        return filler;
    }

    private Task StatusAsync(Func<string, bool> isExpected) => Wait.Until(
        "cluster status follows the disk",
        async () => isExpected(await C.OkAsync("cluster", "status")),
        () => C.OkAsync("cluster", "status"));

    private Task MetricAsync(string pattern) => Wait.Until(
        $"the metrics match {pattern}",
        async () => Regex.IsMatch((await InsideAsync(["curl", "--silent", "--noproxy", "*", $"http://{_metrics}/metrics"])).Ok, pattern),
        C.LogsAsync);

    private async Task<string> BuildsAsync() => string.Join(' ', (await _engine!.GetAsync("/images/json")).EnumerateArray()
        .Select(static image => image.GetProperty("Labels").GetProperty("build").GetString()).Order(StringComparer.Ordinal));

    private Task BuildAsync(string tag, string build) => _engine!.ImportAsync(
        App, tag, ImageTar.Busybox, $"ENV BUILD={build}", $"LABEL build={build}", "CMD [\"sleep\", \"100000\"]");

    // Returns the digest. The engine does not keep the name, so that the node has to pull.
    private async Task<string> PushAsync(string tag, string build, string? keepAs = null)
    {
        await BuildAsync(tag, build);
        string digest = Regex.Match(await DockerAsync("push", $"{App}:{tag}"), "digest: (sha256:[0-9a-f]{64})").Groups[1].Value;
        if (keepAs is not null)
        {
            await DockerAsync("tag", $"{App}:{tag}", keepAs);
        }
        await DockerAsync("rmi", $"{App}:{tag}");
        return digest;
    }

    private async Task<string> DockerAsync(params string[] arguments) =>
        (await InsideAsync(["docker", "--host", "unix://" + _engine!.Socket, .. arguments])).Ok;

    private Task<Said> DeployAsync(params string[] arguments) => InsideAsync(
        [Programs.Swarmctl, "service", .. arguments, "--with-registry-auth", "--no-resolve-image=false", "--stop-grace-period", "0s"]);

    private Task<Said> InsideAsync(string[] command, string? input = null) => Shell.RunAsync(
        _net!.Wrapper[0],
        [.. _net.Wrapper.Skip(1), .. command],
        input,
        environment: new Dictionary<string, string>
        {
            ["SWARM_SOCKET"] = C.Socket,
            ["DOCKER_CONFIG"] = Path.Combine(C.Directory, "docker"),
        });
}

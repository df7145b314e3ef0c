using System.IO.Compression;
using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Acceptance.Install;

/// <summary><c>swarmctl cluster upgrade</c>, on nodes that each have their own binaries.</summary>
public sealed class Upgrades_of_a_cluster
{
    // Beside other tests on two cores, each of five nodes may need a minute to fetch the package.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(8);

    [Fact]
    public async Task Upgrade_the_managers_one_by_one_and_then_the_workers_while_tasks_keep_running()
    {
        await using SkepCluster c = await StartAsync(managers: 3, workers: 2);
        await c.CreateAsync("stay", "exec sleep 100000", "--replicas", "5");
        (string, int)[] tasks = await TasksAsync(c);
        int[] daemons = [.. c.Daemons.Select(d => d.Pid)];
        string package = await PackAsync(c, "new", Programs.Swarmd, "a later build");

        Task<Said> upgrading = UpgradeAsync(c, package);
        string? leader = await LeaderAtFirstStepAsync(c, upgrading);
        Said said = await upgrading;

        Assert.Equal((0, ""), (said.Exit, said.Errors));
        string[] lines = said.Output.TrimEnd().Split('\n'), managers = ["node-1", "node-2", "node-3"];
        Assert.Equal([.. managers.Where(name => name != leader), leader], lines[..3].Select(l => l.Split(' ')[0]));
        Assert.Equal(["node-4", "node-5"], lines[3..5].Select(l => l.Split(' ')[0]).Order());
        Assert.Equal("5 nodes were upgraded.", lines[5]);
        foreach (Daemon node in c.Daemons)
        {
            Assert.EndsWith("a later build", await LastWordsAsync(node.Program), StringComparison.Ordinal);
        }
        Assert.Equal(daemons, c.Daemons.Select(d => d.Pid));
        (string, int)[] tasksAfter = await TasksAsync(c);
        if (!tasks.SequenceEqual(tasksAfter))
        {
            Assert.Fail($"a task was replaced:\n{said.Output}\n{await c.OkAsync("service", "ps", "stay")}\n{await c.LogsAsync()}");
        }
        Assert.Equal("Every node already runs these binaries.\n", (await UpgradeAsync(c, package)).Ok);
    }

    [Fact]
    public async Task Stop_at_a_daemon_that_does_not_start_and_have_the_former_one_back()
    {
        await using SkepCluster c = await StartAsync(managers: 1, workers: 1);
        string broken = await PackAsync(c, "broken", "/bin/true", "");
        Task<Said> upgrading = UpgradeAsync(c, broken);

        // What systemd does.
        await c.Manager.EndedAsync();
        await Wait.Until(
            "the former programs are back", () => new FileInfo(c.Manager.Program).Length == new FileInfo(Programs.Swarmd).Length);
        c.Manager.Start();
        Said said = await upgrading;

        Assert.Equal(255, said.Exit);
        Assert.Equal(
            "Error: node-1 rolled back to its previous binaries: its swarmd exited without an error message\n0 of 2 nodes were upgraded; "
            + "both builds work together. To continue, fix this and run the same command again. "
            + "To roll back, run it with the previous package.\n",
            said.Errors);
        await c.ReadyAsync(2);
    }

    [Fact]
    public async Task Refuse_what_is_no_package()
    {
        await using SkepCluster c = await StartAsync(managers: 1, workers: 0);
        string file = Path.Combine(c.Directory, "notes.txt");
        await File.WriteAllTextAsync(file, "no package");

        Said said = await UpgradeAsync(c, file);

        Assert.Equal(255, said.Exit);
        Assert.Contains("not a Skep package", said.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(PackageLabels.Wanted, (await c.NodeAsync("node-1")).Spec.Annotations?.Labels.Keys ?? []);
    }

    private static async Task<SkepCluster> StartAsync(int managers, int workers)
    {
        Programs.Need();
        Assert.SkipWhen(
            File.Exists(Path.Combine(Programs.Directory, "swarmd.dll")), "an upgrade exchanges programs for production: ./run --build");
        var c = new SkepCluster();
        // As a service of systemd, which starts the daemon again itself.
        Environment.SetEnvironmentVariable("INVOCATION_ID", "test");
        c.Program = Copy(c, 1);
        await c.FoundAsync();
        string manager = await c.ManagerTokenAsync(), worker = await c.WorkerTokenAsync();
        for (int i = 2; i <= managers + workers; i++)
        {
            c.Program = Copy(c, i);
            _ = i <= managers ? c.JoinManager($"node-{i}", manager) : c.Join($"node-{i}", worker);
        }
        await c.ReadyAsync(managers + workers);
        await c.ReachableAsync(managers);
        return c;
    }

    private static string Copy(SkepCluster c, int node)
    {
        DirectoryInfo directory = Directory.CreateDirectory(Path.Combine(c.Directory, $"programs-{node}"));
        foreach (string name in (string[])["swarmd", "swarmctl", "swarmd-supervisor"])
        {
            File.Copy(Path.Combine(Programs.Directory, name), Path.Combine(directory.FullName, name));
        }
        return Path.Combine(directory.FullName, "swarmd");
    }

    // A program may have anything behind its end: that makes it another one, which does the same.
    private static async Task<string> PackAsync(SkepCluster c, string name, string swarmd, string more)
    {
        string root = Path.Combine(c.Directory, name), bin = Path.Combine(root, "skep", "bin");
        Directory.CreateDirectory(bin);
        File.Copy(Programs.Swarmctl, Path.Combine(bin, "swarmctl"));
        File.Copy(Path.Combine(Programs.Directory, "swarmd-supervisor"), Path.Combine(bin, "swarmd-supervisor"));
        File.Copy(swarmd, Path.Combine(bin, "swarmd"));
        await File.AppendAllTextAsync(Path.Combine(bin, "swarmd"), more);
        string package = root + ".tar.gz";
        _ = (await Shell.RunAsync("tar", ["-C", root, "-cf", root + ".tar", "skep"])).Ok;

        // On a busy machine, gzip would take a minute.
        await using FileStream archive = File.OpenRead(root + ".tar");
        await using var compressed = new GZipStream(File.Create(package), CompressionLevel.Fastest);
        await archive.CopyToAsync(compressed);
        return package;
    }

    private static Task<Said> UpgradeAsync(SkepCluster c, string package) => Shell.RunAsync(
        Programs.Swarmctl,
        ["cluster", "upgrade", package],
        environment: new Dictionary<string, string> { ["SWARM_SOCKET"] = c.Socket, ["NO_COLOR"] = "1" },
        timeout: Timeout);

    // Copying and uploading the package can stall the shared disk for long enough to cause an election.
    private static async Task<string?> LeaderAtFirstStepAsync(SkepCluster c, Task upgrading)
    {
        string? leader = null;
        await Wait.Until(
            "the first manager is asked to upgrade",
            async () =>
            {
                IReadOnlyList<Node> nodes = await c.NodesAsync();
                leader = nodes.Single(static node => node.ManagerStatus?.Leader == true).Description.Hostname;
                return upgrading.IsCompleted
                    || nodes.Any(static node => node.Spec.Annotations?.Labels.ContainsKey(PackageLabels.Wanted) == true);
            },
            c.LogsAsync,
            Timeout);
        return leader;
    }

    private static async Task<string> LastWordsAsync(string program)
    {
        await using FileStream file = File.OpenRead(program);
        file.Position = file.Length - 20;
        using var reader = new StreamReader(file, System.Text.Encoding.Latin1);
        return await reader.ReadToEndAsync();
    }

    private static async Task<(string Id, int Pid)[]> TasksAsync(SkepCluster c) =>
        [.. (await c.RunsAsync("stay", 5)).Select(t => (t.Id, t.Status.Container.Pid))];
}

using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Examples;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Catalog;

/// <summary>Three nodes, and a user on a fourth machine who installs packages. Only their base image is a stand-in.</summary>
internal sealed class CatalogCluster(LanCluster cluster, string[] client, ITestOutputHelper output)
{
    /// <summary>The collection of these tests. Each keeps a core busy, so they run one after the other.</summary>
    public const string Name = "Packages";

    private static readonly string[] Needed =
        ["/usr/bin/patroni", "/usr/sbin/haproxy", "/usr/bin/redis-server", "/usr/bin/prometheus", "/usr/bin/prometheus-alertmanager"];

    public LanCluster Lan => cluster;

    public SkepCluster Skep => cluster.Skep;

    /// <summary>The user's working directory.</summary>
    public string Home => Path.Combine(Skep.Directory, "shop");

    public static async Task RunAsync(ITestOutputHelper output, string[] flags, Func<CatalogCluster, Task> test, int managers = 3)
    {
        ShopFiles.Need();
        Array.ForEach(Needed, static program => Assert.SkipUnless(File.Exists(program), $"there is no {program}"));
        await using LanCluster lan = await LanCluster.StartAsync(3, _ => flags, managers: managers);
        await lan.Outside.StartEngineAsync();
        var cluster = new CatalogCluster(lan, await EngineBuild.ConfigureClientAsync(Path.Combine(lan.Skep.Directory, "docker")), output);
        await ShopFiles.CopyAsync(cluster.Home);
        try
        {
            await test(cluster);
        }
        catch
        {
            await cluster.DescribeAsync();
            throw;
        }
    }

    public void Note(string text) => output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {text}");

    /// <summary>Gives the user's engine the base image for a directory of the repository, or "debian" for the shop's.</summary>
    public Task ImportBaseImageAsync(string kind) => Tool.RunAsync(ShopFiles.BaseImages, kind, cluster.Outside.Engine.Socket);

    /// <summary>Writes an override file that publishes the port of a package's primary, and returns its path.</summary>
    public async Task<string> PublishAsync(int port)
    {
        string path = Path.Combine(Home, $"publish-{port}.yaml");
        await File.WriteAllTextAsync(path, $$"""services: { primary: { ports: ["{{port}}:{{port}}"], networks: [default] } }""");
        return path;
    }

    /// <summary>Runs swarmctl on the user's machine. It must succeed.</summary>
    public async Task<string> CtlAsync(params string[] arguments) => (await TryCtlAsync(arguments)).Ok;

    /// <summary>Runs swarmctl on the user's machine. It must fail, and this returns what it has printed.</summary>
    public async Task<string> RefusalAsync(params string[] arguments)
    {
        Said said = await TryCtlAsync(arguments);
        Assert.NotEqual(0, said.Exit);
        return said.Output + said.Errors;
    }

    /// <summary>Adds the repository "offsite".</summary>
    public async Task AddRepositoryAsync()
    {
        string passphrase = Path.Combine(Home, "passphrase");
        await File.WriteAllTextAsync(passphrase, "correct horse battery staple");
        string location = Directory.CreateDirectory(Path.Combine(Home, "offsite")).FullName;
        await CtlAsync("repository", "add", "offsite", location, "--passphrase-file", passphrase);
    }

    public async Task<string> PasswordAsync(string stack) => (await Skep.OkAsync("stack", "values", stack, "PASSWORD")).Trim();

    /// <summary>Runs a command in the member of a stack for which another one prints a text, and returns its lines.</summary>
    public async Task<(LanNode Node, string[] Lines)> InMemberAsync(
        string stack, (string[] Command, string Output) test, params string[] command)
    {
        (LanNode, string[])? found = null;
        await Wait.Until($"a member of {stack} prints {test.Output}", async () =>
        {
            IEnumerable<SwarmTask> running = await Skep.RunningAsync($"{stack}_member");
            foreach (SwarmTask task in running.Where(task => cluster.Nodes.Any(node => node.Id == task.NodeId)))
            {
                if ((await Skep.CtlAsync(["exec", task.Id, .. test.Command])).Output.Contains(test.Output, StringComparison.Ordinal))
                {
                    string printed = await Skep.OkAsync(["exec", task.Id, .. command]);
                    found = (cluster.NodeOf(task), printed.Split('\n', StringSplitOptions.RemoveEmptyEntries));
                    return true;
                }
            }
            return false;
        });
        return found!.Value;
    }

    /// <summary>Runs a command in a task through its engine, which needs no manager.</summary>
    public Task<string> ExecAsync(SwarmTask task, params string[] command) => Tool.OutputAsync(
        ["docker", "--host", $"unix://{cluster.NodeOf(task).Machine.Engine.Socket}", "exec", task.Status.Container.ContainerId,
            .. command]);

    /// <summary>The node of PostgreSQL's primary, and the rows of a query there.</summary>
    public Task<(LanNode Node, string[] Lines)> QueryAsync(string sql, string stack = "db") =>
        InMemberAsync(stack, (["psql", "-XAtc", "select pg_is_in_recovery()::text"], "false"), "psql", "-XAtc", sql);

    /// <summary>The node of Redis's primary, and the output of Python code there, in which <c>redis</c> is a client.</summary>
    public Task<(LanNode Node, string[] Lines)> InRedisAsync(string code) => InMemberAsync(
        "cache", (["curl", "-sw", "status %{http_code}", "http://127.0.0.1:8009/primary"], "status 200"), PythonForRedis(code));

    public static string[] PythonForRedis(string code) =>
        ["python3", "-c", $"import sys; sys.path.append('/app'); from servers import local as redis\n{code}"];

    public Task UntilReplicatingAsync() => cluster.UntilAsync(
        "both replicas receive the log",
        async () => (await QueryAsync("select count(*) from pg_stat_replication where state = 'streaming'")).Lines is ["2"]);

    /// <summary>Waits until the status has no problem.</summary>
    public Task UntilWellAsync() => Wait.Until(
        "all is well", async () => (await Skep.CtlAsync("cluster", "status", "--check")).Exit == 0,
        async () => (await Skep.CtlAsync("cluster", "status")).Output);

    /// <summary>Waits until the status has no problem but the members' earlier crashes, which it shows for ten minutes.</summary>
    public Task UntilRecoveredAsync() => Wait.Until(
        "all members are healthy",
        async () =>
        {
            const string OnlyCrashes =
                @"_member \((\d)/\1\) is unstable[^$]*0 critical, 1 warning\s+warning +service \w+: "
                + "(Crashed|Exited|Ran out|Stopped by|Failed .* different causes)";
            Said status = await Skep.CtlAsync("cluster", "status", "--check");
            return status.Exit == 0 || Regex.IsMatch(status.Output, OnlyCrashes);
        },
        async () => (await Skep.CtlAsync("cluster", "status")).Output);

    public async Task PowerOffAsync(LanNode node)
    {
        AskOtherThan(node);
        await node.Machine.PowerOffAsync();
        await node.Daemon.EndedAsync();
    }

    public async Task PowerOnAsync(LanNode node)
    {
        await node.Machine.PowerOnAsync();
        await Skep.ReturnAsync(node.Daemon, 3);
    }

    /// <summary>Kills the members on these nodes at once, as a power failure would, and keeps them down. The managers stay.</summary>
    public async Task KillMembersAsync(string stack, params LanNode[] nodes)
    {
        foreach (LanNode node in nodes)
        {
            await Skep.OkAsync("node", "pause", node.Name);
        }
        IEnumerable<SwarmTask> members = (await Skep.RunningAsync($"{stack}_member")).Where(task => nodes.Contains(cluster.NodeOf(task)));
        await Task.WhenAll(members.Select(task => cluster.NodeOf(task).Machine.Engine
            .SendAsync(HttpMethod.Post, $"/containers/{task.Status.Container.ContainerId}/kill")));
    }

    /// <summary>Waits until the log of a stack's members suggests a command that matches a pattern, and returns its arguments.</summary>
    public async Task<string[]> AdviceAsync(string stack, string pattern, DateTime since)
    {
        Match advice = Match.Empty;
        await cluster.UntilAsync($"a member suggests {pattern}", async () =>
        {
            Said log = await Skep.CtlAsync("service", "logs", "--since", $"{since:yyyy-MM-ddTHH:mm:ssZ}", $"{stack}_member");
            advice = Regex.Match(log.Errors, $"swarmctl ({pattern})");
            return advice.Success;
        });
        return advice.Groups[1].Value.Split(' ');
    }

    public void AskOtherThan(LanNode node) => Skep.Ask(cluster.Nodes.First(other => other != node && other.Daemon.Manages).Daemon);

    private Task<Said> TryCtlAsync(string[] arguments)
    {
        Note(string.Join(' ', arguments).Split('\n')[0]);
        LanMachine user = cluster.Outside;
        string[] environment = [$"SWARM_SOCKET={Skep.Socket}", $"DOCKER_HOST=unix://{user.Engine.Socket}", .. client];
        return Shell.RunAsync(
            user.Wrapper[0], [.. user.Wrapper[1..], "env", "-C", Home, .. environment, Programs.Swarmctl, .. arguments],
            timeout: TimeSpan.FromMinutes(5));
    }

    private async Task DescribeAsync()
    {
        string[] stacks = (await Skep.CtlAsync("stack", "ls", "--quiet")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        IEnumerable<string> ofStacks =
            stacks.SelectMany(static name => (string[])[$"stack why {name}", $"stack logs --timestamps --tail 40 {name}"]);
        foreach (string command in ofStacks.Prepend("volume ls").Prepend("cluster status"))
        {
            Said said = await Skep.CtlAsync(command.Split(' '));
            output.WriteLine(said.Output + said.Errors);
        }
        output.WriteLine(await Skep.LogsAsync());
    }
}

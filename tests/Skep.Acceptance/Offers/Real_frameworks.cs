using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Peers;
using Skep.Api;
using Skep.Coordination.Client;
using Skep.TestEngine;
using static Skep.Acceptance.Offers.TestFrameworks;

namespace Skep.Acceptance.Offers;

[Collection(nameof(TestFrameworks))]
public sealed class Real_frameworks
{
    [Fact]
    public async Task Find_the_leader_and_keep_all_their_tasks_when_it_is_killed()
    {
        await using var c = new SkepCluster();
        await c.FoundAsync([.. Port(), "--coordination", $"{Ports.Free()}"]);
        string token = await c.ManagerTokenAsync();
        c.JoinManager("node-2", token, [.. Port(), "--coordination", $"{Ports.Free()}"]);
        c.JoinManager("node-3", token, [.. Port(), "--coordination", $"{Ports.Free()}"]);
        await c.ReachableAsync(3);
        await c.ReadyAsync(3);
        await c.OkAsync("role", "set", "batch", "--limit-cpu", "1.5");
        Daemon leader = await c.LeaderAsync();

        // The tasks of a killed manager's own node would be lost with that node.
        await c.OkAsync("node", "pause", leader.Name);
        await IsPublishedAsync(c, leader);
        string gate = Directory.CreateTempSubdirectory("skep-gate-").FullName;
        File.SetUnixFileMode(gate, (UnixFileMode)0x1ff);
        string masters = string.Join(',', c.Daemons.OrderBy(d => d == leader).Select(d => $"127.0.0.1:{d.Flag("--offers")}"));
        Task<Said> batch = BatchAsync(
            c, masters, Enumerable.Range(0, 12).Select(i => $"touch {gate}/{i}.$$; until [ -e {gate}/open ]; do sleep 0.1; done"), "batch");
        await Wait.Until("the six tasks that the limit allows run", () => Directory.GetFiles(gate).Length == 6);
        string[] before = await RunningAsync(c);

        await leader.KillAsync();
        c.Ask(c.Daemons.First(d => d != leader));
        await Wait.Until(
            "the framework has subscribed again",
            async () => (await c.OkAsync("framework", "ls")).Contains("SUBSCRIBED", StringComparison.Ordinal),
            c.LogsAsync);

        Assert.Equal(before, await RunningAsync(c));
        Assert.Matches(@"batch +1 +1\.5 of 1\.5", await c.OkAsync("role", "ls"));
        await IsPublishedAsync(c, await c.LeaderAsync());
        await File.WriteAllTextAsync(Path.Combine(gate, "open"), "");
        Assert.Equal(12, (await batch).Ok.Split('\n').Count(line => line.StartsWith("done: ", StringComparison.Ordinal)));
        Assert.Equal(12 + 1, Directory.GetFiles(gate).Length);
        Directory.Delete(gate, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Find_only_the_leader_because_other_clients_cannot_publish_one(bool hasTls)
    {
        await using var c = new SkepCluster();
        string port = $"{Ports.Free()}";
        await c.FoundAsync([.. Port(), "--coordination", port, .. hasTls ? ["--coordination-tls"] : Array.Empty<string>()]);
        string root = Path.Combine((await c.LeaderAsync()).StateDirectory, "certificates", "swarm-root-ca.crt");
        string[] server = ["--server", $"127.0.0.1:{port}", .. hasTls ? ["--tls-ca", root] : Array.Empty<string>()];
        await Wait.Until(
            "the leader is published",
            async () => (await c.CtlAsync(["coordination", "ls", "/mesos", .. server])).Output
                .Contains("json.info_", StringComparison.Ordinal),
            c.LogsAsync);

        await c.CtlAsync(["coordination", "create", "/mesos/json.info_0", "{}", .. server]);

        Assert.Matches(@"^json\.info_\d{10}\s*$", await c.OkAsync(["coordination", "ls", "/mesos", .. server]));
    }

    [Fact]
    public async Task From_npm_run_a_process_through_a_manager_that_does_not_lead()
    {
        await using var c = new SkepCluster();
        await c.FoundAsync(Port());
        Daemon follower = c.JoinManager("node-2", await c.ManagerTokenAsync(), Port());
        await c.ReachableAsync(2);
        await c.ReadyAsync(2);

        Assert.Equal(WholeLife, await NpmAsync(c, follower, "process"));

        Assert.Matches(@"from-npm\.1 \(framework\) +SHUTDOWN", await c.OkAsync("task", "ls", "--all"));
        Assert.Matches(@"^from-npm\.1@node-\d❯ started\n", await c.OkAsync("task", "logs", "from-npm.1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task From_npm_run_a_container_on_a_node_of_Skep_and_on_a_Docker_Engine(bool isDockerWorker)
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        using var network = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(network.Wrapper);
        await using var c = new SkepCluster(network.Outside);
        await c.FoundAsync(Port());
        string token = await c.WorkerTokenAsync();
        if (isDockerWorker)
        {
            _ = (await Docker_Engine_as_worker.DockerAsync(engine, "swarm", "join", "--token", token, c.Address)).Ok;
        }
        else
        {
            string[] flags = ["--join-addr", c.Address, "--join-token", token, "--engine-addr", "unix://" + engine.Socket];
            c.AddIn([.. network.Wrapper], "node-2", [.. flags, "--listen-control-api", Path.Combine(c.Directory, "node-2.sock")]).Start();
        }
        await c.ReadyAsync(2);
        await c.OkAsync("node", "pause", "node-1");
        Node? worker = null;
        await Wait.Until(
            "the worker shows its engine",
            async () => (worker = (await c.NodesAsync()).SingleOrDefault(n => NodeTraits.HasEngine(n.Description))) is not null,
            c.LogsAsync);
        await c.OkAsync("node", "update", worker!.Id, "--label-add", "skep.offers.disk=1g");

        Assert.Equal(WholeLife, await NpmAsync(c, c.Manager, "container"));

        Assert.Contains("❯ started", await c.OkAsync("framework", "logs", "from-npm"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Have_tasks_that_users_can_enter_and_tear_down()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0, flags: Port());
        Task<Said> batch = BatchAsync(c, $"127.0.0.1:{c.Manager.Flag("--offers")}", ["exec sleep 100000"]);
        await Wait.Until(
            "its task runs",
            async () => (await c.OkAsync("framework", "inspect", "batch")).Contains("TASK_RUNNING  ", StringComparison.Ordinal));

        Assert.Equal("inside\n", await c.OkAsync("exec", "batch.1", "--", "echo", "inside"));
        Assert.Matches(@"Framework\s+: batch \(", await c.OkAsync("task", "inspect", "batch.1"));
        await c.OkAsync("framework", "teardown", "batch");

        Assert.Equal("Error: Framework has been removed: swarmctl framework teardown was run\n", (await batch).Errors);
        await Wait.Until("its task has ended", async () => (await RunningAsync(c)).Length == 0, c.LogsAsync);
    }

    [Fact]
    public async Task Log_in_over_TLS_beyond_the_loopback_as_users_with_their_roles()
    {
        Programs.Need();
        using var network = NetworkNamespace.Create();
        await using var c = new SkepCluster(network.Outside);
        string address = $"{network.Outside}:{Ports.Free()}";
        await c.FoundAsync("--offers", address, "--offers-tls");
        await c.ReadyAsync(1);
        string password = "";
        await c.WrittenAsync(async () => password = (await c.OkAsync("user", "add", "alice")).Trim());
        await c.OkAsync("user", "role", "alice", "operator", "--label", "skep.role=team-a");
        Task<Said> RunAsync(string role, string login) => BatchAsync(c, $"https://{address}", ["true"], role, new()
        {
            ["SSL_CERT_FILE"] = Path.Combine(c.Manager.StateDirectory, "certificates", "swarm-root-ca.crt"),
            ["SKEP_LOGIN"] = login,
            ["NO_PROXY"] = network.Outside,
        });

        Assert.Equal("done: true\n", (await RunAsync("team-a", $"alice:{password}")).Ok);
        Assert.StartsWith(
            "Error: alice may not use the role team-b", (await RunAsync("team-b", $"alice:{password}")).Errors, StringComparison.Ordinal);
        await c.OkAsync("user", "password", "alice");
        Assert.Equal("Error: the name or the password is wrong\n", (await RunAsync("team-a", $"alice:{password}")).Errors);
    }

    private static async Task<string[]> RunningAsync(SkepCluster c)
    {
        ListTasksResponse all = await c.Control.ListTasksAsync(new(), deadline: DateTime.UtcNow.AddSeconds(10));
        return [.. all.Tasks.Where(t => t.Status.State is >= TaskState.Assigned and <= TaskState.Running).Select(t => t.Id).Order()];
    }

    // As clients with a zk:// address find it.
    private static Task IsPublishedAsync(SkepCluster c, Daemon leader) => Wait.Until(
        $"zk:// leads to {leader.Name}",
        async () =>
        {
            await using CoordinationClient zk = await CoordinationClient.ConnectAsync($"127.0.0.1:{leader.Flag("--coordination")}");
            string lowest = (await zk.GetChildrenAsync("/mesos")).Children.Order().First();
            JsonNode address = JsonNode.Parse((await zk.GetDataAsync($"/mesos/{lowest}")).Data.Span)!["address"]!;
            return $"{address["ip"]}:{address["port"]}" == $"127.0.0.1:{leader.Flag("--offers")}";
        },
        c.LogsAsync);
}

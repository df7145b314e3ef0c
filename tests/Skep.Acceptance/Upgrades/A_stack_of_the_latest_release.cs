using System.Net;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.Api;
using Skep.TestEngine;

namespace Skep.Acceptance.Upgrades;

/// <summary>Three managers of the latest release, which are also brokers and run the stack's containers.</summary>
public sealed class A_stack_of_the_latest_release
{
    private const int PublishedPort = 8000;
    private const string NoChanges = "Plan for stack shop: no changes\n";

    private const string Compose = """
        name: shop
        services:
          web:
            image: echo:1
            environment: { TASK: "{{.Task.ID}}", EDITION: "${EDITION}" }
            stop_signal: SIGKILL
            ports: ["8000:80", "8000:80/udp"]
            deploy:
              replicas: 3
              placement: { max_replicas_per_node: 1 }
              update_config: { parallelism: 3, monitor: 200ms }
          db:
            image: echo:1
            environment: { TASK: "{{.Task.ID}}" }
            stop_signal: SIGKILL
            secrets: [password]
            volumes: [data:/data]
            deploy:
              placement: { constraints: [node.hostname == node-3] }
              update_config: { monitor: 200ms }
        secrets:
          password: { environment: PASSWORD }
        volumes:
          data:
        """;

    [Fact]
    public async Task Keeps_its_tasks_traffic_and_data_while_the_nodes_are_upgraded_and_one_is_downgraded()
    {
        Release release = Release.Latest;
        await using LanCluster c = await LanCluster.StartAsync(3, BrokerFlags, release.Swarmd, managers: 3);

        // On a busy machine, a restart may take longer than three default heartbeats, which replaces the node's tasks.
        await c.Skep.OkAsync("cluster", "update", "default", "--heartbeatperiod", "30s");
        await DeployAsync(c, release.Swarmctl, edition: 1);
        LanTask[] web = await c.TasksAsync("shop_web", 3);
        LanTask db = Assert.Single(await c.TasksAsync("shop_db", 1));
        Assert.Equal(0, (await db.RunAsync("echo saved >/data/file")).Exit);
        await CreateTopicAsync(c, release.Swarmctl);
        List<string> records = [release.Version];
        await StreamsAsync(c, release.Swarmctl, records[0], "produce", "orders");
        string[] containers = await ContainersAsync(c);

        await using (Traffic traffic = await StartTrafficAsync(c, web, db))
        {
            foreach (LanNode node in c.Nodes)
            {
                await RestartAsync(c, node, Programs.Swarmd, SkepMark.Version);
                records.Add($"{node.Name} is upgraded");
                await StreamsAsync(c, Programs.Swarmctl, records[^1], "produce", "orders");
                await traffic.ContinuesAsync();
            }
            Assert.StartsWith(NoChanges, await DeployAsync(c, Programs.Swarmctl, edition: 1));
            Assert.StartsWith(NoChanges, await DeployAsync(c, release.Swarmctl, edition: 1));
            await traffic.ContinuesAsync();
        }
        Assert.Equal(containers, await ContainersAsync(c));

        string identity = Path.Combine(db.Node.Machine.Engine.Directory, "data", "volumes", "shop_data", "skep-identity");
        await Wait.Until("the volume gets its identity, although its task was not restarted", () => File.Exists(identity));

        Assert.Contains("update  service  shop_web", await DeployAsync(c, Programs.Swarmctl, edition: 2));
        web = await c.TasksAsync("shop_web", 3, static task => task.Spec.Container.Env.Contains("EDITION=2"));
        containers = await ContainersAsync(c);
        Assert.Contains("clsact", await db.Node.Machine.RunAsync("tc qdisc show"));

        // The node that returns has the volume, and has stored what the new version wrote.
        await using (Traffic traffic = await StartTrafficAsync(c, web, db))
        {
            await RestartAsync(c, db.Node, release.Swarmd, release.Version);
            records.Add($"{db.Node.Name} is downgraded");
            await StreamsAsync(c, release.Swarmctl, records[^1], "produce", "orders");
            await traffic.ContinuesAsync();
        }
        Assert.Equal(containers, await ContainersAsync(c));
        Assert.Equal(db.Id, Assert.Single(await c.Skep.TasksAsync("shop_db")).Id);
        Assert.Equal("saved\nhoney", (await db.RunAsync("cat /data/file /run/secrets/password")).Ok);
        string consumed = await StreamsAsync(c, Programs.Swarmctl, null, "consume", "orders");
        Assert.Equal(records, consumed.TrimEnd().Split('\n'));
        await AssertHistoryAsync(c);
        await FinalizeAsync(c, db.Node, release);
    }

    private static async Task FinalizeAsync(LanCluster c, LanNode downgraded, Release release)
    {
        Assert.NotEqual(0, (await c.Skep.CtlAsync("cluster", "finalize-upgrade")).Exit);
        await RestartAsync(c, downgraded, Programs.Swarmd, SkepMark.Version);
        await c.Skep.WrittenAsync(() => c.Skep.OkAsync("cluster", "finalize-upgrade"));

        downgraded.Daemon.Signal(Posix.Terminate);
        await downgraded.Daemon.EndedAsync();
        downgraded.Daemon.Program = release.Swarmd;
        downgraded.Daemon.Start();
        await Wait.Until("the earlier release refuses the store", () => downgraded.Daemon.Log.Contains("the store has format 3"));
    }

    private static string[] BrokerFlags(LanMachine machine) =>
        ["--streams", $"{machine.Address}:9092", "--streams-insecure"];

    private static async Task<string> DeployAsync(LanCluster c, string swarmctl, int edition) => (await Shell.RunAsync(
        swarmctl,
        ["-s", c.Skep.Socket, "stack", "deploy", "--resolve-image", "never", "--timeout", "2m", "-c", "-"],
        Compose,
        new Dictionary<string, string> { ["EDITION"] = $"{edition}", ["PASSWORD"] = "honey" },
        TimeSpan.FromMinutes(3))).Ok;

    private static Task CreateTopicAsync(LanCluster c, string swarmctl) => c.UntilAsync(
        "three brokers accept replicas",
        async () =>
        {
            // An earlier attempt may have succeeded, although its response was lost.
            if (!(await StreamsAsync(c, swarmctl, null, "ls")).Contains("orders"))
            {
                await StreamsAsync(c, swarmctl, null, "create", "orders", "--replicas", "3");
            }
            return true;
        });

    private static async Task<string> StreamsAsync(LanCluster c, string swarmctl, string? input, params string[] words)
    {
        string brokers = string.Join(',', c.Nodes.Select(static node => $"{node.Address}:9092"));
        string[] command = [.. c.Outside.Wrapper, swarmctl, "streams", .. words, "--server", brokers];
        return (await Shell.RunAsync(command[0], command[1..], input)).Ok;
    }

    // From outside to every node's published port, and from every web task to the database.
    private static async Task<Traffic> StartTrafficAsync(LanCluster c, LanTask[] web, LanTask db)
    {
        IPAddress database = await c.VirtualIPAsync("shop_db", "shop_default");
        await Task.WhenAll(c.Nodes.Select(node => c.Outside.Network.ReachesAsync(node.Address, PublishedPort, web)));
        await Task.WhenAll(web.Select(task => task.Network.ReachesAsync(database, EchoServer.Port, db)));
        return new(
        [
            .. c.Nodes.Select(node => (c.Outside.Network, node.Address, PublishedPort)),
            .. web.Select(task => (task.Network, database, EchoServer.Port)),
        ]);
    }

    private static async Task RestartAsync(LanCluster c, LanNode node, string swarmd, string version)
    {
        await node.Daemon.StopAsync();
        node.Daemon.Program = swarmd;
        node.Daemon.Start();
        c.Skep.Ask(node.Daemon);
        await c.UntilAsync($"{node.Name} runs {version}", async () =>
        {
            Node now = await c.Skep.NodeAsync(node.Name);
            return SkepMark.VersionOf(now) == version && now.Status.State == NodeStatus.Types.State.Ready;
        });
        await c.Skep.ReachableAsync(3);
        await c.UntilAsync("the topic's replicas are in sync", async () =>
            (await StreamsAsync(c, Programs.Swarmctl, null, "why", "orders")).Contains("all replicas are in sync"));
    }

    // The process ids would also show a container that was restarted within its task.
    private static async Task<string[]> ContainersAsync(LanCluster c)
    {
        LanTask[] tasks = [.. await c.TasksAsync("shop_web", 3), .. await c.TasksAsync("shop_db", 1)];
        return [.. tasks.Select(static task => $"{task.Id} {task.ProcessId}")];
    }

    private static async Task AssertHistoryAsync(LanCluster c)
    {
        Assert.Matches(
            @"(?ms)succeeded.*update service shop_web.*^1 [^\n]*succeeded.*create service shop_web",
            await c.Skep.OkAsync("stack", "history", "shop"));
        var revisions = JsonElement.Parse(await c.Skep.OkAsync("service", "revisions", "shop_web", "--format", "json"));
        Assert.Equal(["2", "1"], revisions.EnumerateArray().Select(static r => r.GetProperty("number").GetString()));
        Assert.Matches("(?s)EDITION.*created", await c.Skep.OkAsync("service", "history", "shop_web"));
    }
}

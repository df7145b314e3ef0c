using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Stacks;

/// <summary>Three managers. The tests share the stack shop and leave it working, or deploy a small stack of their own.</summary>
public sealed class A_compose_file_on_three_machines(A_compose_file_on_three_machines.Fixture fixture)
    : IClassFixture<A_compose_file_on_three_machines.Fixture>
{
    private const string Idle =
        "{ image: busybox, command: sleep 1000, stop_signal: SIGKILL, deploy: { update_config: { monitor: 200ms } }";

    [Fact]
    public async Task Deploys_in_the_order_of_its_dependencies_and_works()
    {
        (_, Shop shop) = await fixture.ShopAsync();

        // The migration starts once the database is healthy, and may end before the database's monitor period does.
        Assert.Matches("(?s)All tasks fit.*shop_db: done.*shop_web: done", shop.FirstOutput);
        Assert.Matches(
            @"(?s)create  service  shop_web.*shop_data \(shop_db\): new.*All tasks fit.*shop_migrate: done.*shop_web: done"
            + @".*Stack shop is deployed.*shop_web  \*:8000->80/tcp",
            shop.FirstOutput);
        ILookup<string, SwarmTask> first = shop.FirstTasks.ToLookup(static t => t.ServiceAnnotations.Name);
        SwarmTask database = Assert.Single(first["shop_db"]), migration = Assert.Single(first["shop_migrate"]);
        Assert.Equal((TaskState.Running, TaskState.Complete), (database.Status.State, migration.Status.State));
        Assert.True(database.Status.AppliedAt <= migration.Meta.CreatedAt, "the migration started before the database was healthy");
        Assert.All(first["shop_web"], web => Assert.True(migration.Status.AppliedAt <= web.Meta.CreatedAt, "web started too early"));
        Assert.Equal(3, (await shop.TasksAsync()).DistinctBy(static t => t.NodeId).Count());
        int visits = (await shop.VisitAsync(1)).Visits;
        Assert.InRange((await shop.VisitAsync(2)).Visits, visits + 1, (await shop.VisitAsync(3)).Visits - 1);
        Assert.Matches(@"shop_web +replicated +3/3 +postgres:1 +\*:8000->80/tcp", (await shop.RunAsync("services")).Ok);
        Assert.Matches(@"shop_migrate\.\S+ +postgres:1 +node-\d +COMPLETE +COMPLETE", (await shop.RunAsync("ps")).Ok);
        Assert.Matches(@"shop_cache\.1@node-\d❯ .*Ready to accept connections", (await shop.RunAsync("logs")).Ok);
        Assert.Matches("shop +4 +4 +succeeded", (await shop.RunAsync("ls")).Ok);
    }

    [Fact]
    public async Task Restarts_nothing_when_it_is_deployed_again()
    {
        (LanCluster c, Shop shop) = await fixture.ShopAsync();
        string[] before = Ids(await shop.TasksAsync());
        string[] migrations = [.. (await c.Skep.TasksAsync("shop_migrate")).Select(static t => t.Id).Order()];

        string output = (await shop.RunAsync("deploy")).Ok;

        Assert.StartsWith("Plan for stack shop: no changes\n", output, StringComparison.Ordinal);
        Assert.Equal(migrations, (await c.Skep.TasksAsync("shop_migrate")).Select(static t => t.Id).Order());
        Assert.Equal(before, Ids(await shop.TasksAsync()));
    }

    [Fact]
    public async Task Rolls_out_a_changed_config_and_secret_to_the_service_that_uses_them()
    {
        (_, Shop shop) = await fixture.ShopAsync();
        string[] before = Ids(await shop.TasksAsync());
        shop.Write("greeting.txt", "welcome");
        shop.Write("token.txt", "rotated");

        string output = (await shop.RunAsync("deploy")).Ok;

        Assert.Contains("update  service  shop_web (its tasks restart)", output, StringComparison.Ordinal);
        Assert.DoesNotContain("rotated", output, StringComparison.Ordinal);
        Assert.Equal(
            ["shop_cache", "shop_db"],
            (await shop.TasksAsync()).Where(t => before.Contains(t.Id)).Select(static t => t.ServiceAnnotations.Name).Order());
        Shop.Page page = await shop.VisitAsync();
        Assert.Equal(("welcome", "rotated"), (page.Greeting, page.Token));
    }

    [Fact]
    public async Task Leaves_the_old_web_service_running_when_the_migration_fails()
    {
        (LanCluster c, Shop shop) = await fixture.ShopAsync();
        string[] before = Ids(await shop.TasksAsync());
        shop.Write("broken.env", "VERSION=2\nMIGRATION=drop table missing\n");

        Said failed = await shop.RunAsync("deploy", "--env-file", "broken.env");

        Assert.Equal(255, failed.Exit);
        Assert.Matches(@"Error: deployment \d+ of stack shop failed: .*shop_migrate", failed.Errors);
        Assert.Contains("shop_web: skipped", failed.Output, StringComparison.Ordinal);
        Assert.Equal(before, Ids(await shop.TasksAsync()));
        Assert.Equal("1", (await shop.VisitAsync()).Version);
        await c.UntilPrintsAsync(@"(?s)shop_migrate: failed.*table ""missing"" does not exist", "stack", "why", "shop");
        await c.UntilPrintsAsync("shop.*failed.*shop_migrate", "cluster", "status");
        Daemon leader = await c.Skep.LeaderAsync();
        LanNode node = c.Nodes.Single(n => n.Daemon == leader);
        await c.UntilLogsAsync(node, "stack shop failed: shop_migrate");
        await c.UntilAsync("a metric names the failure", async () => await node.MetricAsync("skep_stack_deployment_state", "failed") == 1);

        _ = (await shop.RunAsync("deploy")).Ok;
        Assert.Equal(before, Ids(await shop.TasksAsync()));
        Assert.StartsWith("shop: 4 of 4 services are ready", (await shop.RunAsync("why")).Ok, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keeps_its_data_when_it_is_removed_and_finds_it_when_it_is_deployed_again()
    {
        (LanCluster c, Shop shop) = await fixture.ShopAsync();
        int visits = (await shop.VisitAsync()).Visits;
        LanNode holder = c.NodeOf(Assert.Single(await c.Skep.RunningAsync("shop_db")));

        Assert.EndsWith("swarmctl volume rm shop_data\n", (await shop.RunAsync("rm", "--detach=false")).Ok, StringComparison.Ordinal);

        foreach (string kind in (string[])["stack", "service", "secret", "config"])
        {
            Assert.DoesNotContain("shop", await c.Skep.OkAsync(kind, "ls"), StringComparison.Ordinal);
        }
        Assert.Contains($"shop_data (shop_db): on {holder.Name}", (await shop.RunAsync("deploy")).Ok, StringComparison.Ordinal);
        Assert.InRange((await shop.VisitAsync()).Visits, visits + 1, int.MaxValue);
    }

    [Fact]
    public async Task Loses_a_service_only_with_prune_and_its_volumes_only_on_request()
    {
        LanCluster c = await fixture.GetAsync();
        const string Rest = $"volumes:\n  files:\nservices:\n  web: {Idle}, volumes: [files:/files], ports: [80] }}\n";
        Assert.Matches(@"wiki_web  \*:3\d{4}->80/tcp", (await DeployAsync(c, "wiki", Rest + $"  old: {Idle} }}\n")).Ok);
        DockerEngine engine = c.NodeOf(Assert.Single(await c.Skep.RunningAsync("wiki_web"))).Machine.Engine;

        Assert.Contains("keep    service  wiki_old", (await DeployAsync(c, "wiki", Rest)).Ok, StringComparison.Ordinal);
        Assert.Single(await c.Skep.RunningAsync("wiki_old"));
        Assert.Contains("remove  service  wiki_old", (await DeployAsync(c, "wiki", Rest, "--prune")).Ok, StringComparison.Ordinal);
        Assert.DoesNotContain("wiki_old", await c.Skep.OkAsync("service", "ls"), StringComparison.Ordinal);

        Assert.Contains("wiki_files", $"{await engine.GetAsync("/volumes")}", StringComparison.Ordinal);
        Assert.EndsWith("Removed volume wiki_files\n", await c.Skep.OkAsync("stack", "rm", "--volumes", "wiki"), StringComparison.Ordinal);
        Assert.DoesNotContain("wiki_files", $"{await engine.GetAsync("/volumes")}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("imgae: busybox", "<stdin>:7: .*imgae")]
    [InlineData("ports: ['7000:80']", "<stdin>:7: service invalid_second: .*7000")]
    public async Task Writes_nothing_if_it_is_invalid(string line, string error)
    {
        LanCluster c = await fixture.GetAsync();

        Said said = await DeployAsync(c, "invalid", $$"""
            configs:
              motd: { content: hello }
            services:
              first: {{Idle}}, configs: [motd], ports: ['7000:80'] }
              second:
                image: busybox
                {{line}}
            """);

        Assert.Equal((255, ""), (said.Exit, said.Output));
        Assert.Matches("Error: " + error, said.Errors);
        foreach (string kind in (string[])["stack", "service", "network", "config"])
        {
            Assert.DoesNotContain("invalid", await c.Skep.OkAsync(kind, "ls"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Is_deployed_although_one_client_is_interrupted_and_another_is_killed_with_the_leader()
    {
        LanCluster c = await fixture.GetAsync();
        Daemon doomed = await c.Skep.LeaderAsync();
        using var first = new Gate(c, "first", doomed);
        using var second = new Gate(c, "second", doomed);
        using Following interrupted = first.Follow(), killed = second.Follow();
        await Task.WhenAll(first.ReachedAsync(), second.ReachedAsync());
        await Wait.Until("the client follows", () => interrupted.Text.Contains("first_web: waits", StringComparison.Ordinal));

        Assert.Equal(130, await interrupted.EndAsync(Posix.Interrupt));
        Assert.Contains("Stopped following. The deployment continues", interrupted.Text, StringComparison.Ordinal);
        await killed.EndAsync(Posix.Kill);
        Daemon leader = await c.Skep.KillLeaderAsync();
        try
        {
            await c.UntilAsync("another manager leads", async () => await c.Skep.LeaderAsync() != leader);
            await c.UntilPrintsAsync(@"Deployment 1 running(.|\n)*second_web: waits", "stack", "why", "second");
        }
        finally
        {
            await c.Skep.ReturnAsync(leader, managers: 3);
        }
        first.Open();
        second.Open();

        foreach (string stack in (string[])["first", "second"])
        {
            await c.UntilPrintsAsync("2 of 2 services are ready\nDeployment 1 succeeded", "stack", "why", stack);
            Assert.Single(await c.Skep.TasksAsync(stack + "_job"));
        }
        await c.Skep.OkAsync("stack", "rm", "first", "second");
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("partitioned")]
    public async Task Is_deployed_once_although_the_leader_is_replaced_and_returns(string fault)
    {
        LanCluster c = await fixture.GetAsync();
        Daemon leader = await c.Skep.LeaderAsync();
        LanMachine machine = c.Nodes.Single(n => n.Daemon == leader).Machine;
        c.Skep.Ask(c.Nodes.First(n => n.Daemon != leader).Daemon);
        using var gate = new Gate(c, fault, leader);
        _ = (await DeployAsync(c, fault, gate.Compose, "--detach")).Ok;
        await gate.ReachedAsync();

        leader.Signal(fault == "frozen" ? Posix.Stop : Posix.Continue);
        await (fault == "frozen" ? Task.CompletedTask : machine.DisconnectAsync());
        try
        {
            await c.UntilPrintsAsync("(?i)unreachable", "cluster", "status");
            await c.UntilPrintsAsync($@"Deployment 1 running(.|\n)*{fault}_web: waits", "stack", "why", fault);
        }
        finally
        {
            leader.Signal(Posix.Continue);
            await machine.ReconnectAsync();
        }
        await c.Skep.ReachableAsync(3);
        gate.Open();

        await c.UntilPrintsAsync("2 of 2 services are ready\nDeployment 1 succeeded", "stack", "why", fault);
        Assert.Single(await c.Skep.TasksAsync(fault + "_job"));
        await c.Skep.OkAsync("stack", "rm", fault);
    }

    [Fact]
    public async Task Is_followed_to_its_end_although_the_leader_that_the_client_calls_restarts()
    {
        LanCluster c = await fixture.GetAsync();
        Daemon leader = await c.Skep.LeaderAsync();
        c.Skep.Ask(leader);
        using var gate = new Gate(c, "third", leader);
        Task<Said> deploy = DeployAsync(c, "third", gate.Compose);
        await gate.ReachedAsync();

        leader.Signal(Posix.Terminate);
        await leader.EndedAsync();
        await c.Skep.ReturnAsync(leader, managers: 3);
        gate.Open();

        Assert.Matches("(?s)third_job: done.*third_web: done.*Stack third is deployed", (await deploy).Ok);
        await c.Skep.OkAsync("stack", "rm", "third");
    }

    private static string[] Ids(SwarmTask[] tasks) => [.. tasks.Select(static t => t.Id)];

    private static Task<Said> DeployAsync(LanCluster c, string name, string compose, params string[] flags) => Shell.RunAsync(
        Programs.Swarmctl, ["-s", c.Skep.Socket, "stack", "deploy", "-c", "-", name, .. flags], compose, timeout: TimeSpan.FromMinutes(3));

    public sealed class Fixture : LanFixture
    {
        private Task<Shop>? _shop;

        private protected override int Managers => 3;

        internal async Task<(LanCluster, Shop)> ShopAsync()
        {
            Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
            Assert.SkipUnless(File.Exists("/usr/bin/redis-server"), "there is no Redis server (Debian: redis-server)");
            LanCluster c = await GetAsync();
            return (c, await (_shop ??= StartShopAsync(c)));
        }

        private protected override Task PrepareAsync(LanCluster cluster) => cluster.Skep.ReadyAsync(3);

        private static async Task<Shop> StartShopAsync(LanCluster c)
        {
            await Task.WhenAll(c.Nodes.Select(static async node =>
            {
                await node.Machine.Engine.ImportAsync("postgres", "1", ImageTar.Postgres);
                await node.Machine.Engine.ImportAsync("redis", "1", ImageTar.Redis);
            }));
            return await Shop.DeployAsync(c);
        }
    }

    /// <summary>
    /// A stack whose deployment stops midway: its job connects to the test, and completes when the test closes the connection.
    /// </summary>
    /// <param name="stopped">The daemon that the test stops. The job avoids its node, because a job on a down node runs again.</param>
    private sealed class Gate(LanCluster c, string stack, Daemon stopped) : IDisposable
    {
        private readonly Socket _listener = c.Outside.Network.Listen(new(c.Outside.Address, 0));
        private Socket? _job;

        public string Compose => $$"""
            services:
              job:
                image: busybox
                command: nc {{c.Outside.Address}} {{((IPEndPoint)_listener.LocalEndPoint!).Port}}
                deploy: { placement: { constraints: ["node.hostname != {{stopped.Name}}"] } }
              web: {{Idle}}, depends_on: { job: { condition: service_completed_successfully } } }
            """;

        /// <summary>Starts the deployment. The client handles SIGINT even if the tests run in the background.</summary>
        public Following Follow()
        {
            string file = Path.Combine(c.Skep.Directory, stack + ".yaml");
            File.WriteAllText(file, Compose);
            return new(
                "/bin/sh", [new("SWARM_SOCKET", c.Skep.Socket)],
                "-c", "exec env --default-signal=INT \"$0\" stack deploy -c \"$1\" \"$2\" 2>&1", Programs.Swarmctl, file, stack);
        }

        public async Task ReachedAsync() => _job = await _listener.AcceptAsync().WaitAsync(TimeSpan.FromSeconds(90));

        public void Open() => _job?.Dispose();

        public void Dispose()
        {
            Open();
            _listener.Dispose();
        }
    }
}

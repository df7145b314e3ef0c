using Skep.Acceptance.Examples;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

/// <summary>Each machine has each of the three faults.</summary>
[Soak]
[Collection(CatalogCluster.Name)]
public sealed class The_shop_on_the_package_postgres(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(45);
    private static readonly string[] Flags = ["--streams", "9092", "--coordination", "2181", "--router-http", ":80"];

    [Fact]
    public Task Loses_nothing_when_machines_fail_and_are_replaced() => CatalogCluster.RunAsync(output, Flags, async c =>
    {
        await c.ImportBaseImageAsync("catalog/postgres");
        await c.CtlAsync("catalog", "install", "postgres", "db", "--override", await c.PublishAsync(5432));
        await c.ImportBaseImageAsync("debian");
        await c.CtlAsync("stack", "deploy", "-c", "compose.yaml", "-c", "compose.postgres.yaml");
        await c.QueryAsync("create table numbers (number int primary key)");

        HttpClient[] routers = [.. c.Lan.Nodes.Select(node => RouterOf(c, node))];
        var customers = new Customers(routers);
        var writers = new Writers(c.Lan, "postgres", await c.PasswordAsync("db"));
        await using (customers)
        await using (writers)
        {
            await RunFaultsAsync(c, writers, customers);
            await ReplaceAsync(c, writers);
            await customers.PlaceAsync(3);
        }
        Array.ForEach(routers, static router => router.Dispose());

        c.Note($"{writers.Acknowledged.Length} commits, {customers.Acknowledged.Length} orders");
        Assert.Empty(writers.Acknowledged.Except((await c.QueryAsync("select number from numbers")).Lines));
        await c.Lan.UntilAsync(
            "every order is stored", async () => !customers.Acknowledged.Except((await c.QueryAsync("select id from orders")).Lines).Any());
        Assert.Equal(["0"], (await c.QueryAsync("select (select sum(sold) from totals) - count(*) from orders")).Lines);
    });

    private static HttpClient RouterOf(CatalogCluster c, LanNode node)
    {
        HttpClient http = c.Lan.Outside.Network.CreateHttpClient();
        (http.BaseAddress, http.Timeout) = (new($"http://{node.Address}"), TimeSpan.FromSeconds(3));
        http.DefaultRequestHeaders.Host = "shop.localhost";
        return http;
    }

    private static async Task RunFaultsAsync(CatalogCluster c, Writers writers, Customers customers)
    {
        Fault[] faults =
        [
            new("kill", c.PowerOffAsync, c.PowerOnAsync),
            new("freeze", static node => Task.Run(node.Machine.Freeze), static node => Task.Run(node.Machine.Thaw)),
            new("cut off", static node => node.Machine.DisconnectAsync(), static node => node.Machine.ReconnectAsync()),
        ];
        List<LanNode> spared = [];
        foreach (Fault fault in faults.SelectMany(static fault => Enumerable.Repeat(fault, 3)))
        {
            spared.AddRange(spared.Count == 0 ? c.Lan.Nodes : []);
            LanNode primary = (await c.QueryAsync("select 1")).Node, victim = spared.Contains(primary) ? primary : spared[0];
            spared.Remove(victim);
            c.AskOtherThan(victim);

            TimeSpan pause = await writers.LongestPauseAsync(async () =>
            {
                await fault.Begin(victim);
                await c.Lan.UntilPrintsAsync($"lacks redundancy: 2 of 3 members are healthy[^$]*Start {victim.Name}", "cluster", "status");
            });
            TimeSpan afterwards = await writers.LongestPauseAsync(async () =>
            {
                await fault.End(victim);

                // A member that has returned needs a moment to notice that it is outdated.
                await c.UntilReplicatingAsync();
                await c.Skep.RunsAsync("db_member", 3);

                // After three kills, the status calls the services unstable for ten minutes, so it is not all well.
                await c.Lan.UntilAsync(
                    "it is redundant", async () => !(await c.Skep.CtlAsync("cluster", "status")).Output.Contains("lacks redundancy"));
            });
            c.Note($"{fault.Name} {victim.Name}{(victim == primary ? ", the primary" : "")}: {pause.TotalSeconds:0.0} s without a commit, "
                + $"and {afterwards.TotalSeconds:0.0} s at its return");
            Assert.All([pause, afterwards], static time => Assert.InRange(time, TimeSpan.Zero, MaxPause));
            await customers.PlaceAsync(1);
        }
    }

    // Only these commands are typed: one adds a machine, and the others remove the lost one.
    private static async Task ReplaceAsync(CatalogCluster c, Writers writers)
    {
        LanNode lost = (await c.QueryAsync("select 1")).Node;
        TimeSpan pause = await writers.LongestPauseAsync(async () =>
        {
            await c.PowerOffAsync(lost);
            await writers.ContinueAsync();
            await c.Lan.JoinAsync(await c.Lan.AddMachineAsync("node-4"));
            await c.Lan.UntilPrintsAsync($"node demote {lost.Name}, and then swarmctl node rm --force {lost.Name}", "cluster", "status");
            Assert.DoesNotContain("node-4", await c.Skep.OkAsync("volume", "ls"), StringComparison.Ordinal);

            await c.CtlAsync("node", "demote", lost.Name);
            Said removal = await c.Skep.CtlAsync("node", "rm", "--force", lost.Name);
            Assert.Equal((0, ""), (removal.Exit, removal.Errors));
            await c.Skep.RunsAsync("db_member", 3, task => task.NodeId != lost.Id);
        });
        c.Note($"replace {lost.Name}, the primary: {pause.TotalSeconds:0.0} s without a commit");
        Assert.InRange(pause, TimeSpan.Zero, MaxPause);
        Assert.DoesNotContain("lacks redundancy", (await c.Skep.CtlAsync("cluster", "status")).Output, StringComparison.Ordinal);
        await c.Lan.UntilAsync("its copy is forgotten", async () => !(await c.Skep.OkAsync("volume", "ls")).Contains(lost.Name));
    }

    private sealed record Fault(string Name, Func<LanNode, Task> Begin, Func<LanNode, Task> End);
}

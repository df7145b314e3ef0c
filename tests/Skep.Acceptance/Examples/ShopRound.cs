using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Examples;

/// <summary>What happens to the shop while its customers order. Requests may fail only in a step with an election.</summary>
internal sealed class ShopRound(LanCluster c, ShopCluster shop, Customers customers, ITestOutputHelper output)
{
    private const string Volume = "shop_data";

    // The exit code of "cluster status --check" while the leader runs 0.3.0.
    private const int LeaderCannotTell = 3;

    // The worker would hide a loss of data by replaying the topic. A row has the time at which it was stored, which reveals that.
    private string[] _rows = [];

    // A restart would hide a leak, so this daemon is never killed.
    private Daemon Survivor => c[3].Daemon;

    // Of managers and of brokers. An overloaded machine has elections in any step.
    private int Elections => c.Nodes.Sum(static n => Regex.Count(n.Daemon.Log, "This manager is the leader|electing new leaders"));

    public static Task<string> PageAsync(HttpClient router) => router.GetStringAsync(new Uri("/", UriKind.Relative));

    public async Task RunAsync(int number)
    {
        await StepAsync("update", () => UpdateAsync($"Version {number + 1}"));
        await StepAsync("drain", DrainAsync);
        await StepAsync("move", MoveAsync);
        await StepAsync("kill the leader", KillLeaderAsync);
        await StepAsync("back up and restore", RestoreAsync);
    }

    /// <summary>What an administrator does to the cluster itself. No request may fail, even in an election.</summary>
    public async Task MaintainAsync()
    {
        await StrictStepAsync("encrypt", () => shop.CtlAsync("cluster", "update", "default", "--encrypt-traffic"));
        await StrictStepAsync("rotate the root CA", () => shop.CtlAsync("cluster", "rotate-ca"));
        foreach (LanNode node in c.Nodes)
        {
            await StrictStepAsync($"restart {node.Name}", () => RestartAsync(node.Daemon));
        }
        await CheckOrdersAsync();
    }

    /// <summary>Restarts each node with this build. Requests may fail meanwhile, because 0.3.0 serves traffic in its daemon.</summary>
    public async Task UpgradeAsync()
    {
        _rows = await CheckOrdersAsync();
        foreach (LanNode node in c.Nodes)
        {
            output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} upgrade {node.Name}, after {customers.Acknowledged.Length} orders");
            node.Daemon.Program = Programs.Swarmd;
            await RestartAsync(node.Daemon);
            _rows = await CheckOrdersAsync();
            output.WriteLine($"{customers.Failures.Count} failed requests");
            await FailuresEndAsync();
        }
        await StrictStepAsync("finalize", () => shop.CtlAsync("cluster", "finalize-upgrade"));
    }

    private static string IdOf(string row) => row.Split('|')[0];

    private async Task StepAsync(string name, Func<Task> step)
    {
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {name}, after {customers.Acknowledged.Length} orders");
        int elections = Elections;
        await step();
        _rows = await CheckOrdersAsync();
        string failures = string.Join('\n', customers.Failures);
        if (Elections == elections)
        {
            Assert.True(failures == "", $"requests failed in the step \"{name}\":\n{failures}");
            return;
        }

        output.WriteLine($"{Elections - elections} elections, {customers.Failures.Count} failed requests");
        await FailuresEndAsync();
    }

    private Task FailuresEndAsync() => Wait.Until("no request fails any more", async () =>
    {
        customers.ForgetFailures();
        await customers.PlaceAsync(6);
        return customers.Failures.Count == 0;
    });

    private async Task StrictStepAsync(string name, Func<Task> step)
    {
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {name}, after {customers.Acknowledged.Length} orders");
        await step();
        await customers.PlaceAsync(3);
        Assert.True(customers.Failures.Count == 0, $"requests failed in the step \"{name}\":\n{string.Join('\n', customers.Failures)}");
    }

    private async Task RestartAsync(Daemon daemon)
    {
        c.Skep.Ask(c.Nodes.First(node => node.Daemon != daemon).Daemon);
        daemon.Signal(Posix.Terminate);
        await daemon.EndedAsync();
        await customers.PlaceAsync(3);
        await c.Skep.ReturnAsync(daemon, 3);

        // The next broker may stop only when this one has caught up.
        Said? status = null;
        await Wait.Until(
            "the cluster has no problem",
            async () =>
            {
                status = await c.Skep.CtlAsync("cluster", "status", "--check");
                return status.Exit == 0 || (status.Exit == LeaderCannotTell && Regex.IsMatch(status.Output, "Streams: .*; healthy"));
            },
            async () => $"{status?.Output}{await c.Skep.LogsAsync()}");
    }

    // Waits until further orders are acknowledged and all acknowledged ones are stored, and returns the rows.
    private async Task<string[]> CheckOrdersAsync()
    {
        await customers.PlaceAsync(3);
        string[] acknowledged = customers.Acknowledged, rows = [];
        await Wait.Until("every acknowledged order is stored", async () =>
        {
            rows = await shop.QueryAsync("select id, stored_at from orders");
            return !acknowledged.Except(rows.Select(IdOf)).Any();
        });
        Assert.Empty(_rows.Except(rows));

        // The primary key rules out a second row, but an order that was processed twice would count twice in the totals.
        Assert.Equal(["0"], await shop.QueryAsync("select (select sum(sold) from totals) - count(*) from orders"));
        return rows;
    }

    private async Task UpdateAsync(string heading)
    {
        string page = Path.Combine(shop.Source, "app/templates/page.html");
        await File.WriteAllTextAsync(page, Regex.Replace(await File.ReadAllTextAsync(page), "<h1>.*</h1>", $"<h1>{heading}</h1>"));
        await shop.CtlAsync("stack", "deploy");
        Assert.All(await Task.WhenAll(shop.Routers.Select(PageAsync)), text => Assert.Contains(heading, text, StringComparison.Ordinal));
    }

    private async Task DrainAsync()
    {
        LanNode node = await shop.DatabaseNodeAsync();
        await shop.CtlAsync("node", "drain", node.Name, "--move-volumes", "--detach=false");
        Assert.NotEqual(node, await shop.DatabaseNodeAsync());
        await Wait.Until(
            $"{node.Name} runs no container", async () => (await node.Machine.Engine.GetAsync("/containers/json")).GetArrayLength() == 0);
        await shop.CtlAsync("volume", "rm", Volume, "--node", node.Name);
        await shop.CtlAsync("node", "activate", node.Name);
    }

    private async Task MoveAsync()
    {
        LanNode source = await shop.DatabaseNodeAsync();
        Daemon leader = await c.Skep.LeaderAsync();
        LanNode target = c.Nodes.Last(node => node != source && node.Daemon != leader);
        await shop.CtlAsync("volume", "move", Volume, target.Name);
        Assert.Equal(target, await shop.DatabaseNodeAsync());
        await shop.CtlAsync("volume", "rm", Volume, "--node", source.Name);
    }

    private async Task KillLeaderAsync()
    {
        LanNode database = await shop.DatabaseNodeAsync();
        Daemon killed = await LeaderOtherThanSurvivorAsync();
        await killed.KillAsync();
        c.Skep.Ask(Survivor);

        // The test reaches the database through its node's daemon.
        await (killed == database.Daemon ? customers.PlaceAsync(3) : CheckOrdersAsync());

        await c.Skep.ReturnAsync(killed, 3);
        await c.Skep.ReadyAsync(3);
        await c.Skep.RunsAsync("shop_web", 2);
    }

    private async Task<Daemon> LeaderOtherThanSurvivorAsync()
    {
        Daemon leader = await c.Skep.LeaderAsync();
        if (leader == Survivor)
        {
            c.Skep.Ask(c[1].Daemon);
            Survivor.Signal(Posix.Stop);
            await Wait.Until("another manager leads", async () => (leader = await c.Skep.LeaderAsync()) != Survivor);
            Survivor.Signal(Posix.Continue);
            await c.Skep.ReachableAsync(3);
        }
        return leader;
    }

    private async Task RestoreAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(shop.Source, "passphrase"), "correct horse battery staple");
        await shop.CtlAsync("volume", "backup", Volume, "--output", "backup", "--passphrase-file", "passphrase");

        // An order that is in flight now may be in the backup. Those after it cannot be.
        await customers.PlaceAsync(1);
        string[] earlier = customers.Acknowledged;
        string[] notInBackup = [.. (await CheckOrdersAsync()).ExceptBy(earlier, IdOf)];
        Assert.NotEmpty(notInBackup);

        await shop.CtlAsync("volume", "restore", Volume, "--input", "backup", "--passphrase-file", "passphrase", "--replace");

        // The restore has removed these rows, and the worker has stored their orders again.
        Assert.Empty(notInBackup.Intersect(await CheckOrdersAsync()));
        string[] volumes = (await shop.CtlAsync("volume", "ls", "--quiet")).Split('\n');
        await shop.CtlAsync("volume", "rm", volumes.Single(static v => v.StartsWith($"{Volume}-replaced-", StringComparison.Ordinal)));
        File.Delete(Path.Combine(shop.Source, "backup"));
    }
}

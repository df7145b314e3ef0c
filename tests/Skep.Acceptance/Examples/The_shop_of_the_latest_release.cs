using Skep.Acceptance.Managers.Storms;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Examples;

/// <summary>The latest release's own shop, deployed with its own swarmctl on three of its managers.</summary>
/// <remarks>It runs alone, because an election that other tests cause would fail the command in flight.</remarks>
[Soak]
[Collection(nameof(Alone))]
public sealed class The_shop_of_the_latest_release(ITestOutputHelper output)
{
    [Fact]
    public async Task Stores_every_acknowledged_order_once_through_the_upgrade_and_the_operations_after_it()
    {
        Release release = Release.Latest;
        await using LanCluster c = await ShopCluster.StartNodesAsync(swarmd: release.Swarmd);
        await using var shop = new ShopCluster(c) { Swarmctl = release.Swarmctl };
        try
        {
            // On a busy machine, a restart may take longer than three default heartbeats, which replaces the node's tasks.
            await c.Skep.OkAsync("cluster", "update", "default", "--heartbeatperiod", "30s");
            await shop.PrepareAsync();
            await ShopFiles.CheckOutAsync(release.Commit, shop.Source);
            await shop.OpenAsync();
            string[] tasks = await TasksAsync(c);

            await using var customers = new Customers(shop.Routers);
            var round = new ShopRound(c, shop, customers, output);
            shop.Swarmctl = Programs.Swarmctl;
            await round.UpgradeAsync();
            Assert.Equal(tasks, await TasksAsync(c));

            await round.RunAsync(1);
            await round.MaintainAsync();
        }
        catch
        {
            output.WriteLine(await shop.DescribeAsync());
            throw;
        }
    }

    private static async Task<string[]> TasksAsync(LanCluster c)
    {
        IReadOnlyList<SwarmTask>[] tasks =
            await Task.WhenAll(c.Skep.RunsAsync("shop_web", 2), c.Skep.RunsAsync("shop_worker", 2), c.Skep.RunsAsync("shop_db", 1));
        return [.. tasks.SelectMany(static ofService => ofService).Select(static task => task.Id).Order()];
    }
}

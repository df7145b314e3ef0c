using System.Diagnostics;
using System.Globalization;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Examples;

/// <summary>Runs one <see cref="ShopRound"/>, or repeats it for SKEP_SOAK seconds (1: an hour).</summary>
public sealed class The_shop_on_three_machines(ITestOutputHelper output)
{
    private static readonly TimeSpan? Soak = Environment.GetEnvironmentVariable("SKEP_SOAK") switch
    {
        null or "" => null,
        "1" => TimeSpan.FromHours(1),
        string seconds => TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture)),
    };

    [Fact]
    public async Task Stores_every_acknowledged_order_once_through_an_update_a_drain_a_move_a_killed_leader_and_the_loss_of_all()
    {
        using var disaster = new ShopDisaster();
        await RunUntilDestroyedAsync(disaster);

        await disaster.RestoreOnANewMachineAsync();
    }

    private async Task RunUntilDestroyedAsync(ShopDisaster disaster)
    {
        await using LanCluster c = await ShopCluster.StartNodesAsync();
        await using var shop = new ShopCluster(c);
        try
        {
            await shop.PrepareAsync();
            output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} deploy");
            await shop.OpenAsync();

            var customers = new Customers(shop.Routers);
            await using (customers)
            {
                var round = new ShopRound(c, shop, customers, output);
                await RunRoundsAsync(c, round);
                await round.MaintainAsync();
                await disaster.BackUpAsync(shop, customers);
            }

            string total = $">{customers.Acknowledged.Length} sold";
            await Wait.Until($"the page shows {total}", async () => (await ShopRound.PageAsync(shop.Routers[0])).Contains(total));
            Assert.Equal(customers.Acknowledged.Order(), (await shop.QueryAsync("select id from orders")).Order());
            await shop.CtlAsync("service", "run", "shop_report", "--detach=false");
            Assert.Equal([$"{customers.Acknowledged.Length}"], await shop.QueryAsync("select sum(orders) from daily_sales"));
        }
        catch
        {
            output.WriteLine(await shop.DescribeAsync());
            throw;
        }
    }

    private async Task RunRoundsAsync(LanCluster c, ShopRound round)
    {
        if (Soak is null)
        {
            await round.RunAsync(1);
            return;
        }

        var samples = c.Nodes.ToDictionary(static n => n.Daemon, static _ => new List<Footprint>());
        var elapsed = Stopwatch.StartNew();
        for (int number = 1; number <= Footprint.MinSamples || elapsed.Elapsed < Soak; number++)
        {
            await round.RunAsync(number);
            foreach ((Daemon daemon, List<Footprint> footprints) in samples)
            {
                footprints.Add(Footprint.Of(daemon));
                output.WriteLine($"round {number}, {daemon.Name}: {footprints[^1]}");
            }
        }
        Assert.Empty(samples.SelectMany(static s => Footprint.GrowthIn(s.Value).Select(growth => $"{s.Key.Name} grew {growth}")));
    }
}

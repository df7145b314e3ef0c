using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using static Skep.Acceptance.Sites.SiteLan;

namespace Skep.Acceptance.Sites;

[Collection(SiteLan.Name)]
public sealed class A_site_on_three_machines(SiteLan fixture)
{
    private Authority Pebble => fixture.Authority!;

    [Fact]
    public async Task Is_built_distributed_and_served_by_both_routers_with_one_certificate()
    {
        LanCluster c = await fixture.ShopAsync();

        Assert.Equal(3, (await c.Skep.RunningAsync("shop_web")).DistinctBy(static t => t.NodeId).Count());
        Assert.Matches(@"shop-web +latest .* 3\b", await c.Skep.OkAsync("image", "ls"));
        string serial = Assert.Single(fixture.FirstIssued);
        Assert.Equal([serial, serial], fixture.FirstServed);
        foreach (LanNode router in RoutersOf(c))
        {
            Assert.Equal($"version {fixture.Version}", await CurlAsync(c, router, $"--location http://{Host}/cgi-bin/page"));
        }
        Assert.Matches($@"{Host}.*shop_web", await c.Skep.OkAsync("route", "ls"));
        await c.UntilAsync("route why finds no problem", async () => (await c.Skep.CtlAsync("route", "why", Host)).Exit == 0);
        Assert.True(await c[2].MetricAsync("skep_router_requests_total", "shop_web") > 0);
    }

    [Fact]
    public async Task Fails_no_request_during_a_rolling_update_and_a_renewal()
    {
        LanCluster c = await fixture.ShopAsync();
        await using Visitor first = Visit(c, c[2]), second = Visit(c, c[3]);
        await ContinuesAsync("the site responds", static v => v.Page.Length > 0, first, second);
        int issued = Pebble.Issued.Length;

        _ = (await fixture.DeployAsync(fixture.Version + 1)).Ok;
        await ContinuesAsync("the new build responds", v => v.Page == $"version {fixture.Version}", first, second);
        await c.Skep.OkAsync("route", "renew", Host);

        await ContinuesAsync("the new certificate is served", v => v.Serial == Pebble.Issued.ElementAtOrDefault(issued), first, second);
        Assert.Equal(issued + 1, Pebble.Issued.Length);
    }

    [Fact]
    public async Task Restarts_nothing_when_the_same_source_is_deployed_again()
    {
        LanCluster c = await fixture.ShopAsync();
        string[] before = [.. (await c.Skep.RunsAsync("shop_web", 3)).Select(static t => t.Id).Order()];

        Assert.Contains("no changes", (await fixture.DeployAsync(fixture.Version)).Ok, StringComparison.Ordinal);

        Assert.Equal(before, (await c.Skep.RunningAsync("shop_web")).Select(static t => t.Id).Order());
    }

    [Theory]
    [InlineData("chal", "/chalZ/")]
    [InlineData("final", "/finalize-order/")]
    public async Task Gets_one_certificate_although_the_leader_dies_in_the_middle_of_the_order(string name, string step)
    {
        LanCluster c = await fixture.ShopAsync();
        string host = $"{name}.example.com";
        Daemon leader = await c.Skep.LeaderAsync();
        await Pebble.PointAsync(host, RoutersOf(c).First(n => n.Daemon != leader).Address);
        int issued = Pebble.Issued.Length;
        Task lost = Pebble.Gate.LoseResponseAsync(step);
        await CreateSiteAsync(c, name, host);
        await c.UntilAsync($"the authority has processed {step}", () => Task.FromResult(lost.IsCompleted));

        Daemon killed = await c.Skep.KillLeaderAsync();

        await UntilServedAsync(c, RoutersOf(c).First(n => n.Daemon != leader), host);
        await c.Skep.ReturnAsync(killed, 3);
        await Task.WhenAll(RoutersOf(c).Select(router => UntilServedAsync(c, router, host)));
        Assert.Equal(issued + 1, Pebble.Issued.Length);
        await c.RemoveAsync(name);
    }

    [Fact]
    public async Task Says_that_DNS_points_elsewhere_and_gets_its_certificate_when_that_is_fixed()
    {
        const string host = "moved.example.com";
        LanCluster c = await fixture.ShopAsync();
        await Pebble.PointAsync(host, c.Outside.Address);

        await CreateSiteAsync(c, "moved", host);

        await NamesFailedOrderAsync(c, host, $"{c.Outside.Address}:80.*point its A and AAAA records to the routers");
        await Pebble.PointAsync(host, c[3].Address);
        await c.Skep.OkAsync("route", "renew", host);
        await UntilServedAsync(c, c[2], host);
        await c.RemoveAsync("moved");
    }

    [Fact]
    public async Task Keeps_its_certificate_while_the_authority_is_down_and_renews_it_afterwards()
    {
        LanCluster c = await fixture.ShopAsync();
        await using Visitor visitor = Visit(c, c[2]);
        int issued = Pebble.Issued.Length;
        Pebble.Gate.IsDown = true;
        try
        {
            await c.Skep.OkAsync("route", "renew", Host);

            await NamesFailedOrderAsync(c, Host, $"{Pebble.Gate.Address.Address}");
            await ContinuesAsync("the site responds", static v => v.Page.Length > 0, visitor);
        }
        finally
        {
            Pebble.Gate.IsDown = false;
        }
        await ContinuesAsync("the new certificate is served", v => v.Serial == Pebble.Issued.ElementAtOrDefault(issued), visitor);
    }

    [Fact]
    public async Task Is_served_from_a_task_whose_daemon_is_frozen()
    {
        LanCluster c = await fixture.ShopAsync();
        await Pebble.PointAsync("frozen.example.com", c[2].Address);
        await CreateSiteAsync(c, "frozen", "frozen.example.com", c[1].Only);
        await UntilServedAsync(c, c[2], "frozen.example.com");
        c[1].Daemon.Signal(Posix.Stop);
        try
        {
            Assert.StartsWith("version", await CurlAsync(c, c[2], "https://frozen.example.com/cgi-bin/page"), StringComparison.Ordinal);
        }
        finally
        {
            c[1].Daemon.Signal(Posix.Continue);
        }
        await c.Skep.ReachableAsync(3);
        await c.RemoveAsync("frozen");
    }

    [Fact]
    public async Task Avoids_the_task_on_a_partitioned_machine_and_says_so()
    {
        LanCluster c = await fixture.ShopAsync();
        SwarmTask cutOff = (await c.Skep.RunsAsync("shop_web", 3)).Single(t => t.NodeId == c[1].Id);
        c.Skep.Ask(c[2].Daemon);
        await c[1].Machine.DisconnectAsync();
        try
        {
            await using Visitor visitor = Visit(c, c[2]);

            await c.UntilLogsAsync(c[2], $@"shop_web\.\d\.{cutOff.Id}");
            await c.UntilPrintsAsync($@"shop_web\.{cutOff.Slot} +node-1 .*(connect|down)", "route", "why", Host);
            await c.UntilPrintsAsync("node-1.*(?i:unreachable)", "cluster", "status");
            Assert.True(await c[2].MetricAsync("skep_router_retries_total") > 0);
            await ContinuesAsync("the other tasks respond", static v => v.Page.Length > 0, visitor);
        }
        finally
        {
            await c[1].Machine.ReconnectAsync();
        }
        await c.Skep.ReachableAsync(3);
        await c.Skep.ReadyAsync(3);
        await c.UntilAsync(
            "each node has a task", async () => (await c.Skep.RunningAsync("shop_web")).DistinctBy(static t => t.NodeId).Count() == 3);
    }

    private static Task CreateSiteAsync(LanCluster c, string name, string host, params string[] flags) => c.Skep.OkAsync(
        ["service", "create", "--name", name, "--image", "shop-web", "--label", "com.docker.stack.namespace=shop", "--route", $"{host}:80",
            "--stop-signal", "SIGKILL", .. flags]);

    private static async Task NamesFailedOrderAsync(LanCluster c, string host, string reason)
    {
        await c.UntilPrintsAsync(reason, "route", "why", host);
        await c.UntilPrintsAsync($"{host}.*{reason}", "cluster", "status");
        Daemon daemon = await c.Skep.LeaderAsync();
        LanNode leader = c.Nodes.Single(n => n.Daemon == daemon);
        await c.UntilLogsAsync(leader, $"{host}.*{reason}");
        Assert.True(await leader.MetricAsync("skep_acme_failed_orders_total") > 0);
    }

    // Waits for a condition and for 20 more responses, and asserts that no request has failed since the start.
    private static Task ContinuesAsync(string condition, Func<Visitor, bool> isMet, params Visitor[] visitors)
    {
        int[] before = [.. visitors.Select(static v => v.Responses)];
        return Wait.Until(condition, () =>
        {
            Assert.Equal("", string.Join('\n', visitors.SelectMany(static v => v.Failures)));
            return visitors.Zip(before).All(pair => isMet(pair.First) && pair.First.Responses >= pair.Second + 20);
        });
    }

    private Visitor Visit(LanCluster c, LanNode router) =>
        new(c.Outside.Network, router.Address, new($"https://{Host}/cgi-bin/page"), Pebble.RootFile);

    private Task<string> CurlAsync(LanCluster c, LanNode router, string arguments) => c.Outside.RunAsync(
        $"curl -sSf --max-time 20 --noproxy '*' --cacert {Pebble.RootFile} --connect-to ::{router.Address}: {arguments}");

    private Task UntilServedAsync(LanCluster c, LanNode router, string host) => Wait.Until(
        $"{router.Name} serves {host} with a valid certificate",
        async () => (await CurlAsync(c, router, $"https://{host}/cgi-bin/page")).StartsWith("version", StringComparison.Ordinal),
        async () => (await c.Skep.CtlAsync("route", "why", host)).Output + await c.Skep.LogsAsync());
}

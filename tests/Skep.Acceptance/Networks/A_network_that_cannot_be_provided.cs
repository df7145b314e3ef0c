namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class A_network_that_cannot_be_provided(SharedLan.Fixture shared)
{
    [Fact]
    public async Task Is_explained_if_its_subnet_is_exhausted()
    {
        LanCluster c = await shared.GetAsync();
        await c.CreateNetworkAsync("tiny", "--subnet", "10.200.0.0/29");

        // The gateway and the virtual IP leave four addresses. No node may run the tasks, which saves time.
        await c.CreateEchoAsync("crowd", "--network", "tiny", "--replicas", "5", "--constraint", "node.hostname==none");

        await c.UntilPrintsAsync("(?s)network tiny.* no free address.*(larger|--subnet)", "service", "why", "crowd");
        await c.UntilLogsAsync(c[1], "tiny.* no free address");
        await c.UntilAsync("a metric counts the subnet", async () => await c[1].MetricAsync("skep_networks_exhausted_subnets") == 1);
        await c.RemoveAsync("crowd");
    }

    [Fact]
    public async Task Is_explained_if_its_subnet_overlaps_the_hosts()
    {
        LanCluster c = await shared.GetAsync();
        await c.CreateNetworkAsync("clash", "--subnet", "192.0.2.0/25");

        await c.CreateEchoAsync("clashing", "--network", "clash", c[2].Only, "--restart-condition", "none");

        await c.UntilPrintsAsync(@"(?s)192\.0\.2\.0/25.* overlaps .*eth0.*--subnet", "service", "why", "clashing");
        Assert.DoesNotContain("192.0.2.0/25", await c[2].Machine.KernelStateAsync(), StringComparison.Ordinal);
        await c.RemoveAsync("clashing");
    }

    [Fact]
    public async Task Is_explained_if_it_is_encrypted()
    {
        LanCluster c = await shared.GetAsync();
        await c.CreateNetworkAsync("secret", "--opt", "encrypted=");

        await c.CreateEchoAsync("private", "--network", "secret");

        await c.UntilPrintsAsync("(?s)secret.*encrypted.*--encrypt-traffic", "service", "why", "private");
        Assert.Empty(await c.Skep.RunningAsync("private"));
        await c.RemoveAsync("private");
    }
}

namespace Skep.Acceptance.Networks;

/// <summary>Release 0.3.0 accepts only a node's certificate, which the traffic process does not have.</summary>
public sealed class A_relay_to_an_earlier_release
{
    private const string Ruok = "printf ruok | nc coordination.skep.internal 2181";

    [Fact]
    public async Task Passes_through_the_daemon_until_the_server_is_upgraded()
    {
        await using LanCluster c = await LanCluster.StartAsync(
            2, static machine => machine.Name == "node-1" ? ["--coordination", "127.0.0.1:2181"] : [], Release.V0_3.Swarmd);
        await c[2].UpgradeAsync();
        await c.Skep.OkAsync(
            "service", "create", "--name", "client", "--image", "busybox", "--command", "sleep,600", "--stop-grace-period", "0s", c[2].Only,
            "--label", "skep.uses=coordination");
        LanTask task = (await c.TasksAsync("client", 1))[0];
        async Task<bool> IsRelayedAsync() => (await task.RunAsync(Ruok)).Output == "imok";
        await c.UntilAsync("the relay works", IsRelayedAsync);

        await c[2].Daemon.DisposeAsync();
        Assert.False(await IsRelayedAsync());

        await c[1].UpgradeAsync();
        await c.UntilAsync("the relay works without its daemon", IsRelayedAsync);
    }
}

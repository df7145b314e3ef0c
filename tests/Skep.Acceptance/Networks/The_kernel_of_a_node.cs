using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class The_kernel_of_a_node
{
    [Fact]
    public async Task Is_as_before_after_the_last_network_and_after_the_uninstall_of_a_member_or_a_removed_node()
    {
        await using LanCluster c = await LanCluster.StartAsync(0);
        LanMachine[] machines = await Task.WhenAll(Enumerable.Range(1, 3).Select(n => c.AddMachineAsync($"node-{n}")));

        // Both the engine and Skep leave forwarding on, and with it the kernel adds an anycast route for the uplink.
        await Task.WhenAll(machines.Select(static m => m.RunAsync("echo 1 >/proc/sys/net/ipv6/conf/all/forwarding")));

        // The engine creates its raw tables for the first container, and leaves them empty.
        const string CreateRawTables = "for v in '' 6; do ip${v}tables -t raw -A PREROUTING; ip${v}tables -t raw -F; done";
        await Task.WhenAll(machines.Select(static m => m.RunAsync(CreateRawTables)));
        string[] before = await Task.WhenAll(machines.Select(static m => m.KernelStateAsync()));
        foreach (LanMachine machine in machines)
        {
            await c.JoinAsync(machine);
        }
        await c.CreateNetworkAsync("front", "--ipv6");
        Assert.Equal(before, await Task.WhenAll(machines.Select(static m => m.KernelStateAsync())));

        await StartAsync();
        await c.RemoveAsync("web");
        await Task.WhenAll(UntilAsBeforeAsync(0), UntilAsBeforeAsync(1), UntilAsBeforeAsync(2));

        await StartAsync();
        await c.Skep.OkAsync("node", "remove", "--force", "node-3");
        await c[2].Daemon.DisposeAsync();
        Assert.Single(c[2].Daemon.TrafficProcesses);
        await Task.WhenAll(UninstallAsync(c[2]), UninstallAsync(c[3]));
        Assert.Empty(c[2].Daemon.TrafficProcesses.Concat(c[3].Daemon.TrafficProcesses));
        await c.Skep.OkAsync("node", "remove", "--force", "node-2");
        Assert.Equal(before[1..], await Task.WhenAll(machines[1..].Select(static m => m.KernelStateAsync())));

        async Task StartAsync()
        {
            LanTask[] tasks = await c.StartEchoAsync(
                "web", 3, ["--replicas-max-per-node=1", "--network", "front", .. Reachability.Publish(8080)]);
            await c.Outside.Network.ReachesAsync(c[1].Address, 8080, tasks);
        }

        Task UntilAsBeforeAsync(int index) => Wait.Until(
            $"the kernel of {machines[index].Name} is as before",
            async () => await machines[index].KernelStateAsync() == before[index],
            async () => string.Join('\n', (await machines[index].KernelStateAsync()).Split('\n').Except(before[index].Split('\n')))
                + await c.Skep.LogsAsync());
    }

    // The overlays keep the real machine's directories unchanged.
    private static async Task UninstallAsync(LanNode node)
    {
        await node.Daemon.DisposeAsync();
        await node.Machine.RunAsync($"""
            for directory in /etc /usr/local /var/log; do
                mkdir -p /run/upper$directory /run/work$directory
                mount -t overlay -o lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory overlay $directory
            done
            mkdir -p /etc/skep
            cat >/etc/skep/swarmd.toml <<END
            state-dir = "{node.Daemon.StateDirectory}"
            engine-addr = "{node.Daemon.Flag("--engine-addr")}"
            END
            {Programs.Swarmd} uninstall --delete-data
            """);
    }
}

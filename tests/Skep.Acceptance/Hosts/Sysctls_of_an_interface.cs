using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Hosts;

[Collection(SharedLan.Name)]
public sealed class Sysctls_of_an_interface(SharedLan.Fixture lan)
{
    private const string Stack = """
        services:
          overlay:
            image: echo:1
            sysctls: {net.ipv4.conf.eth0.log_martians: 1}
            networks:
              default:
                driver_opts: {com.docker.network.endpoint.sysctls: net.ipv4.conf.IFNAME.arp_announce=2}
            deploy: {mode: global}
          bridge:
            image: echo:1
            network_mode: bridge
            sysctls: {net.ipv4.conf.eth0.log_martians: 1, net.ipv4.conf.eth0.arp_announce: 2}
            deploy: {placement: {constraints: [node.hostname==node-1]}}
        """;

    [Fact]
    public async Task Are_set_in_either_notation_with_every_engine()
    {
        LanCluster c = await lan.GetAsync();

        _ = (await c.Skep.CtlWithInputAsync(Stack, "stack", "deploy", "--detach", "-c", "-", "tuned")).Ok;

        foreach (LanTask task in (LanTask[])[.. await c.TasksAsync("tuned_overlay", 3), .. await c.TasksAsync("tuned_bridge", 1)])
        {
            Assert.Equal("1\n2\n", (await task.RunAsync("cd /proc/sys/net/ipv4/conf/eth0; cat log_martians arp_announce")).Ok);
        }
        await c.Skep.OkAsync("stack", "rm", "--detach=false", "tuned");
    }
}

using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class A_node_with_a_full_disk
{
    [Fact]
    public async Task Still_follows_the_endpoint_table_and_reports_that_it_cannot_save_it()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanMachine machine = await c.AddMachineAsync("node-2");
        string directory = Path.Combine(c.Skep.Directory, "node-2");
        await machine.RunAsync($"mkdir {directory}; mount -t tmpfs -o size=16m,mode=700 tmpfs {directory}");
        await c.JoinAsync(machine, "--ignore-check", "disk");
        await c.CreateNetworkAsync("front");
        LanTask client = (await c.StartEchoAsync("client", 1, c[2].Only, "--network", "front"))[0];

        await machine.RunAsync($"! cat /dev/zero >{directory}/ballast");

        // Small changes would fit in the last block of the table's file.
        string aliases = string.Concat(Enumerable.Range(0, 16).Select(static n => $",alias={new string('a', 60)}{n}"));
        await Task.WhenAll(
            Enumerable.Range(0, 5).Select(n => c.CreateEchoAsync($"idle-{n}", "--replicas=0", $"--network=name=front{aliases}")));
        LanTask web = (await c.StartEchoAsync("web", 1, c[1].Only, "--network", "front"))[0];

        await client.ResolvesAsync("tasks.web", web.AddressOn("front"));
        await client.Network.ReachesAsync(await c.VirtualIPAsync("web", "front"), EchoServer.Port, web);
        await c.NamesProblemAsync(c[2], "table", "endpoint table.*No space left");

        await machine.RunAsync($"rm {directory}/ballast");
        await c.HasNoProblemAsync(c[2]);
    }
}

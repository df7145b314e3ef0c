using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class Network_why(SharedLan.Fixture shared)
{
    private static readonly string Server = $"callee:{EchoServer.Port}";

    // One test, because starting and removing the containers takes longer than any step.
    [Fact]
    public async Task Passes_a_working_path_and_names_each_step_that_fails()
    {
        LanCluster c = await shared.GetAsync();
        await c.CreateNetworkAsync("probed");
        Task<LanTask[]> callee = c.StartEchoAsync("callee", 1, c[2].Only, "--network", "probed");
        Task<LanTask[]> caller = c.StartEchoAsync("caller", 1, c[1].Only, "--network", "probed");
        await Task.WhenAll(
            callee,
            caller,
            c.CreateEchoAsync("idle", "--replicas", "0", "--network", "probed"),
            c.CreateEchoAsync("detached", "--replicas", "0"));

        await c.UntilPrintsAsync(
            "(?s)ok +tunnel .*ok +mtu +packets of 1450 bytes reach node-2\nok +port +connected to the virtual IP and 1 task",
            "network", "why", "caller", Server);
        string json = await c.Skep.OkAsync("network", "why", "caller.1", $"tasks.{Server}", "--format", "json");
        Assert.True(JsonElement.Parse(json).GetProperty("ok").GetBoolean());

        using Socket loopback = (await callee)[0].Network.Listen(new(IPAddress.Loopback, 5432));
        await Task.WhenAll(
            FailsAsync(c, "idle", Server, "source +idle has no running task"),
            FailsAsync(c, "caller", "detached", "network +no shared network: caller is on probed, and detached is on no overlay"),
            FailsAsync(c, "caller", "idle", "tasks +idle has no healthy task"),
            FailsAsync(c, "caller", "typo", "name +name not found: typo"),
            FailsAsync(c, "caller", "callee:5432", @"port +nothing listening on port 5432 of callee\.1 .* only on 127\.0\.0\.1:5432"));
        await NamesAPathThatFailsForAnUnknownCauseAsync(c);
        await NamesABlockedTunnelAsync(c);
        await FindsTheMtuOfThePathAsync(c);
        await PassesWithALoweredMtuAsync(c, (await caller)[0], (await callee)[0]);

        await c.RemoveAsync("caller", "callee", "idle", "detached");
        await c.Skep.OkAsync("network", "remove", "probed");
    }

    private static async Task NamesAPathThatFailsForAnUnknownCauseAsync(LanCluster c)
    {
        const string Problem = @"path node-\d to node-\d: Task \S+ cannot reach task \S+ on network ";
        await c[2].Machine.RunAsync("nft 'table inet deaf { chain out { type filter hook forward priority -10; tcp dport 1 drop; }; }'");

        await c.UntilPrintsAsync(Problem, "cluster", "status");

        Assert.Equal(1, (await c.Skep.CtlAsync("cluster", "status", "--check")).Exit);
        Assert.True(await c[1].MetricAsync("skep_problems", "kind=\"path\"") >= 1);
        await c[2].Machine.RunAsync("nft delete table inet deaf");
        await c.UntilAsync("the path works", async () => !Regex.IsMatch(await c.Skep.OkAsync("cluster", "status"), Problem));
    }

    private static async Task NamesABlockedTunnelAsync(LanCluster c)
    {
        await c[2].Machine.RunAsync("nft 'table inet blocked { chain in { type filter hook input priority 0; udp dport 4789 drop; }; }'");
        try
        {
            await FailsAsync(
                c, "caller", "callee", $"tunnel +tunnel port blocked between node-1 and node-2: .* {c[2].Address}, UDP port 4789");
            await c.NamesProblemAsync(c[1], "tunnel", "the tunnel to node node-2 carries no traffic", "caller");
        }
        finally
        {
            await c[2].Machine.RunAsync("nft delete table inet blocked");
        }
        await Task.WhenAll(c.Nodes.Select(c.HasNoProblemAsync));
    }

    private static async Task FindsTheMtuOfThePathAsync(LanCluster c)
    {
        await c[2].Machine.SetSwitchMtuAsync(1400);
        try
        {
            // A Linux bridge tolerates 4 more bytes, for a VLAN tag.
            await FailsAsync(c, "caller", Server, "mtu +MTU too small between node-1 and node-2: packets of up to 135[04] bytes pass");
        }
        finally
        {
            await c[2].Machine.SetSwitchMtuAsync(1500);
        }
    }

    // The running containers keep their MTU, and the other node's uplink keeps its own.
    private static async Task PassesWithALoweredMtuAsync(LanCluster c, LanTask caller, LanTask callee)
    {
        await c[1].Machine.RunAsync("ip link set eth0 mtu 1400");
        try
        {
            await c.UntilPrintsAsync("ok +mtu +packets of 1350 bytes reach node-2", "network", "why", "caller", Server);
            await caller.Network.TransfersAsync(callee.AddressOn("probed"), EchoServer.Port);
        }
        finally
        {
            await c[1].Machine.RunAsync("ip link set eth0 mtu 1500");
        }
        await Task.WhenAll(c.Nodes.Select(c.HasNoProblemAsync));
    }

    private static async Task FailsAsync(LanCluster c, string from, string to, string step)
    {
        Said said = await c.Skep.CtlAsync("network", "why", from, to);
        Assert.True(Regex.IsMatch(said.Output, $"FAILED +{step}.*\n +→ .+\n$"), $"expected {step}:\n{said.Output}{said.Errors}");
        Assert.Equal(255, said.Exit);
    }
}

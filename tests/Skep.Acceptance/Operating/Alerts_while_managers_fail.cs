using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Grpc.Net.Client;
using Skep.Acceptance.Faults.Silence;
using Skep.Api;

namespace Skep.Acceptance.Operating;

public sealed class Alerts_while_managers_fail
{
    [Fact]
    public async Task Continue_under_a_new_leader_and_without_a_quorum_beside_a_receiver_that_hangs()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, 0, Metrics());
        c.JoinManager("node-2", await c.ManagerTokenAsync(), Metrics());
        c.JoinManager("node-3", await c.ManagerTokenAsync(), Metrics());
        await c.ReachableAsync(3);
        using var hanging = new TcpListener(IPAddress.Loopback, 0);
        hanging.Start();
        await c.OkAsync("alert", "add", "hanging", $"http://{hanging.LocalEndpoint}/s3cret");
        await using Webhook hook = await Webhook.AddToAsync(c);
        await c.CreateAsync("shaky", "exit 3", "--restart-delay", "100ms");

        JsonNode alert = await hook.GetsAsync("service", "firing");
        Assert.Matches(@"^Crashed \d+ times, exit 3$", (string?)alert["summary"]);
        await TheHangingReceiverIsReportedAsync(c);

        double chartStart = await ChartStartAsync(c, points: 3);
        Daemon leader = await c.KillLeaderAsync();
        await c.WrittenAsync(() => c.OkAsync("service", "scale", "shaky=0"));
        Assert.Equal((string?)alert["incident_id"], (string?)(await hook.GetsAsync("service", "resolved"))["incident_id"]);
        Assert.InRange(await ChartStartAsync(c, points: 1), chartStart, chartStart + (2 * UsageLimits.PeriodSeconds));

        Daemon[] left = [.. c.Daemons.Where(static d => d.Runs)];
        await left[0].KillAsync();
        JsonNode quorum = await hook.GetsAsync("quorum", "firing");
        Assert.Contains("1 of 3 managers is reachable", (string?)quorum["summary"]);

        await left[1].KillAsync();
        left[1].Start();
        leader.Start();
        Assert.Equal((string?)quorum["incident_id"], (string?)(await hook.GetsAsync("quorum", "resolved"))["incident_id"]);
        Assert.Equal(2, hook.Messages.Count(static m => (string?)m["kind"] == "service"));
    }

    private static string[] Metrics() => ["--listen-metrics", $"127.0.0.1:{Ports.Free()}"];

    private static async Task TheHangingReceiverIsReportedAsync(SkepCluster c)
    {
        await Wait.Until(
            "cluster status names the receiver", async () => (await c.OkAsync("cluster", "status")).Contains("did not respond within 10s"));
        Daemon leader = await c.LeaderAsync();
        await Wait.Until("the leader logs it", () => leader.Log.Contains("Alerts to hanging fail"));
        Assert.Equal(1, await SmallCluster.MetricAsync(leader, "skep_alerts_failing_receivers"));
        Assert.Equal(1, await SmallCluster.MetricAsync(leader, "skep_incidents_open"));
        Assert.DoesNotContain("s3cret", leader.Log + await c.OkAsync("alert", "ls", "--format", "json"));
    }

    private static async Task<double> ChartStartAsync(SkepCluster c, int points)
    {
        using GrpcChannel channel = SkepCluster.ChannelTo(c.Socket);
        var usage = new V1.Usage.UsageClient(channel);
        IList<double> times = [];
        await Wait.Until("the chart has points", async () => (times = (await usage.SeriesAsync(new())).Times).Count >= points);
        return times[0];
    }
}

using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>A node whose data plane balances published ports. The data plane's link is in a namespace of its own.</summary>
[Collection(SharedLan.Name)]
public sealed class An_edge_machine(SharedLan.Fixture shared)
{
    private const int Port = 7480;

    private static readonly IPAddress Vip = IPAddress.Parse("192.0.2.180");

    [Fact]
    public async Task Balances_a_published_port_over_the_nodes_with_tasks_which_see_the_client()
    {
        LanCluster c = await shared.GetAsync();
        string socket = Path.Combine(c.Lan.Directory, "dataplane.sock");
        LanMachine link = await c.Lan.AddAsync("edge-link");
        LanNode edge = await c.JoinAsync(await c.AddMachineAsync("edge"), "--dataplane-address", $"{Vip}", "--dataplane-socket", socket);
        try
        {
            await c.CreateEchoAsync("behind-edge", edge.Not, c[1].Not, "-p", $"{Port}:80", "-p", $"{Port}:80/udp");
            await c.UntilPrintsAsync("data plane: cannot update its table at", "cluster", "status");
            Assert.Contains("data plane: cannot update its table at", edge.Daemon.Log, StringComparison.Ordinal);
            Assert.Equal(1, await edge.MetricAsync("skep_network_problems", "kind=\"dataplane\""));

            await link.RunAsync($$"""
                ip address flush dev eth0
                echo '{ "denied": [ "203.0.113.9" ] }' >{{socket}}.json
                '{{Programs.Swarmd}}' dataplane --socket {{socket}} --table {{socket}}.json \
                    --port afpacket:eth0,address={{link.Address}}/24 >{{socket}}.log 2>&1 &
                """);
            using Grpc.Net.Client.GrpcChannel channel = SkepCluster.ChannelTo(socket);
            var dataPlane = new V1.DataPlane.DataPlaneClient(channel);

            await FollowsAsync(c, dataPlane, 1);
            await c.Skep.OkAsync("service", "update", "behind-edge", "--replicas", "3");
            await FollowsAsync(c, dataPlane, 3);
            await c.Skep.OkAsync("service", "update", "behind-edge", "--replicas", "1");
            await FollowsAsync(c, dataPlane, 1);

            Assert.Equal(["203.0.113.9"], (await dataPlane.TableAsync(new())).Denied);
            Assert.Equal(0, await edge.MetricAsync("skep_network_problems", "kind=\"dataplane\""));
        }
        finally
        {
            await link.PowerOffAsync();
            await c.RemoveAsync(edge);
            await c.RemoveAsync("behind-edge");
        }
    }

    private static async Task FollowsAsync(LanCluster c, V1.DataPlane.DataPlaneClient dataPlane, int replicas)
    {
        LanTask[] tasks = await c.TasksAsync("behind-edge", replicas);
        HashSet<(string, uint)> weights = [.. tasks.CountBy(static t => $"{t.Node.Address}").Select(static n => (n.Key, (uint)n.Value))];
        await c.UntilAsync($"the backends are {string.Join(", ", weights)}", async () =>
            (await dataPlane.TableAsync(new())).Services.Count(s =>
                s.Name == "skep/behind-edge"
                && weights.SetEquals(s.Backends.Where(static b => !b.Drain).Select(static b => (b.Address, b.Weight)))) == 2);

        foreach (SocketType type in (SocketType[])[SocketType.Stream, SocketType.Dgram])
        {
            HashSet<string> silent = [.. tasks.Select(static t => t.Id)];
            await c.UntilAsync($"every task responds over {type}", async () =>
            {
                Echo echo = await c.Outside.Network.EchoAsync(Vip, Port, type, TimeSpan.FromSeconds(1));
                Assert.Equal(c.Outside.Address, echo.Peer);
                silent.Remove(echo.TaskId);
                return silent.Count == 0;
            });
        }
    }
}

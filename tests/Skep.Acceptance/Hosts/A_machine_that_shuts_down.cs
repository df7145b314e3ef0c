using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.Api;
using Skep.TestEngine;

namespace Skep.Acceptance.Hosts;

/// <summary>These machines have no init system, so the test sends the signal for one. A_stock_server shuts down under systemd.</summary>
public sealed class A_machine_that_shuts_down
{
    // It needs a second, its network and DNS to stop.
    private const string Database = """
        trap 'sleep 1; echo-server call web 80 >/dev/null && echo stopped >>/data/log; exit' INT
        echo started >>/data/log; sleep 100000 & wait
        """;

    [Fact]
    public async Task Loses_no_request_hands_over_its_leaderships_and_gets_its_tasks_back_with_or_without_a_quorum()
    {
        await using LanCluster c = await LanCluster.StartAsync(3, static _ => ["--streams", "9092"], managers: 3);
        Daemon leading = await c.Skep.LeaderAsync();
        LanNode node = c.Nodes.Single(n => n.Daemon == leading);
        LanNode[] others = [.. c.Nodes.Except([node])];
        c.Skep.Ask(others[0].Daemon);
        await c.CreateNetworkAsync("app");
        await c.Skep.OkAsync(
            "service", "create", "--name", "db", "--network", "app", node.Only, "--mount", "source=data,target=/data", "--stop-signal",
            "SIGINT", "--restart-max-attempts", "1", "--restart-delay", "1h", EchoServer.Image, "sh", "-c", Database);
        LanTask[] web = await c.StartEchoAsync("web", 3, ["--network", "app", .. Reachability.Publish(8080)]);
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, others[0].Address, 8080, web);
        await UntilStreamsAsync(others[0], "create orders --partitions 3 --replication-factor 3", "orders");
        LanTask db = await UntilLogIsAsync(c, "started");

        await using (var traffic = new Traffic((c.Outside.Network, others[0].Address, 8080)))
        {
            await traffic.ContinuesAsync();
            await ShutDownAsync(node);
            await c.TasksAsync("web", 3, task => task.NodeId != node.Id);
            await traffic.ContinuesAsync();
        }

        Assert.Contains("Transferring leadership", node.Daemon.Log, StringComparison.Ordinal);
        await c.UntilPrintsAsync($"{node.Name}, which was shut down", "service", "why", "db");
        Assert.Equal(TaskErrors.MachineShutdown, (await c.Skep.TasksAsync("db")).Single(t => t.Id == db.Id).Status.Message);
        await c.UntilPrintsAsync("service db:", "cluster", "status");
        await BootAsync(node);
        await c.UntilPrintsAsync("(?s)^(?!.*service db:).*VOTER", "cluster", "status");
        Assert.Contains(await c.Skep.TasksAsync("db"), static task => task.Status.State == TaskState.Running);
        await UntilLogIsAsync(c, "started stopped started");

        await Task.WhenAll(others.Select(static other => other.Daemon.KillAsync()));
        await ShutDownAsync(node);
        Array.ForEach(others, static other => other.Daemon.Start());
        await BootAsync(node);

        await UntilLogIsAsync(c, "started stopped started stopped started");
        Assert.DoesNotContain(await c.Skep.TasksAsync("db"), static task => task.Status.State == TaskState.Failed);
        await UntilStreamsAsync(node, "why orders", "all replicas are in sync");
    }

    [Fact]
    public async Task Is_in_the_status_while_a_task_is_stopping_and_counts_no_failure_if_the_power_goes_off_first()
    {
        await using LanCluster c = await LanCluster.StartAsync(2);
        await c.StartEchoAsync("slow", 1, c[2].Only, "--stop-signal=SIGWINCH", "--stop-grace-period=10m");
        await c.StartEchoAsync("db", 1, c[2].Only, "--mount", "source=data,target=/data");

        c[2].Daemon.Signal(Posix.User2);

        await c.UntilPrintsAsync("node node-2: The machine is shutting down", "cluster", "status");
        await c.UntilPrintsAsync("service slow: A machine is shutting down, 0 of 1", "cluster", "status");
        await c[2].Machine.PowerOffAsync();
        await c[2].Daemon.EndedAsync();
        await BootAsync(c[2]);

        foreach (string service in (string[])["slow", "db"])
        {
            await c.UntilAsync($"{service} has stopped with its machine", async () =>
                (await c.Skep.TasksAsync(service)).Any(static task => TaskErrors.IsMachineShutdown(task.Status)));
            await c.TasksAsync(service, 1);
        }
    }

    private static Task<string> StreamsAsync(LanNode node, string command) =>
        node.Machine.RunAsync($"{Programs.Swarmctl} --socket {node.Daemon.Socket} streams {command}");

    private static Task UntilStreamsAsync(LanNode node, string command, string text) => Wait.Until(
        $"streams {command} prints {text}", async () => (await StreamsAsync(node, command)).Contains(text, StringComparison.Ordinal));

    private static async Task ShutDownAsync(LanNode node)
    {
        node.Daemon.Signal(Posix.User2);
        Assert.Equal(0, await node.Daemon.EndedAsync());
        Assert.Empty((await node.Machine.Engine.GetAsync("/containers/json")).EnumerateArray());
        await node.Machine.PowerOffAsync();
    }

    private static async Task BootAsync(LanNode node)
    {
        await node.Machine.PowerOnAsync();
        node.Daemon.Start();
    }

    private static async Task<LanTask> UntilLogIsAsync(LanCluster c, string lines)
    {
        await c.UntilPrintsAsync($"^{lines.Replace(' ', '\n')}\n$", "exec", "db", "cat", "/data/log");
        return (await c.TasksAsync("db", 1))[0];
    }
}

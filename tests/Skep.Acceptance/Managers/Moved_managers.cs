using System.Net;
using System.Net.Sockets;
using Skep.Coordination.Client;

namespace Skep.Acceptance.Managers;

/// <summary>Machines that all come back with other addresses than the cluster knows.</summary>
public sealed class Moved_managers
{
    private const string Hint = "--join-addr ADDRESS-OF-ANOTHER-MANAGER";
    private static readonly TimeSpan Promised = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task One_hint_each_and_writes_continue_nothing_is_lost_and_everybody_is_told_the_new_addresses()
    {
        string[] servers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{Ports.Free()}")];
        await using var c = new SkepCluster();
        await c.FoundAsync("--coordination", servers[0]);
        string token = await c.ManagerTokenAsync();
        Daemon[] managers =
        [
            c.Manager,
            c.JoinManager("node-2", token, "--coordination", servers[1]),
            c.JoinManager("node-3", token, "--coordination", servers[2]),
        ];
        await c.ReachableAsync(3);
        Daemon worker = c.Join("worker", await c.WorkerTokenAsync());
        await c.ReadyAsync(4);
        await c.OkAsync("service", "create", "--name", "before", "--image", "redis", "--replicas", "0");
        await using (CoordinationClient client = await CoordinationClient.ConnectAsync(string.Join(',', servers)))
        {
            await client.CreateAsync("/before");
        }

        await Task.WhenAll(c.Daemons.Select(static daemon => daemon.StopAsync()));
        Move(managers);
        foreach (Daemon daemon in c.Daemons)
        {
            // The same for all, so that one of them is told nothing but its own address.
            daemon.Set("--join-addr", managers[1].Address);
            daemon.Start();
        }
        await Task.WhenAll(managers.Select(ListensAsync));
        TimeSpan took = await c.WrittenAsync(
            () => c.OkAsync("service", "create", "--name", "after", "--image", "redis", "--replicas", "0"));
        Assert.True(took < Promised, $"writes went on after {took.TotalSeconds:0.0} s\n{await c.LogsAsync()}");
        Assert.Contains("before", await c.OkAsync("service", "ls"), StringComparison.Ordinal);
        await using (CoordinationClient client = await CoordinationClient.ConnectAsync(string.Join(',', servers)))
        {
            Assert.NotNull(await client.ExistsAsync("/before"));
            await client.CreateAsync("/after");
        }

        await c.ReachableAsync(3);
        await Wait.Until(
            "the managers' new addresses are written down",
            async () => (await c.NodesAsync()).Where(n => n.ManagerStatus is not null)
                .Select(n => n.ManagerStatus.Addr).Order().SequenceEqual(managers.Select(m => m.Address).Order()),
            c.LogsAsync);
        await c.ReadyAsync(4);
        await Wait.Until(
            "the worker is told all new addresses",
            () => managers.All(
                m => Posix.Read(Path.Combine(worker.StateDirectory, "state.json")).Contains($"\"{m.Address}\"", StringComparison.Ordinal)));
        await c.CreateAsync("work", "exec sleep 100000", "--constraint", "node.hostname==worker");
        await c.RunsAsync("work", 1);
    }

    [Fact]
    public async Task Without_a_hint_every_message_suggests_one_before_it_suggests_dropping_managers()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        await Task.WhenAll(c.Daemons.Select(static daemon => daemon.StopAsync()));
        Move([.. c.Daemons]);
        foreach (Daemon daemon in c.Daemons)
        {
            daemon.Start();
        }
        await Task.WhenAll(c.Daemons.Select(ListensAsync));
        await Wait.Until(
            "a write is refused",
            async () => AsksForHint(
                (await c.CtlAsync("service", "create", "--name", "during", "--image", "redis", "--replicas", "0")).Errors));
        await Wait.Until("the status says it", async () => AsksForHint((await c.CtlAsync("cluster", "status")).Output));
        await Wait.Until("the log says it", () => AsksForHint(c.Manager.Log));
    }

    private static bool AsksForHint(string said) =>
        said.IndexOf(Hint, StringComparison.Ordinal) is >= 0 and int hint
        && said.IndexOf("permanently lost", StringComparison.Ordinal) is int lost && lost > hint
        && said.IndexOf("--force-new-cluster", StringComparison.Ordinal) > lost;

    // All of 127.0.0.0/8 is this machine.
    private static void Move(Daemon[] managers)
    {
        for (int i = 0; i < managers.Length; i++)
        {
            managers[i].Set("--listen-remote-api", $"127.0.1.{i + 1}:{Ports.Free()}");
        }
    }

    private static Task ListensAsync(Daemon manager) => Wait.Until($"{manager.Name} listens", async () =>
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(manager.Address));
        return true;
    });
}

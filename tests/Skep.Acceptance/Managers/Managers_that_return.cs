using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Managers;

/// <summary>
/// Managers that take part again: after their role was changed while they were off, without their log, behind a taken port.
/// </summary>
public sealed class Managers_that_return
{
    private const string Sleep = "exec sleep 100000";

    [Fact]
    public async Task A_manager_that_was_demoted_and_promoted_again_while_it_was_off_takes_part_again()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        Daemon away = c.Daemons.First(d => d.Manages && d.Name != "node-1");
        c.Ask(c.Daemons.First(d => d != away));
        await away.KillAsync();
        await Wait.Until(
            "it is UNREACHABLE",
            async () => (await c.NodeAsync(away.Name)).ManagerStatus.Reachability == RaftMemberStatus.Types.Reachability.Unreachable,
            c.LogsAsync);
        await c.OkAsync("node", "demote", away.Name);
        await Wait.Until("it is a worker", async () => (await c.NodeAsync(away.Name)).Role == NodeRole.Worker, c.LogsAsync);
        await c.OkAsync("node", "promote", away.Name);

        away.Start();
        await c.ReachableAsync(3);
        Assert.Contains(away.Name, (await c.CtlAsync(away, "node", "ls")).Ok, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manager_that_lost_its_log_comes_back_as_another_member()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        await c.CreateAsync("kept", Sleep);
        foreach (Daemon lost in c.Daemons.Where(d => d.Manages).ToList())
        {
            c.Ask(c.Daemons.First(d => d != lost));
            ulong before = (await c.NodeAsync(lost.Name)).ManagerStatus.RaftId;
            await lost.KillAsync();
            Directory.Delete(Path.Combine(lost.StateDirectory, "raft"), recursive: true);
            lost.Start();
            await Wait.Until(
                $"{lost.Name} is another member",
                async () => (await c.NodeAsync(lost.Name)).ManagerStatus is { } status && status.RaftId != before,
                c.LogsAsync);
            await c.ReachableAsync(3);
            Assert.Contains("kept", (await c.CtlAsync(lost, "service", "ls")).Ok, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_node_whose_port_is_taken_continues_as_a_worker_says_why_and_manages_once_it_is_free()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        Daemon joiner = c.JoinManager("node-2", await c.WorkerTokenAsync());
        await c.ReadyAsync(2);
        var taken = new TcpListener(IPAddress.Loopback, int.Parse(joiner.Address.Split(':')[1]));
        taken.Start();
        try
        {
            await c.OkAsync("node", "promote", "node-2");
            await Wait.Until(
                "it says why it does not manage", () => joiner.Log.Contains("Failed to start the manager", StringComparison.Ordinal));
            Assert.Matches("Failed to start the manager: .*" + Regex.Escape(joiner.Address), joiner.Log);
            string why = "is not a manager yet: .*" + Regex.Escape(joiner.Address);
            await Wait.Until(
                "the cluster says why too",
                async () => Regex.IsMatch(await c.OkAsync("cluster", "status"), "(?m)^node-2 " + why),
                c.LogsAsync);
            Assert.Matches(@"Message +: " + why, await c.OkAsync("node", "inspect", "node-2"));
            Assert.Matches("node-2 .* AWAITED", await c.OkAsync("node", "ls"));

            // A promotion that came to nothing can be taken back.
            await c.OkAsync("node", "demote", "node-2");
            Assert.DoesNotContain("node-2", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
            await Wait.Until("it is a worker", async () => (await c.NodeAsync("node-2")).Role == NodeRole.Worker, c.LogsAsync);
            await c.OkAsync("node", "promote", "node-2");
            await c.CreateAsync("works", Sleep, "--constraint", "node.hostname==node-2");
            await c.RunsAsync("works", 1);
        }
        finally
        {
            taken.Stop();
        }
        await c.ReachableAsync(2);
    }
}

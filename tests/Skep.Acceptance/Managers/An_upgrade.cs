using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Acceptance.Managers;

/// <summary>Managers of the latest release are stopped and started as this build, one after another.</summary>
public sealed class An_upgrade
{
    [Fact]
    public async Task Of_one_manager_after_another_ends_no_task_and_no_session_and_loses_no_write()
    {
        string[] servers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{Ports.Free()}")];
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync("--coordination", servers[0]);

        // On a busy machine a restart may take longer than three default heartbeats, after which the node's tasks are replaced.
        await c.OkAsync("cluster", "update", "default", "--heartbeatperiod", "30s");
        string token = await c.ManagerTokenAsync();
        c.JoinManager("node-2", token, "--coordination", servers[1]);
        c.JoinManager("node-3", token, "--coordination", servers[2]);
        await c.ReachableAsync(3);
        await c.CreateAsync("stay", "exec sleep 100000", "--replicas", "6");
        (string, int)[] before = await TasksAsync(c);
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(string.Join(',', servers));
        await client.CreateAsync("/own", mode: CreateMode.Ephemeral);
        await client.CreateAsync("/written");
        using var stop = new CancellationTokenSource();
        Task<(int Count, TimeSpan Longest)> writing = WriteAsync(client, stop.Token);

        foreach (Daemon manager in c.Daemons)
        {
            Assert.NotEqual(0, (await c.CtlAsync("cluster", "finalize-upgrade")).Exit);
            await manager.StopAsync();
            manager.Program = Programs.Swarmd;
            await c.ReturnAsync(manager, 3);
            c.Ask(manager);
            await c.WrittenAsync(() => c.CreateAsync($"through-{manager.Name}", "exec sleep 100000"));
            await c.RunsAsync($"through-{manager.Name}", 1);
        }
        await stop.CancelAsync();
        (int written, TimeSpan longest) = await writing;

        Assert.Equal(before, await TasksAsync(c));
        Assert.Equal(client.SessionId, (await client.ExistsAsync("/own"))?.EphemeralOwner);
        Assert.Equal(
            Enumerable.Range(0, written).Select(i => $"{i}").Order(), (await client.GetChildrenAsync("/written")).Children.Order());
        TestContext.Current.TestOutputHelper?.WriteLine($"{written} writes, the longest took {longest.TotalSeconds:0.00} s");

        await FinalizeAsync(c);
        Assert.Equal(before, await TasksAsync(c));
    }

    private static async Task FinalizeAsync(SkepCluster c)
    {
        Task SaysAsync(string text) => Wait.Until(
            $"cluster status says '{text}'", async () => (await c.CtlAsync("cluster", "status")).Output.Contains(text), c.LogsAsync);
        await SaysAsync("swarmctl cluster finalize-upgrade");
        await c.WrittenAsync(() => c.OkAsync("cluster", "finalize-upgrade"));
        Assert.DoesNotContain("finalize-upgrade", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);

        // The earlier release still works as a worker, but not as a manager.
        c.Join("worker", await c.WorkerTokenAsync());
        await c.CreateAsync("compact", "exec sleep 100000", "--mode", "global");
        await c.RunsAsync("compact", 4);
        Assert.Contains("upgrade the node first", (await c.CtlAsync("node", "promote", "worker")).Errors, StringComparison.Ordinal);
        await c.ReturnAsync(await c.KillLeaderAsync(), 3);
        await c.RunsAsync("compact", 4);
        c.JoinManager("late", await c.ManagerTokenAsync());
        await SaysAsync("cannot read this cluster's store");
    }

    private static async Task<(string Id, int Pid)[]> TasksAsync(SkepCluster c) =>
        [.. (await c.RunsAsync("stay", 6)).Select(t => (t.Id, t.Status.Container.Pid))];

    // One after another, each until it is certain.
    private static async Task<(int Count, TimeSpan Longest)> WriteAsync(CoordinationClient client, CancellationToken stop)
    {
        TimeSpan longest = TimeSpan.Zero;
        int count = 0;
        for (; !stop.IsCancellationRequested; count++)
        {
            long began = Stopwatch.GetTimestamp();
            while (!await IsThereAsync(client, $"/written/{count}"))
            {
            }
            TimeSpan took = Stopwatch.GetElapsedTime(began);
            longest = took > longest ? took : longest;
        }
        return (count, longest);
    }

    private static async Task<bool> IsThereAsync(CoordinationClient client, string path)
    {
        try
        {
            await client.CreateAsync(path);
            return true;
        }
        catch (ConnectionLossException)
        {
            return false;
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NodeExists)
        {
            // By the attempt whose response was lost.
            return true;
        }
    }
}

using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Faults.Silence;

namespace Skep.Acceptance.Faults;

public sealed class A_leader_with_a_slow_disk
{
    private const string Strace = "/usr/bin/strace";

    [Fact]
    public async Task Transfers_leadership_and_loses_no_acknowledged_write()
    {
        Assert.SkipUnless(File.Exists(Strace), "needs strace");
        await using var c = new SkepCluster();
        await c.FoundAsync(MetricsFlags());
        string token = await c.ManagerTokenAsync();
        c.JoinManager("node-2", token, MetricsFlags());
        c.JoinManager("node-3", token, MetricsFlags());
        await c.ReachableAsync(3);
        Daemon slow = await c.LeaderAsync();
        c.Ask(c.Daemons.First(d => d != slow));
        List<string> acknowledged = [];

        using Process delaying = DelayLogWrites(slow);
        try
        {
            await WriteUntilAsync("another manager leads", async () => await c.LeaderAsync() != slow);
            await WriteUntilAsync(
                "cluster status names the slow manager",
                async () => (await c.OkAsync("cluster", "status")).Contains($"{slow.Name} lags behind the log", StringComparison.Ordinal));

            Assert.Contains("This manager's disk is slower than the others'", slow.Log, StringComparison.Ordinal);
            Assert.InRange(await SmallCluster.MetricAsync(slow, "skep_raft_last_sync_seconds"), 1, double.MaxValue);
        }
        finally
        {
            delaying.Kill();
        }
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except((await c.Control.ListConfigsAsync(new())).Configs.Select(static s => s.Spec.Annotations.Name)));

        Task WriteUntilAsync(string what, Func<Task<bool>> isDone) => Wait.Until(
            what,
            async () =>
            {
                string name = $"{Guid.NewGuid():N}";
                if ((await c.CtlWithInputAsync("data", "config", "create", name)).Exit == 0)
                {
                    acknowledged.Add(name);
                }
                return await isDone();
            },
            c.LogsAsync);
    }

    private static string[] MetricsFlags() => ["--listen-metrics", $"127.0.0.1:{Ports.Free()}"];

    // The log is opened for synchronous writes, so there is no fsync to delay.
    private static Process DelayLogWrites(Daemon manager) => Process.Start(
        Strace,
        [
            "-qf", "-o/dev/null", $"--attach={manager.Pid}", "--trace=pwrite64,pwritev", "--inject=pwrite64,pwritev:delay_exit=3s",
            .. Directory.EnumerateFiles(manager.StateDirectory, "*.seg", SearchOption.AllDirectories).Select(static file => $"-P{file}"),
        ]);
}

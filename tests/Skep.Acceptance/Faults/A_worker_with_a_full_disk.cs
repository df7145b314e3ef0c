using Skep.Acceptance.Streams;

namespace Skep.Acceptance.Faults;

public sealed class A_worker_with_a_full_disk
{
    [Fact]
    public async Task Rejects_new_tasks_still_stops_old_ones_and_recovers_when_space_is_freed()
    {
        await using var c = new SkepCluster();
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "full"), megabytes: 20);
        await c.FoundAsync();
        Daemon worker = c.Join("full", await c.WorkerTokenAsync(), "--listen-metrics", $"127.0.0.1:{Ports.Free()}");
        string[] onWorker = ["--constraint", "node.hostname==full", "--restart-delay", "1s"];
        await c.CreateAsync("old", "exec sleep 1000", onWorker);
        int oldPid = (await c.RunsAsync("old", 1))[0].Status.Container.Pid;
        Task SaysAsync(string text, params string[] command) => Wait.Until(
            $"{string.Join(' ', command)} says '{text}'", async () => (await c.CtlAsync(command)).Output.Contains(text), c.LogsAsync);

        await disk.FillAsync();
        // Larger than the rest of the last block of the node's task file.
        await c.CreateAsync("new", "exec sleep 1000", [.. onWorker, "--env", $"PADDING={new string('x', 60_000)}"]);

        await SaysAsync("Free disk space on", "service", "why", "new");
        await SaysAsync("the node rejects new tasks", "cluster", "status");
        await new FaultReport(c, "").MeasuresAsync(worker, "skep_agent_disk_nearly_full{disk=\"state\"}", static full => full == 1);
        Assert.Contains("the node cannot write to its state directory", worker.Log, StringComparison.Ordinal);
        Assert.DoesNotMatch("session with manager .* No space left", worker.Log);

        await c.OkAsync("service", "rm", "old");
        await Wait.Until("the old task has stopped", () => Task.FromResult(!Directory.Exists($"/proc/{oldPid}")), c.LogsAsync);

        disk.Free();
        await c.RunsAsync("new", 1);
        await c.RemoveAsync("new");
    }
}

using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Faults;

public sealed class A_frozen_supervisor
{
    [Fact]
    public async Task Is_named_by_why_the_status_and_the_log_and_its_tasks_run_on()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0);
        await c.CreateAsync("web", "exec sleep 100000");
        SwarmTask task = (await c.RunsAsync("web", 1))[0];
        int supervisor = Posix.WithCommandLine(c.Directory + "/")
            .Single(static pid => Posix.Read($"/proc/{pid}/cmdline").Contains("swarmd-supervisor", StringComparison.Ordinal));

        Posix.Signal(supervisor, Posix.Stop);
        try
        {
            await WhyAsync(c, "node-1 reports: supervisor: no response");
            Assert.Matches("web .*failing.*supervisor: no response", await c.OkAsync("cluster", "status"));
            Assert.Contains("supervisor: no response", c.Manager.Log, StringComparison.Ordinal);
        }
        finally
        {
            Posix.Signal(supervisor, Posix.Continue);
        }

        await WhyAsync(c, "; converged");
        Assert.Equal(task.Status.Container.Pid, Assert.Single(await c.TasksAsync("web")).Status.Container.Pid);
    }

    private static Task WhyAsync(SkepCluster c, string text) => Wait.Until(
        $"why says \"{text}\"",
        async () => Regex.IsMatch(await c.OkAsync("service", "why", "web"), text),
        async () => await c.OkAsync("service", "why", "web") + await c.LogsAsync());
}

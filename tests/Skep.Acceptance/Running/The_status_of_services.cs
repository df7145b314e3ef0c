using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Running;

public sealed class The_status_of_services
{
    private readonly string _metrics = $"127.0.0.1:{Ports.Free()}";

    [Fact]
    public async Task A_crash_loop_is_unstable_while_its_task_runs_and_after_a_restart_of_the_manager()
    {
        Programs.Need();
        await using SkepCluster c = await SkepCluster.StartAsync(0, flags: ["--listen-metrics", _metrics]);
        await c.CreateAsync("api", @"printf 'FATAL: %s\033[2J\n' $((6 * 7)); exec sleep 1000", "--restart-delay", "100ms");
        for (int crash = 0; crash < 3; crash++)
        {
            SwarmTask task = (await c.RunsAsync("api", 1))[0];
            await ShowsAsync(c, "FATAL", "task", "logs", task.Id);
            Posix.Signal(task.Status.Container.Pid, Posix.Kill);
            await c.RunsAsync("api", 1, t => t.Id != task.Id);
        }

        await ShowsAsync(c, @"api +/bin/sh +1/1 \(unstable: 3 crashes\)", "service", "ls");
        await ShowsAsync(
            c,
            @"1 of 1 tasks running, but not converged\n  unstable: 3 crashes in .*\n    \| FATAL: 42\\x1b\[2J\n",
            "service", "why", "api");
        await ShowsAsync(c, @"api \(1/1\) is unstable: 3 crashes", "cluster", "status");
        Assert.Contains("service api is unstable", c.Manager.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("FATAL: 42", await c.OkAsync("service", "ps", "api", "--format", "json"), StringComparison.Ordinal);

        await c.Manager.KillAsync();
        c.Manager.Start();
        await c.AnswersAsync();
        await MetricAsync("skep_service_state", "service=\"api\",state=\"unstable\"", 1);
        await MetricAsync("skep_service_failures_total", "service=\"api\"", 3);
    }

    [Fact]
    public async Task Failed_runs_and_skipped_times_of_scheduled_jobs_are_named()
    {
        Programs.Need();
        await using SkepCluster c = await SkepCluster.StartAsync(0, flags: ["--listen-metrics", _metrics]);
        await c.CreateAsync("slow", "exec sleep 1000", "--schedule", "* * * * * *");
        await c.CreateAsync("bad", "exit 7", "--schedule", "0 0 29 2 *", "--restart-condition", "none", "--detach=false");

        Said run = await c.CtlAsync("service", "run", "bad", "--detach=false");

        Assert.Equal(255, run.Exit);
        Assert.Matches("run 1 of bad failed: .*7", run.Errors);
        await ShowsAsync(c, "(?s)bad .*run 1 failed.*slow .*skipped", "cluster", "status");
        await ShowsAsync(c, @"(?s)0/0 \(last run failed, next run .*1/1 \(\d+ times? skipped", "service", "ls");
        await Wait.Until("the failure is logged", () => c.Manager.Log.Contains("job bad: run 1 failed", StringComparison.Ordinal));
        await MetricAsync("skep_service_failed_runs_total", "service=\"bad\"", 1);
        await MetricAsync("skep_service_state", "service=\"slow\",state=\"waiting\"", 1);
    }

    [Fact]
    public async Task The_tasks_of_a_frozen_node_are_lost()
    {
        Programs.Need();
        await using var c = new SkepCluster();
        await c.FoundAsync("--listen-metrics", _metrics);
        await c.OkAsync("cluster", "update", "default", "--heartbeatperiod", "2s");
        Daemon worker = c.Join("node-2", await c.WorkerTokenAsync());
        await c.ReadyAsync(2);
        await c.CreateAsync("pinned", "exec sleep 1000", "--constraint", "node.hostname==node-2");
        await c.RunsAsync("pinned", 1);

        worker.Signal(Posix.Stop);
        try
        {
            await ShowsAsync(c, @"pinned +/bin/sh +0/1 \(1 lost\)", "service", "ls");
            await ShowsAsync(c, @"node-2 +\w+ +LOST", "service", "ps", "pinned");
            await ShowsAsync(c, "(?s)0 of 1 tasks running, 1 lost.*node-2 is DOWN", "service", "why", "pinned");
            await ShowsAsync(c, @"1 task lost, 1 node down\n  pinned \(0/1\) is waiting", "cluster", "status");
            await MetricAsync("skep_service_running_tasks", "service=\"pinned\"", 0);
            await MetricAsync("skep_service_lost_tasks", "service=\"pinned\"", 1);
            await MetricAsync("skep_store_tasks", "state=\"LOST\"", 1);
            Said logs = await c.CtlAsync("service", "logs", "pinned");
            Assert.Contains("node node-2 is not available", logs.Errors, StringComparison.Ordinal);
        }
        finally
        {
            worker.Signal(Posix.Continue);
        }
        await ShowsAsync(c, @"pinned +/bin/sh +1/1\n", "service", "ls");
    }

    private static Task ShowsAsync(SkepCluster c, string pattern, params string[] command) =>
        MatchesAsync(pattern, async () => (await c.CtlAsync(command)).Output);

    private static Task MatchesAsync(string pattern, Func<Task<string>> read)
    {
        string last = "";
        return Wait.Until(
            $"the output matches {pattern}", async () => Regex.IsMatch(last = await read(), pattern), () => Task.FromResult(last));
    }

    private async Task MetricAsync(string name, string labels, int value)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await MatchesAsync($@"\n{name}{{.*{labels}.*}} {value}\s", () => http.GetStringAsync(new Uri($"http://{_metrics}/metrics")));
    }
}

using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Running;

public sealed class Services_of_processes(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";

    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task Three_nodes_join_and_are_listed_as_SwarmKit_lists_them()
    {
        SkepCluster c = await nodes.GetAsync();
        Assert.Equal(
            """
            ID                         Name    Membership  Status  Availability  Manager Status
            --                         ----    ----------  ------  ------------  --------------
            ID                         node-1  ACCEPTED    READY   ACTIVE        REACHABLE *
            ID                         node-2  ACCEPTED    READY   ACTIVE
            ID                         node-3  ACCEPTED    READY   ACTIVE
            """,
            Shown.Sorted(await c.OkAsync("node", "ls")));
        Assert.Equal(["ID", "ID", "ID"], Shown.Plain(await c.OkAsync("node", "ls", "-q")).Split('\n').Select(l => l.Trim()));
    }

    [Fact]
    public async Task The_cluster_is_described_as_SwarmKit_describes_it()
    {
        SkepCluster c = await nodes.GetAsync();
        Assert.Equal(
            """
            ID          : ID
            Name        : default
            Orchestration settings:
              Task history entries: 5
            Dispatcher settings:
              Dispatcher heartbeat period: 5s
            Certificate Authority settings:
              Certificate Validity Duration: 2160h0m0s
              Join Tokens:
                Worker: SWMTKN-1-TOKEN
                Manager: SWMTKN-1-TOKEN
            """,
            Shown.Plain(await c.OkAsync("cluster", "inspect", "default")));
    }

    [Fact]
    public async Task A_service_is_created_scaled_and_spread_over_the_nodes()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("web", Sleep);
        await c.RunsAsync("web", 1);
        Assert.Equal("ID", Shown.Plain(await c.OkAsync("service", "update", "web", "--replicas", "6")).Trim());
        IReadOnlyList<SwarmTask> tasks = await c.RunsAsync("web", 6);

        Assert.Equal([1UL, 2, 3, 4, 5, 6], tasks.Select(t => t.Slot));
        Assert.All(tasks.GroupBy(t => t.NodeId), node => Assert.Equal(2, node.Count()));
        Assert.All(tasks, t => Assert.True(Posix.Runs(t.Status.Container.Pid)));
        Assert.Matches(@"web +/bin/sh +6/6", await c.OkAsync("service", "ls"));
        string inspected = Shown.Plain(await c.OkAsync("service", "inspect", "web"));
        Assert.StartsWith(
            "ID                : ID\nName              : web\nReplicas          : 6/6\nTemplate\n Container\n",
            inspected,
            StringComparison.Ordinal);
        Assert.Matches("(?m)^Task ID +Service +Slot +Image +Desired State +Last State +Node$", inspected);
        Assert.Equal(6, Regex.Count(inspected, @"(?m)^ID +web +[1-6] +/bin/sh +RUNNING +RUNNING (now|\d+ seconds? ago) +node-[123]$"));

        await c.OkAsync("service", "update", "web", "--replicas", "2");
        await c.RunsAsync("web", 2);
        await Wait.Until("the processes of removed tasks end", () => tasks.Count(t => Posix.Runs(t.Status.Container.Pid)) == 2);
        await c.RemoveAsync("web");
        Assert.All(tasks, t => Assert.False(Posix.Runs(t.Status.Container.Pid)));
    }

    [Theory]
    [InlineData("sleep 2; exit 3", "--restart-condition none", "ended, and the restart policy does not allow another start: .*exit code 3")]
    [InlineData(
        "exit 3",
        "--restart-max-attempts 1 --restart-delay 1s",
        "ended, and the restart policy does not allow another start: .*exit code 3")]
    [InlineData(Sleep, "--memory-reservation 900g", "cannot be placed: .*requires 900 GiB of memory")]
    [InlineData(Sleep, "--mode global --constraint node.labels.no==such", "no node is eligible")]
    [InlineData("exit 3", "--timeout 8s", "not converged after 8s, 0/1 running: ")]
    public async Task Waiting_ends_with_the_reason_when_a_service_will_not_run(string script, string flags, string reason)
    {
        SkepCluster c = await nodes.GetAsync();
        Said said = await c.CtlAsync(
            [
                "service",
                "create",
                "--name",
                "never",
                "--runtime",
                "process",
                "--command",
                "/bin/sh",
                "--args",
                $"-c,\"{script}\"",
                "--detach=false",
                .. flags.Split(' '),
            ]);
        Assert.Equal(255, said.Exit);
        Assert.Matches($"^Error: never: .*{reason}.*\n$", said.Errors);
        await c.RemoveAsync("never");
    }

    [Fact]
    public async Task Waiting_for_a_job_ends_when_it_is_complete()
    {
        SkepCluster c = await nodes.GetAsync();
        Assert.EndsWith(
            "job has converged: 3/3 completed\n",
            await c.CreateAsync("job", "exit 0", "--mode", "replicated-job", "--replicas", "3", "--detach=false"),
            StringComparison.Ordinal);
        await c.RemoveAsync("job");
    }

    [Fact]
    public async Task A_manager_lists_the_tasks_of_its_own_node()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("spread", Sleep, "--mode", "global", "--detach=false");
        string line = Assert.Single(
            (await c.OkAsync("node", "ps", "--filter", "service=spread")).Split('\n', StringSplitOptions.RemoveEmptyEntries)[2..]);
        Assert.Contains(" node-1 ", line, StringComparison.Ordinal);
        Assert.Contains("global 3/3", await c.OkAsync("service", "ls"), StringComparison.Ordinal);
        await c.RemoveAsync("spread");
    }

    [Fact]
    public async Task A_global_service_runs_once_on_each_node()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("everywhere", Sleep, "--mode", "global");
        IReadOnlyList<SwarmTask> tasks = await c.RunsAsync("everywhere", 3);
        Assert.Equal(3, tasks.Select(t => t.NodeId).Distinct().Count());
        Assert.Matches("everywhere +/bin/sh +global", await c.OkAsync("service", "ls"));
        await c.RemoveAsync("everywhere");
    }

    [Fact]
    public async Task A_service_without_capacity_for_all_its_tasks_is_created_with_a_warning()
    {
        SkepCluster c = await nodes.GetAsync();
        string[] create = ["service", "create", "--name", "roomy", "--runtime", "process", "--command", "/bin/sleep", "--args", "100000"];
        Said said = await c.CtlAsync([.. create, "--replicas", "2", "--publish", "mode=host,target=18080,published=18080"]);
        Assert.Equal((0, ""), (said.Exit, said.Errors));
        await c.RunsAsync("roomy", 2);

        said = await c.CtlAsync("service", "scale", "roomy=5");
        Assert.Equal((0, "roomy scaled to 5\n"), (said.Exit, said.Output));
        Assert.Equal(
            "Warning: 2 of 5 tasks do not fit: each requires host port 18080/tcp, which is in use on every suitable node. "
            + "More: swarmctl service why roomy\n",
            said.Errors);
        await Wait.Until(
            "what was told has come true", async () => (await c.TasksAsync("roomy")).Count(t => t.Status.Err.Length > 0) == 2);
        Assert.Equal("", (await c.CtlAsync("service", "scale", "roomy=3")).Errors);
        await c.RemoveAsync("roomy");
    }

    [Fact]
    public async Task A_service_that_no_node_can_hold_says_why_and_what_would_fix_it()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("greedy", Sleep, "--memory-reservation", "900000g");
        await Wait.Until("the task is found not to fit", async () => (await c.TasksAsync("greedy")).Any(t => t.Status.Err.Length > 0));
        SwarmTask task = Assert.Single(await c.TasksAsync("greedy"));
        Assert.Equal(TaskState.Pending, task.Status.State);
        Assert.Equal("no suitable node (insufficient resources on 3 nodes)", task.Status.Err);
        string why = await c.OkAsync("service", "why", "greedy");
        Assert.Contains("0 of 1 tasks running", why, StringComparison.Ordinal);
        Assert.Matches(@"greedy\.1: requires .* of memory; the largest node has ", why);
        Assert.Contains("Lower --memory-reservation", why, StringComparison.Ordinal);
        Assert.Contains("Lower --memory-reservation", await c.OkAsync("task", "why", task.Id), StringComparison.Ordinal);
        await c.RemoveAsync("greedy");
    }
}

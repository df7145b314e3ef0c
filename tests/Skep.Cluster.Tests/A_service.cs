using Docker.Swarmkit.V1;

namespace Skep.Cluster.Tests;

public sealed class A_service(SharedCluster fixture) : ClusterTest(fixture)
{
    private const string Sleeper = "exec sleep 100000";

    [Fact]
    public async Task Spreads_its_replicas_over_the_nodes_and_leaves_no_process_behind()
    {
        await Cluster.CreateAsync("spread", Sleeper, "--replicas", "3");
        IReadOnlyList<SwarmTask> tasks = await Cluster.RunsAsync("spread", 3);

        Assert.Equal(3, tasks.DistinctBy(static t => t.NodeId).Count());
        Assert.All(tasks, static t => Assert.True(Posix.Runs(t.Status.Container.Pid)));

        await Cluster.RemoveAsync("spread");
        Assert.All(tasks, static t => Assert.False(Posix.Runs(t.Status.Container.Pid)));
    }

    [Fact]
    public async Task Replaces_a_task_that_was_killed()
    {
        await Cluster.CreateAsync("mortal", Sleeper, "--restart-delay", "100ms");
        SwarmTask first = (await Cluster.RunsAsync("mortal", 1))[0];

        Posix.Signal(first.Status.Container.Pid, Posix.Kill);

        SwarmTask second = (await Cluster.RunsAsync("mortal", 1, t => t.Id != first.Id))[0];
        Assert.Equal(first.Slot, second.Slot);
    }

    [Fact]
    public async Task Is_updated_and_rolled_back()
    {
        await Cluster.CreateAsync("versions", Sleeper, "--replicas", "2", "--env", "VERSION=1", "--update-monitor", "100ms");
        await Cluster.RunsAsync("versions", 2);

        await Cluster.OkAsync("service", "update", "versions", "--env-add", "VERSION=2", "--detach=false");
        Assert.All(await Cluster.RunningAsync("versions"), static t => Assert.Contains("VERSION=2", Environment(t)));

        await Cluster.OkAsync("service", "rollback", "versions");
        await Cluster.RunsAsync("versions", 2, static t => Environment(t).Contains("VERSION=1"));
    }

    [Fact]
    public async Task Rolls_back_by_itself_when_the_new_version_exits()
    {
        await Cluster.CreateAsync("guarded", Sleeper, "--update-failure-action", "rollback", "--restart-delay", "100ms");
        await Cluster.RunsAsync("guarded", 1);

        Said update = await Cluster.CtlAsync("service", "update", "guarded", "--args", "-c,exit 3", "--detach=false");

        Assert.Equal(255, update.Exit);
        Assert.Contains("rolled back", update.Output + update.Errors, StringComparison.Ordinal);
        await Cluster.RunsAsync("guarded", 1, static t => Posix.Read($"/proc/{t.Status.Container.Pid}/cmdline").Contains("100000"));
    }

    [Fact]
    public async Task Explains_why_it_cannot_be_placed()
    {
        await Cluster.CreateAsync("greedy", Sleeper, "--memory-reservation", "512TiB");

        await Wait.Until(
            "why names the memory",
            async () => (await Cluster.CtlAsync("service", "why", "greedy")).Output.Contains("requires 512 TiB of memory"),
            Cluster.LogsAsync);
        Assert.Contains("greedy", (await Cluster.CtlAsync("cluster", "status")).Output, StringComparison.Ordinal);
        await Cluster.RemoveAsync("greedy");
    }

    [Fact]
    public async Task Shows_its_log_and_runs_a_command_in_its_task()
    {
        await Cluster.CreateAsync("talker", $"echo hello; {Sleeper}", "--env", "FLAVOR=honey");
        await Cluster.RunsAsync("talker", 1);

        await Wait.Until("the log has the line", async () => await Cluster.OkAsync("service", "logs", "--raw", "talker") == "hello\n");
        Assert.Equal("honey\n", await Cluster.OkAsync("exec", "talker", "--", "/bin/sh", "-c", "echo $FLAVOR"));
    }

    [Fact]
    public async Task Runs_a_job_to_completion()
    {
        await Cluster.CreateAsync("batch", "true", "--mode", "replicated-job", "--replicas", "2", "--detach=false");

        Assert.Equal([TaskState.Complete, TaskState.Complete], (await Cluster.TasksAsync("batch")).Select(static t => t.Status.State));
    }

    [Fact]
    public async Task Leaves_a_node_that_is_drained()
    {
        await Cluster.CreateAsync("movable", Sleeper, "--update-monitor", "100ms");
        string node = (await Cluster.RunsAsync("movable", 1))[0].NodeId;

        await Cluster.OkAsync("node", "drain", node);
        try
        {
            await Cluster.RunsAsync("movable", 1, t => t.NodeId != node);
        }
        finally
        {
            await Cluster.OkAsync("node", "activate", node);
        }
    }

    private static IEnumerable<string> Environment(SwarmTask task) => Skep.Specs.ProcessRuntime.Of(task.Spec)!.Env;
}

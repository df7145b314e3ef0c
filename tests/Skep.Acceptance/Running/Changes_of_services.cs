using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Running;

/// <summary>Services that run are updated, moved, listened to, and given secrets.</summary>
public sealed class Changes_of_services(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";

    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task An_update_rolls_through_the_slots_and_can_be_taken_back()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("roll", Sleep, "--replicas", "4", "--detach=false");
        string progress = await c.OkAsync(
            "service", "update", "roll", "--env", "VERSION=2", "--update-parallelism", "2", "--update-delay", "1s", "--detach=false");
        Assert.Contains("update completed", progress, StringComparison.Ordinal);
        await c.RunsAsync("roll", 4, t => t.Spec.Container?.Env.Contains("VERSION=2") == true || t.Spec.Generic is not null);
        Assert.Equal(UpdateStatus.Types.UpdateState.Completed, (await c.ServiceAsync("roll")).UpdateStatus.State);
        string history = Shown.Plain(await c.OkAsync("service", "inspect", "--all", "roll"));
        Assert.Matches("Update Status\n State +: COMPLETED\n Started +: .*\n( Completed +: .*\n)? Message +: update completed\n", history);
        Assert.Equal(4, Regex.Count(history, "(?m)^ID +roll +[1-4] +/bin/sh +SHUTDOWN +SHUTDOWN "));

        await c.OkAsync("service", "update", "roll", "--rollback", "--detach=false");
        Assert.Equal(UpdateStatus.Types.UpdateState.RollbackCompleted, (await c.ServiceAsync("roll")).UpdateStatus.State);
        Assert.DoesNotContain("VERSION=2", (await c.ServiceAsync("roll")).Spec.Task.ToString(), StringComparison.Ordinal);
        await c.RunsAsync("roll", 4);
        await c.RemoveAsync("roll");
    }

    [Fact]
    public async Task An_update_that_fails_pauses_and_says_so()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("fails", Sleep, "--replicas", "3");
        await c.RunsAsync("fails", 3);
        await c.OkAsync(
            "service",
            "update",
            "fails",
            "--args",
            "-c,\"exit 3\"",
            "--restart-condition",
            "none",
            "--update-parallelism",
            "1",
            "--update-delay",
            "3s");
        await Wait.Until(
            "the update pauses", async () => (await c.ServiceAsync("fails")).UpdateStatus?.State == UpdateStatus.Types.UpdateState.Paused);
        Assert.Matches(" State +: PAUSED\n", Shown.Plain(await c.OkAsync("service", "inspect", "fails")));
        Assert.Equal(2, (await c.RunningAsync("fails")).Count);
        await c.RemoveAsync("fails");
    }

    [Fact]
    public async Task A_drained_node_is_left_a_paused_one_takes_nothing_new_and_an_activated_one_does_again()
    {
        SkepCluster c = await nodes.GetAsync();
        string two = (await c.NodeAsync("node-2")).Id, three = (await c.NodeAsync("node-3")).Id;
        await c.CreateAsync("move", Sleep, "--replicas", "6");
        IReadOnlyList<SwarmTask> before = await c.RunsAsync("move", 6);

        await c.OkAsync("node", "drain", "node-2");
        await c.RunsAsync("move", 6, t => t.NodeId != two);
        await Wait.Until(
            "the processes of the drained node end",
            () => before.Where(t => t.NodeId == two).All(t => !Posix.Runs(t.Status.Container.Pid)));
        Assert.Matches("node-2 +ACCEPTED +READY +DRAIN", await c.OkAsync("node", "ls"));
        await c.OkAsync("node", "activate", "node-2");

        await c.OkAsync("node", "pause", "node-3");
        IReadOnlyList<SwarmTask> old = await c.RunningAsync("move");
        await c.OkAsync("service", "update", "move", "--replicas", "9");
        IReadOnlyList<SwarmTask> now = await c.RunsAsync("move", 9);
        Assert.Equal(old.Count(t => t.NodeId == three), now.Count(t => t.NodeId == three));
        await c.OkAsync("node", "activate", "node-3");
        await c.RemoveAsync("move");
    }

    [Fact]
    public async Task Logs_come_from_every_node_and_follow()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("talk", "echo first $$; while :; do echo again $$; sleep 1; done", "--replicas", "3");
        await c.RunsAsync("talk", 3);
        using var follow = new Following(c, "service", "logs", "-f", "talk");
        foreach (string node in (string[])["node-1", "node-2", "node-3"])
        {
            await Wait.Until($"the first line of {node}", () => Regex.IsMatch(follow.Text, $@"talk\.[123]@{node}❯ first \d+\n"));
            await Wait.Until($"lines of {node} go on", () => Regex.Count(follow.Text, $@"talk\.[123]@{node}❯ again \d+\n") >= 3);
        }
        await c.RemoveAsync("talk");
    }

    [Fact]
    public async Task Secrets_and_configs_arrive_where_a_task_runs_and_vanish_with_it()
    {
        SkepCluster c = await nodes.GetAsync();
        (await c.CtlWithInputAsync("s3cret-of-the-hive", "secret", "create", "pass")).Ok.ToString();
        (await c.CtlWithInputAsync("listen=1", "config", "create", "conf")).Ok.ToString();

        // In capitals, because the node keeps what a task logs.
        await c.CreateAsync(
            "reader",
            "cat /run/secrets/pass /run/secrets/listen.conf | tr a-z A-Z; echo; exec sleep 100000",
            "--secret",
            "pass",
            "--config",
            "conf:/run/secrets/listen.conf");
        SwarmTask task = (await c.RunsAsync("reader", 1)).Single();
        string said = "";
        await Wait.Until(
            "the task shows what it was given",
            async () => (said = await c.OkAsync("service", "logs", "reader")).Contains(
                "S3CRET-OF-THE-HIVELISTEN=1", StringComparison.Ordinal),
            () => Task.FromResult(said));

        Assert.DoesNotContain(
            "s3cret",
            (await c.OkAsync("secret", "inspect", "pass")) + (await c.OkAsync("secret", "inspect", "--format", "json", "pass")),
            StringComparison.Ordinal);
        Said inUse = await c.CtlAsync("secret", "remove", "pass");
        Assert.Equal(255, inUse.Exit);
        Assert.Contains("secret 'pass' is in use by the following service: reader", inUse.Errors, StringComparison.Ordinal);
        Assert.True(File.Exists($"/proc/{task.Status.Container.Pid}/root/run/secrets/pass"));

        await c.RemoveAsync("reader");
        await c.OkAsync("secret", "remove", "pass");
        await c.OkAsync("config", "remove", "conf");
        foreach (string root in (string[])["/run", "/dev/shm", c.Directory])
        {
            Said found = await Shell.RunAsync(
                "/bin/sh", ["-c", $"grep -rls s3cret-of-the-hive {root} --include=pass --include='*{task.Id}*'"]);
            Assert.Equal("", found.Output);
        }
    }
}

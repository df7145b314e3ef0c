using Docker.Swarmkit.V1;
using Skep.Acceptance.Peers;
using Skep.TestEngine;

namespace Skep.Acceptance.Managers;

public sealed class Workers_of_a_killed_leader
{
    private const string Sleep = "exec sleep 100000";

    [Fact]
    public async Task A_worker_that_was_told_of_one_manager_goes_over_to_another_when_that_one_is_permanently_dead()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3, workers: 1);
        Daemon worker = c.Daemons[3];
        await c.CreateAsync("stay", Sleep, "--constraint", "node.hostname==" + worker.Name);
        int pid = (await c.RunsAsync("stay", 1)).Single().Status.Container.Pid;

        await c.Manager.KillAsync();
        c.Ask(c.Daemons[1]);
        await c.WrittenAsync(() => c.OkAsync("service", "update", "stay", "--replicas", "3"));
        Assert.Contains(await c.RunsAsync("stay", 3), t => t.Status.Container.Pid == pid);

        // Also after its own restart.
        await worker.KillAsync();
        worker.Start();
        await c.OkAsync("service", "update", "stay", "--replicas", "4");
        Assert.Contains(await c.RunsAsync("stay", 4), t => t.Status.Container.Pid == pid);
        await c.RemoveAsync("stay");
    }

    [Fact]
    public async Task A_Docker_Engine_keeps_working_for_the_next_leader()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Programs.Need();
        using var network = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(network.Wrapper);
        await using var c = new SkepCluster(network.Outside);
        await c.FoundAsync();
        string token = await c.ManagerTokenAsync();
        foreach (string name in (string[])["node-2", "node-3"])
        {
            c.Join(name, token, "--listen-remote-api", $"{network.Outside}:{Ports.Free()}");
        }
        await c.ReachableAsync(3);
        (await Docker_Engine_as_worker.DockerAsync(
            engine, "swarm", "join", "--token", await c.WorkerTokenAsync(), c.Address)).Ok.ToString();
        await c.ReadyAsync(4);
        Node node = (await c.NodesAsync()).Single(n => !n.Description.Hostname.StartsWith("node-", StringComparison.Ordinal));
        await c.OkAsync(
            "service",
            "create",
            "--name",
            "box",
            "--image",
            "busybox:latest",
            "--command",
            "sleep",
            "--args",
            "100000",
            "--constraint",
            "node.id==" + node.Id);
        SwarmTask task = (await c.RunsAsync("box", 1)).Single();

        for (int kill = 0; kill < 2; kill++)
        {
            Daemon leader = await c.KillLeaderAsync();
            int replicas = 2 + kill;
            await c.WrittenAsync(() => c.OkAsync("service", "update", "box", "--replicas", $"{replicas}"));
            Assert.Contains(await c.RunsAsync("box", replicas), t => t.Id == task.Id);
            Assert.Equal(replicas, (await engine.ContainersAsync()).Count);
            await c.ReturnAsync(leader, 3);
        }
        Assert.Equal(NodeStatus.Types.State.Ready, (await c.NodesAsync()).Single(n => n.Id == node.Id).Status.State);
    }
}

using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Faults.Silence;

public sealed class Frozen_managers
{
    [Fact]
    public async Task Two_of_five_harm_no_task_of_the_workers_that_were_connected_to_them()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(5);
        Daemon leader = await c.LeaderAsync();
        Daemon[] frozen = [.. c.Daemons.Where(d => d != leader).TakeLast(2)];
        string token = await c.WorkerTokenAsync();
        List<Daemon> workers = [];
        foreach (Daemon manager in frozen)
        {
            c.Ask(manager);
            workers.Add(c.Join($"worker-of-{manager.Name}", token));
        }
        c.Ask(leader);
        await c.ReadyAsync(7);
        Bystanders tasks = await Bystanders.StartAsync(c, workers.Count, "--constraint", "node.role==worker");

        Array.ForEach(frozen, static d => d.Signal(Posix.Stop));
        try
        {
            await Wait.Until(
                "the workers move to managers that respond",
                () => Task.FromResult(workers.Zip(frozen).All(static pair =>
                    pair.First.Log.Contains($"manager {pair.Second.Address} is not responding; moving", StringComparison.Ordinal))),
                c.LogsAsync);

            // By then, a worker that had stayed with them would be overdue too.
            await Wait.Until(
                "the nodes of the frozen managers are DOWN",
                async () => (await c.NodesAsync()).Count(static n => n.Status.State == NodeStatus.Types.State.Down) == frozen.Length,
                c.LogsAsync);
            await c.CreateAsync("meanwhile", Bystanders.Sleep, "--mode", "global", "--constraint", "node.role==worker");
            await c.RunsAsync("meanwhile", workers.Count);
            Assert.Contains("UNREACHABLE", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        }
        finally
        {
            Array.ForEach(frozen, static d => d.Signal(Posix.Continue));
        }

        await tasks.AreUnharmedAsync();
    }
}

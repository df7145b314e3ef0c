using Docker.Swarmkit.V1;
using Skep.Acceptance.Faults.Silence;

namespace Skep.Acceptance.Operating;

public sealed class Two_teams_on_a_full_cluster
{
    [Fact]
    public async Task Learn_who_holds_it_and_divide_it_by_their_weights_with_preemption()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, 0, "--listen-metrics", $"127.0.0.1:{Ports.Free()}");
        string quarter = $"{(await c.NodeAsync("node-1")).Description.Resources.NanoCpus / 4e9}";
        Task CreateAsync(string team) =>
            c.CreateAsync(team, "exec sleep 1000", "--replicas", "4", "--cpu-reservation", quarter, "--label", $"skep.role={team}");
        await CreateAsync("a");
        await c.RunsAsync("a", 4);
        await CreateAsync("b");
        await Wait.Until("b has its tasks", async () => (await c.TasksAsync("b")).Count == 4);

        string why = (await c.CtlAsync("service", "why", "b")).Output;
        Assert.Single(why.Split('\n'), static line => line.Contains("100% of the cluster is reserved by share a"));
        Assert.Contains("swarmctl share set b --preempt", why);

        await c.OkAsync("share", "set", "b", "--weight", "3", "--preempt");
        await c.RunsAsync("b", 3);

        Assert.Matches(@"\na .* 25%.*\nb .* 75% +preempts", await c.OkAsync("share", "ls"));
        Assert.Contains("Task a.4 is preempted for task b.1", c.Manager.Log);
        Assert.Equal(3, await SmallCluster.MetricAsync(c.Manager, "skep_shares_preempted_tasks_total"));
        await c.OkAsync("share", "set", "b", "--preempt=false");
        Assert.DoesNotContain("preempts", await c.OkAsync("share", "ls"));
    }
}

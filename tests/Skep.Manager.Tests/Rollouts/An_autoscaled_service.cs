using Docker.Swarmkit.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;

namespace Skep.Manager.Tests.Rollouts;

public sealed class An_autoscaled_service
{
    [Theory]
    [InlineData(0.54, 3, "within 10% of the target")]
    [InlineData(0.6, 4, "scaled from 3 to 4")]
    [InlineData(1, 6, "CPU usage is 100% of one core, target 50%")]
    [InlineData(9, 8, "the maximum is 8")]
    public void Grows_by_the_usage_of_tasks_that_have_warmed_up(double cores, ulong replicas, string why)
    {
        var c = new RolloutCluster(Autoscale("min=2,max=8,cpu=50%")) { Cores = _ => cores };
        c.Run(15);
        Assert.Equal(3UL, c.Replicas);
        c.Run(30);

        Assert.Equal(replicas, c.Replicas);
        Assert.Contains(why, Notes(c));
    }

    [Fact]
    public void Shrinks_only_after_five_calm_minutes_under_one_leader()
    {
        var c = new RolloutCluster(Autoscale("min=2,max=8,lag=100,group=g")) { Lag = 550 };
        c.Run(20);
        c.Lag = 0;
        c.Run(200);
        c.ChangeLeader();
        c.Run(280);
        Assert.Equal(6UL, c.Replicas);
        Assert.Contains("2 would suffice", Notes(c));

        c.Run(40);
        Assert.Equal(2UL, c.Replicas);
    }

    [Theory]
    [InlineData("cpu=50%")]
    [InlineData("requests=10")]
    [InlineData("lag=100,group=g")]
    public void Never_shrinks_while_a_measurement_is_missing(string target)
    {
        var c = new RolloutCluster(Autoscale($"max=8,{target}") + Label("skep.route", "shop.test:80"))
        {
            Cores = static task => task.Slot == 1 ? double.NaN : 0,
            Traffic = new(IsComplete: false),
        };
        c.Run(400);

        Assert.Equal(3UL, c.Replicas);
        Assert.Contains("measurements are missing", Notes(c));
    }

    [Fact]
    public void Keeps_its_count_in_updates_and_rollbacks_and_pauses_during_them()
    {
        var c = new RolloutCluster(Autoscale("max=8,lag=100,group=g")) { Lag = 500 };
        c.Run(20);
        c.Update(Image("v2") + (s => s.Replicated.Replicas = 1), seconds: 0);
        Assert.Equal(5UL, c.Replicas);
        c.Lag = 600;
        c.Run(60);
        c.RollBack(seconds: 0);
        Assert.Equal(("v1", 6UL, 3), (c.Service.Spec.Task.Container.Image, c.Replicas, c.Revisions.Count));

        c.Lag = 800;
        c.Update(Image("crash"));
        Assert.Equal(6UL, c.Replicas);
        Assert.Contains("paused until the update", Notes(c));
        c.Update(static s => s.Replicated.Replicas = 0);
        Assert.Equal(0UL, c.Replicas);
    }

    private static Action<ServiceSpec> Autoscale(string policy) => Label("skep.autoscale", policy);

    private static string Notes(RolloutCluster c) => string.Join('\n', c.Autoscaler.NotesOf(c.Service).Select(static n => n.Summary));
}

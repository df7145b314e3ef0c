using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Orchestration.Updates;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Routing;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Specs.Schedules;
using Skep.V1;
using static Skep.Manager.Tests.Orchestration.LittleManager;
using static Skep.Manager.Tests.Rollouts.RolloutCluster;

namespace Skep.Manager.Tests.Rollouts;

public sealed class An_update_with_canaries
{
    [Fact]
    public void Leaves_the_old_tasks_until_the_promotion_and_never_runs_fewer()
    {
        var c = new RolloutCluster(Canary("2"));
        string[] old = c.TaskIds;
        c.Manager.OnQuiet = () => Assert.InRange(c.TaskIds.Length, 3, 5);
        c.Update(Image("v2"));
        c.ChangeLeader();
        c.Run(60);

        Assert.Equal("v1 v1 v1 v2 v2", c.Images);
        Assert.Empty(old.Except(c.TaskIds));
        Assert.Contains("healthy, awaiting a promotion", c.Why.Reasons[0].Summary);
        Assert.Empty(c.Incidents);
        Assert.Contains("do not run revision 1", Assert.Throws<RpcException>(() => c.Promote(revision: 1)).Message);

        c.Promote();
        c.Run(30);
        Assert.Equal("v2 v2 v2", c.Images);
        Assert.Equal([1UL, 2UL, 3UL], c.Manager.Running(c.Id).Select(static t => t.Slot).Order());
        Assert.Empty(c.Stacks.Store.Read(Canaries.Stored.All));
    }

    [Fact]
    public void Gives_the_old_spec_to_restarted_moved_and_added_tasks_and_a_rollback_replaces_none()
    {
        var c = new RolloutCluster(Canary("1"));
        c.Update(Image("v2"));
        c.Kill(c.Manager.Running(c.Id).First(static t => t.Slot == 1));
        c.Manager.Drain("n2");
        c.Update(static s => s.Replicated.Replicas = 4);
        c.Update(Image("v3"));
        Assert.Equal("v1 v1 v1 v3 v1", c.Images);
        string[] before = c.TaskIds;

        c.RollBack();

        Assert.Equal("v1 v1 v1 v1", c.Images);
        Assert.Empty(c.TaskIds.Except(before));
    }

    [Fact]
    public void Is_promoted_after_its_healthy_period()
    {
        var c = new RolloutCluster(Canary("1,promote-after=1m"));
        c.Update(Image("v2"), seconds: 55);
        Assert.Equal("v1 v1 v1 v2", c.Images);
        c.Run(30);
        Assert.Equal("v2 v2 v2", c.Images);
    }

    [Fact]
    public void Pauses_when_a_canary_fails_and_is_rolled_back_at_the_deadline()
    {
        var c = new RolloutCluster(Canary("1,promote-after=10s,deadline=1m"));
        string[] old = c.TaskIds;
        c.Update(Image("crash"));
        Assert.Equal(Reason.Types.Kind.UpdatePaused, c.Why.Reasons[0].Kind);
        Assert.Contains("have failed", Assert.Throws<RpcException>(() => c.Promote()).Message);

        c.Run(90);
        Assert.Equal(old, c.TaskIds);
        Assert.True(c.Why.Converged);
        Assert.Contains(c.Why.Notes, static note => note.Summary.StartsWith("revision 2 was rolled back", StringComparison.Ordinal));
        Assert.NotNull(Assert.Single(c.Incidents).EndedAt);
    }

    [Fact]
    public void That_failed_stays_held_back_through_scaling_to_zero_and_is_tested_again_by_a_deployment()
    {
        var c = new RolloutCluster(Canary("1,promote-after=10s"));
        c.Update(Image("v2"), seconds: 3);
        c.Kill(c.Manager.Running(c.Id).First(static t => t.Slot == 4));
        c.Run(2);

        c.Update(static s => s.Replicated.Replicas = 0);
        Assert.Empty(c.Images);
        c.Update(static s => s.Replicated.Replicas = 3);
        Assert.Equal("v1 v1 v1 v2", c.Images);

        c.Update(Image("v2"));
        Assert.Equal("v2 v2 v2", c.Images);
    }

    [Fact]
    public void After_a_paused_update_falls_back_to_the_spec_before_that()
    {
        var c = new RolloutCluster();
        c.Update(Image("crash"));

        c.Update(Image("v3") + Canary("1,deadline=1m"), seconds: 120);

        Assert.Equal("v1 v1 v1", c.Images);
    }

    [Theory]
    [InlineData(0, 0, "v2 v2 v2")]
    [InlineData(0, 4, "v2 v2 v2")]
    [InlineData(100, 130, "v2 v2 v2")]
    [InlineData(0, 20, "v1 v1 v1")]
    [InlineData(100, 250, "v1 v1 v1")]
    public void Is_rolled_back_if_the_errors_in_1000_requests_rise_beyond_chance(int before, int after, string images)
    {
        var c = new RolloutCluster(Canary("1,promote-after=5s") + Label("skep.route", "shop.test:80")) { Traffic = new(1000, before) };
        c.Update(Image("v2"));
        Assert.Contains("awaiting the routers", c.Service.UpdateStatus.Message);

        c.Traffic = new(1000, after, IsComplete: true);
        c.Run(30);
        Assert.Equal(images, c.Images);
        Assert.Equal(images == "v1 v1 v1", c.Stacks.Warnings.Any(static line => line.Contains("errors rose")));
    }

    [Theory]
    [InlineData(250, "v1 v1 v1")]
    [InlineData(0, "v3 v3 v3")]
    public void Is_not_judged_by_the_errors_of_the_canaries_before_it(int errors, string images)
    {
        var c = new RolloutCluster(Canary("1,promote-after=5s") + Label("skep.route", "shop.test:80"));
        c.Update(Image("v2"), seconds: 5);
        c.Traffic = new(1000, 250, IsComplete: true);
        c.Run(11);

        c.Update(Image("v3"), seconds: 60);
        Assert.Equal("v1 v1 v1 v3", c.Images);
        Assert.NotNull(Assert.Single(c.Incidents, static incident => incident.Kind == "service").EndedAt);
        c.Traffic = new(1000, errors, IsComplete: true);
        c.Run(40);

        Assert.Equal(images, c.Images);
    }

    [Fact]
    public void Is_not_promoted_while_a_router_cannot_reach_a_canary()
    {
        var c = new RolloutCluster(Canary("1,promote-after=5s") + Label("skep.route", "shop.test:80"));
        c.Traffic = c.Traffic with { IsUnreachable = static _ => true };

        c.Update(Image("v2"), seconds: 60);

        Assert.Equal("v1 v1 v1 v2", c.Images);
        Assert.Contains("a router cannot reach a canary", c.Why.Reasons[0].Summary);
    }

    [Fact]
    public void Is_not_needed_for_a_restart_or_a_healthy_revision()
    {
        var c = new RolloutCluster(Canary("1,promote-after=5s"));
        c.Update(Image("v1:next"), seconds: 40);
        c.Manager.OnQuiet = () => Assert.False(c.Service.AwaitsPromotion());
        c.Update(static s => (s.Task.ForceUpdate, s.Task.Container.PullOptions) = (1, new() { RegistryAuth = "new" }));
        c.Restore(1);

        Assert.Equal("new", c.Service.Spec.Task.Container.PullOptions.RegistryAuth);
        Assert.Equal("v1 v1 v1", c.Images);
    }

    [Fact]
    public void Keeps_a_stacks_deployment_waiting_beyond_its_timeout()
    {
        var c = new RolloutCluster(Canary("1") + Label(StackLabels.Namespace, Shop.Name) + (s => s.Annotations.Name = "shop_web"));
        var spec = new ServiceSpec(c.Service.Spec) { Task = { Container = { Image = "v2" } } };
        var stack = new StackSpec { Name = Shop.Name, Services = { new StackService { Spec = spec } } };
        c.Stacks.Start(new DeployStackRequest { Stack = stack, Timeout = Seconds(40) });
        c.Run(90);
        Assert.Contains("awaiting a promotion", c.Stacks.Deployment.Message);

        c.Promote();
        Assert.Equal(Deployment.Types.State.Succeeded, c.Stacks.Finish().State);
        Assert.Equal(1UL, c.Revisions[0].Deployment);
        Deployment recorded = c.Stacks.Store.Read(v => DeploymentHistory.Of(v, StoredDeployments.Find(v, Shop.Name)!)).Deployments[0];
        Assert.Equal((Deployment.Types.State.Succeeded, "(control socket)"), (recorded.State, recorded.Author));
        Assert.Equal("v2", Assert.Single(recorded.Changes).Plan.Changes[0].To);
    }

    [Fact]
    [Slow]
    public void Never_gives_a_replica_an_unpromoted_spec_in_a_storm()
    {
        foreach (int seed in Seeds.Take(20, from: 1))
        {
            var c = new RolloutCluster(Canary("2"), seed);
            HashSet<string> promoted = ["v1"];
            c.Manager.OnQuiet = () => Assert.True(
                c.Manager.Wanted(c.Id).Where(t => !promoted.Contains(t.Spec.Container.Image)).DistinctBy(static t => t.Slot).Count() <= 2,
                $"seed {seed}");
            for (int step = 2; step < 30; step++)
            {
                Disturb(c, $"v{step}", promoted);
                c.Run(c.Manager.Random.Next(6));
            }
            c.Manager.Time.Advance(TimeSpan.FromHours(2));
            c.Run(120);
            Assert.True((ulong)c.TaskIds.Length == c.Replicas, $"seed {seed}\n{c.Manager.Describe()}");
            Assert.Empty(c.Stacks.Store.Read(Canaries.Stored.All));
        }
    }

    private static Action<ServiceSpec> Canary(string policy) => Label("skep.canary", policy);

    private static void Disturb(RolloutCluster c, string image, HashSet<string> promoted)
    {
        Random random = c.Manager.Random;
        switch (random.Next(6))
        {
            case 0 when c.TaskIds.Length > 0:
                c.Update(Image(image), seconds: 0);
                break;
            case 1:
                c.Update(s => s.Replicated.Replicas = (ulong)random.Next(2, 7), seconds: 0);
                break;
            case 2 when c.Service.AwaitsPromotion():
                promoted.Add(c.Service.Spec.Task.Container.Image);
                c.Promote(force: true);
                break;
            case 3 when c.Service.AwaitsPromotion():
                c.RollBack(seconds: 0);
                break;
            case 4 when c.Manager.Running(c.Id) is { Count: > 0 } running:
                c.Kill(running[random.Next(running.Count)]);
                break;
            default:
                c.ChangeLeader();
                break;
        }
    }
}

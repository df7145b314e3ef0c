using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Manager.Control.Services;
using Skep.Manager.Tests.Control;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Support;
using Skep.Specs.Validation;
using Skep.V1;
using Availability = Docker.Swarmkit.V1.NodeSpec.Types.Availability;

namespace Skep.Manager.Tests.Why;

/// <summary>A service that waits is offered changes, and converges when one of them is made.</summary>
public sealed class Fixes_for_a_service : WatchedCluster
{
    [Theory]
    [InlineData(64, 0, "Reserve 2 GiB of memory", "--memory-reservation 2GiB")]
    [InlineData(64, 1, "Reserve 2 GiB of memory", "--memory-reservation 2GiB")]
    [InlineData(1, 8, "Reserve 1 CPU", "--cpu-reservation 1")]
    [InlineData(64, 8, "Reserve 2 GiB of memory and 1 CPU", "--memory-reservation 2GiB --cpu-reservation 1")]
    public void Reservations_are_lowered_no_further_than_needed(int gib, int cpus, string title, string flags)
    {
        Deploy(Reserve(gib, cpus));
        Assert.Equal((title, "3 of 3 tasks would fit."), (Fixes()[0].Title, Fixes()[0].Effect));
        AssertMends(Fixes()[0], $"service update web {flags}");
    }

    [Theory]
    [InlineData(3, 3, UpdateConfig.Types.UpdateOrder.StopFirst, "2GiB")]
    [InlineData(2, 8, UpdateConfig.Types.UpdateOrder.StopFirst, "1GiB")]
    [InlineData(2, 9, UpdateConfig.Types.UpdateOrder.StartFirst, "768MiB --update-order stop-first")]
    [InlineData(3, 16, UpdateConfig.Types.UpdateOrder.StopFirst, "512MiB")]
    public void Waiting_tasks_do_not_hold_up_a_rolling_update_to_a_lower_reservation(
        int gib, uint replicas, UpdateConfig.Types.UpdateOrder order, string flags)
    {
        Deploy(Reserve(gib) + Scale(replicas) + (s => s.Update = new() { Parallelism = 1, Order = order }));
        AssertMends(Fixes()[0], $"service update web --memory-reservation {flags}");
    }

    [Fact]
    public void An_update_that_requires_too_much_continues_rolling_with_less()
    {
        Deploy(Reserve(1));
        Cluster.Update(Reserve(64));
        Cluster.Run(5);
        AssertMends(Fixes()[0], "service update web --memory-reservation 2GiB");
    }

    [Fact]
    public void Scaling_to_what_fits_comes_last()
    {
        Deploy(Reserve(3));
        AssertMends(Fixes()[^1], "service update web --replicas 2");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_constraint_that_no_node_meets_is_dropped(bool isGlobal)
    {
        Deploy(Constrain("node.role==worker", "node.labels.disk == $(ssd)") + (isGlobal ? s => s.Global = new() : Scale(3)));
        AssertMends(Assert.Single(Fixes()), "service update web --constraint-rm 'node.labels.disk == $(ssd)'");
        Assert.Equal(["node.role==worker"], Cluster.Service().Spec.Task.Placement.Constraints);
    }

    [Fact]
    public void The_limit_of_replicas_on_a_node_is_raised_no_further_than_needed()
    {
        Deploy(Scale(5) + (s => s.Task.Placement = new() { MaxReplicas = 1 }));
        AssertMends(Fixes()[0], "service update web --replicas-max-per-node 3");
    }

    [Theory]
    [InlineData(Availability.Drain, "db-2", "db-2")]
    [InlineData(Availability.Pause, "n1", "n2")]
    [InlineData(Availability.Pause, "--help", "n2")]
    public void A_resting_node_is_activated_by_a_name_that_means_only_it(Availability availability, string hostname, string name)
    {
        Cluster.Change("n2", n => (n.Spec.Availability, n.Description.Hostname) = (availability, hostname));
        Deploy(Reserve(2));
        AssertMends(Fixes()[0], $"node activate {name}");
    }

    [Fact]
    public void A_change_that_does_not_help_is_not_offered()
    {
        Cluster.Set("n2", Availability.Drain);
        Deploy(Reserve(64) + Constrain("node.labels.disk==ssd") + (s => s.Task.Placement.Platforms.Add(new Platform { Os = "plan9" })));
        Assert.Empty(Fixes());
    }

    [Fact]
    public void Two_causes_are_fixed_together_if_neither_fix_helps_alone()
    {
        Deploy(Reserve(64) + Constrain("node.labels.disk==ssd"));
        AssertMends(Assert.Single(Fixes()), "service update web --constraint-rm 'node.labels.disk==ssd' --memory-reservation 2GiB");
    }

    [Theory]
    [InlineData("fails")]
    [InlineData("does not fit")]
    public void An_update_that_cannot_continue_is_rolled_back(string trouble)
    {
        Reject("bad");
        Deploy(s => s.Update = new() { Parallelism = 1 });
        Cluster.Update(trouble == "fails" ? LittleManager.Image("bad") : Reserve(64));
        Cluster.Run(5);
        AssertMends(Fixes()[^1], "service update web --rollback");
    }

    [Fact]
    public void Tasks_that_were_abandoned_are_tried_again()
    {
        Reject("redis:1");
        Deploy(s => s.Task.Restart.Condition = RestartPolicy.Types.RestartCondition.None);
        Reject("another");
        AssertMends(Assert.Single(Fixes()), "service update web --force");
    }

    [Fact]
    public Task A_missing_service_is_named() =>
        ControlCluster.Refused(StatusCode.NotFound, "service x not found", () => Explainer.Fixes(new() { ServiceId = "x" }, null!));

    private List<Fix> Fixes() => [.. Explainer.Fixes(new() { ServiceId = LittleManager.Web }, null!).Result.Fixes];

    private void AssertMends(Fix fix, string command)
    {
        Assert.Equal($"swarmctl {command}", fix.Command);
        if (fix.UpdateNode is { } node)
        {
            Cluster.Change(node.NodeId, n => (n.Spec, n.Meta.Version) = (node.Spec, node.NodeVersion));
        }
        else
        {
            Assert.Empty(ServiceRules.Check(fix.UpdateService.Spec).All);
            Assert.Equal(Cluster.Service().Meta.Version, fix.UpdateService.ServiceVersion);
            Service updated = ServiceUpdate.Apply(
                Cluster.Service(), fix.UpdateService, fix.UpdateService.ServiceVersion, Cluster.Now.ToTimestamp());
            Cluster.Write(tx => tx.Update(updated));
        }
        Cluster.RunUntil(() => Explainer.ClusterStatus(new(), null!).Result.ServicesConverged == 1, "the service converges");
        Assert.NotEmpty(Cluster.Running());
        Assert.Empty(Fixes());
    }
}

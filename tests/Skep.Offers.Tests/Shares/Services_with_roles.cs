using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Shares;
using Skep.Offers.Tests.Support;
using Skep.Specs;
using Skep.TestObjects;
using Skep.V1;
using static Skep.Offers.Tests.Support.LittleCluster;

namespace Skep.Offers.Tests.Shares;

public sealed class Services_with_roles
{
    private readonly LittleCluster _c = new(nodes: 3);

    private SharesService Shares => new(_c.Store, () => _c.Fleet.Use(static fleet => fleet.Roles.Copy()));

    [Fact]
    public async Task Stop_at_the_limit_of_their_role_and_say_so()
    {
        await Shares.Set(new() { Name = "team-a", LimitNanoCpus = 8 * Cpu }, null!);
        _c.AddServiceTasks("web", 10, cpus: 1, role: "team-a");

        SwarmTask waiting = _c.Tasks.First(t => t.NodeId.Length == 0);
        Reason why = (await _c.Why.WhyTask(new() { TaskId = waiting.Id }, null!)).Task.Reasons.Single();

        Assert.Equal((8, "share team-a would exceed its limit of 8 CPUs"), (_c.Placed("web"), waiting.Status.Err));
        Assert.Equal((Reason.Types.Kind.NoShare, "team-a has reached its limit of 8 CPUs"), (why.Kind, why.Summary));
    }

    [Fact]
    public void Continue_when_the_limit_is_raised_or_they_move_to_another_role()
    {
        _c.SetRole("a", r => r.LimitNanoCpus = Cpu);
        _c.AddServiceTasks("web", 4, cpus: 1, role: "a");

        _c.SetRole("a", r => r.LimitNanoCpus = 2 * Cpu);
        Assert.Equal(2, _c.Placed("web"));
        _c.Change(tx =>
        {
            Service service = tx.Get<Service>("web")!.Clone();
            service.Spec.Annotations.Labels[RolePaths.Label] = "b";
            tx.Update(service);
        });

        Assert.Equal((0, 4 * Cpu), _c.Fleet.Use(f => (f.Roles.UsedBy("a").NanoCpus, f.Roles.UsedBy("b").NanoCpus)));
    }

    [Fact]
    public void Have_capacity_for_the_replacements_of_tasks_on_a_node_that_is_down()
    {
        _c.SetRole("a", r => r.LimitNanoCpus = 3 * Cpu);
        _c.AddServiceTasks("web", 4, cpus: 1, role: "a");

        _c.ChangeNode("n1", n => n.Status.State = NodeStatus.Types.State.Down);

        Assert.Equal(4, _c.Placed("web"));
    }

    [Fact]
    public void That_are_global_keep_to_the_limit_too()
    {
        _c.SetRole("a", r => r.LimitNanoCpus = 2 * Cpu);
        int node = 0;

        _c.AddServiceTasks("agent", 3, cpus: 1, role: "a", change: t => t.With(bound => bound.NodeId = $"n{++node}"));

        Assert.Equal(2, _c.Placed("agent"));
    }

    [Fact]
    public void Share_what_is_scarce_by_the_weights_whoever_came_first()
    {
        var c = new LittleCluster(nodes: 3) { SettlesByItself = false };
        c.SetRole("b", r => r.Weight = 2);
        c.AddServiceTasks("first", 100, cpus: 0.5, role: "a");
        c.AddServiceTasks("second", 100, cpus: 0.5, role: "b");
        c.AddServiceTasks("plain", 100, cpus: 0.5);

        c.Settle();

        Assert.Equal((6, 12, 6), (c.Placed("first"), c.Placed("second"), c.Placed("plain")));
    }

    [Fact]
    public async Task Are_told_beforehand_how_many_tasks_their_role_allows()
    {
        _c.SetRole("a", r => r.LimitMemoryBytes = 5 * A.GiB);
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "web", Labels = { [RolePaths.Label] = "a" } },
            Replicated = new() { Replicas = 4 },
            Task = A.Task("t").Reserving(memoryBytes: 2 * A.GiB).Spec,
        };

        WillFitResponse fit = await _c.Why.WillFit(new() { Spec = spec }, null!);

        Assert.Equal(2ul, fit.FittingTasks);
        Assert.Equal(
            "a uses 4.0 GiB of memory of its limit of 5.0 GiB of memory; another task requires 2.0 GiB of memory", fit.Reason.Summary);
    }

    [Fact]
    public async Task Are_listed_with_what_they_hold()
    {
        await Shares.Set(new() { Name = "eng", Weight = 2, LimitNanoCpus = Cpu }, null!);
        await Shares.Set(new() { Name = "eng", LimitNanoCpus = -1 }, null!);
        await Shares.Set(new() { Name = "ENG", Weight = 3 }, null!);
        await Shares.Remove(new() { Name = "ENG" }, null!);
        _c.AddServiceTasks("web", 3, cpus: 1, role: "eng/web");

        ListSharesResponse all = await Shares.List(new(), null!);

        Assert.Equal(
            [("eng", 2, null, 0.25), ("eng/web", 1, (long?)null, 0.25)],
            all.Roles.Select(r => (r.Setting.Name, r.Setting.Weight, r.Setting.LimitNanoCpus, r.Share)));
    }

    [Theory]
    [InlineData("a b", 1, 0, "is not a valid share name")]
    [InlineData("a//b", 1, 0, "is not a valid share name")]
    [InlineData("a/*", 1, 0, "is not a valid share name")]
    [InlineData("a", 0, 0, "the weight is 0")]
    [InlineData("a", double.NaN, 0, "the weight is NaN")]
    [InlineData("a", 1, -5, "expected 0 to 1000000 CPUs")]
    [InlineData("a/b", 1, 1, "only to a top-level share")]
    public async Task Cannot_have_settings_without_sense(string name, double weight, long kept, string message)
    {
        RpcException e = await Assert.ThrowsAsync<RpcException>(
            () => Shares.Set(new() { Name = name, Weight = weight, KeepNanoCpus = kept }, null!));

        Assert.Contains(message, e.Status.Detail, StringComparison.Ordinal);
    }
}

using Docker.Swarmkit.V1;
using Skep.Manager.Shares;
using Skep.Mesos;
using Skep.Offers.Tests.Support;
using static Skep.Offers.Tests.Support.TestFramework;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Offers.Tests.Shares;

public sealed class Reserved_resources
{
    private readonly LittleCluster _c = new();

    [Fact]
    public void Outlive_their_framework_and_the_leader_and_go_to_their_role_and_those_below_it()
    {
        TestFramework f = _c.Subscribe("db");
        f.Accept(f.Offer, Reserve(3));
        f.Call(new() { Type = Kind.Teardown });

        _c.ElectLeader();
        _c.AddServiceTasks("web", 4, cpus: 0.5);

        Assert.Equal((2, 0), (_c.Placed("web"), _c.Subscribe("other").Offered("cpus", "db")));
        Assert.Equal(3, _c.Subscribe("db/replicas").Offered("cpus", "db"));
    }

    [Fact]
    public void Can_be_used_in_the_call_that_makes_them_and_count_once_for_their_role()
    {
        TestFramework f = _c.Subscribe("db");

        f.Accept(f.Offer, Reserve(4), LaunchOf(Task(f.Offer, "t", change: t => t.Resources[0] = Scalar("cpus", 3, "db"))));

        Assert.Equal((1, 0), (f.Offered("cpus", "db"), f.Offered("cpus")));
        Assert.Equal(4 * LittleCluster.Cpu, _c.Fleet.Use(fleet => fleet.Roles.UsedBy("db").NanoCpus));
        _c.Report("t", TaskState.Complete);
        Assert.Equal(4, f.Offered("cpus", "db"));
    }

    [Fact]
    public void Go_to_a_waiting_service_once_they_are_given_back()
    {
        TestFramework f = _c.Subscribe("db");
        f.Accept(f.Offer, Reserve(4));
        _c.AddServiceTasks("web", 1, cpus: 4);
        _c.Advance(1);

        f.Accept(f.Offer, new Operation { Type = Operation.Types.Type.Unreserve, Unreserve = Reserve(4).Reserve });

        Assert.Equal(1, _c.Placed("web"));
        Assert.Empty(_c.Store.Read(StoredShares.Reservations.All));
    }

    [Theory]
    [InlineData("db", 5)]
    [InlineData("other", 1)]
    [InlineData("*", 1)]
    public void Are_not_made_beyond_the_offer_or_for_another_role(string role, double cpus)
    {
        TestFramework f = _c.Subscribe("db");

        f.Accept(f.Offer, Reserve(cpus, role));

        Assert.Empty(_c.Store.Read(StoredShares.Reservations.All));
    }

    [Fact]
    public void With_the_longest_principal_are_read_again_by_a_new_leader()
    {
        TestFramework f = _c.Subscribe("db");
        Operation reserve = Reserve(1);
        reserve.Reserve.Resources[0].Reservation.Principal = new('p', 2_048);
        f.Accept(f.Offer, reserve, LaunchOf(Task(f.Offer, "t", change: t => t.Resources[0] = reserve.Reserve.Resources[0])));

        _c.ElectLeader();
        f.Subscribe();

        Assert.Equal((RunState.TaskStaging, 0), (Assert.Single(f.Reconcile()).State, f.Offered("cpus", "db")));
    }

    [Fact]
    public async System.Threading.Tasks.Task Are_named_when_a_service_waits_for_them()
    {
        TestFramework f = _c.Subscribe("db");
        f.Accept(f.Offer, Reserve(3));
        _c.AddServiceTasks("web", 1, cpus: 2);

        V1.WhyTaskResponse why = await _c.Why.WhyTask(new() { TaskId = _c.Tasks.Single().Id }, null!);

        Assert.EndsWith("nodes hold reservations for frameworks in db", why.Task.Reasons.Single().Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void End_with_their_node()
    {
        TestFramework f = _c.Subscribe("db");
        f.Accept(f.Offer, Reserve(1));

        _c.Change(tx => tx.Remove<Node>("n1"));

        Assert.Empty(_c.Store.Read(StoredShares.Reservations.All));
    }

    private static Operation Reserve(double cpus, string role = "db") =>
        new() { Type = Operation.Types.Type.Reserve, Reserve = new() { Resources = { Scalar("cpus", cpus, role) } } };
}

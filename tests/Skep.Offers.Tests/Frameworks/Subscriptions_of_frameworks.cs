using Docker.Swarmkit.V1;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Core;
using Skep.Offers.Tests.Support;
using Skep.Specs;
using Skep.Specs.Labels;
using static Skep.Offers.Tests.Support.TestFramework;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Offers.Tests.Frameworks;

public sealed class Subscriptions_of_frameworks
{
    private readonly LittleCluster _c = new();

    [Fact]
    public void Begin_with_SUBSCRIBED_a_heartbeat_and_offers()
    {
        TestFramework f = _c.Subscribe();

        Assert.Equal([Event.Types.Type.Subscribed, Event.Types.Type.Heartbeat, Event.Types.Type.Offers], f.Events.Select(e => e.Type));
        Assert.Equal("master1-0000", f.Info.Id.Value);
    }

    [Fact]
    public void Never_get_an_id_that_another_framework_has_chosen()
    {
        _c.Subscribe(change: info => info.Id = MesosId.Of("master1-0000"));

        Assert.Equal("master1-0001", _c.Subscribe().Info.Id.Value);
    }

    [Fact]
    public void Get_more_offers_than_their_stream_holds_as_they_read()
    {
        var c = new LittleCluster(nodes: 1_000) { SettlesByItself = false };
        string label = new('x', EventStream.MaxBytes / 800);
        Enumerable.Range(1, 1_000).ToList().ForEach(i => c.ChangeNode($"n{i}", n => n.Spec.Annotations.Labels["long"] = label));
        TestFramework f = c.Subscribe();

        for (int i = 0; i < 10 && f.Offers.Count < 1_000; i++)
        {
            c.Settle();
        }

        Assert.Equal(1_000, f.Offers.Count);
    }

    [Fact]
    public void Replace_an_older_one_of_the_same_framework()
    {
        TestFramework f = _c.Subscribe();
        (EventStream older, Offer offer) = (f.Stream, f.Offer);

        f.Info.User = "someone-else";
        f.Subscribe();

        Assert.Equal(("Framework failed over", true), (((Event)older.Take()!).Error.Message, older.IsEnded));
        Assert.NotEqual(offer.Id, f.Offer.Id);
        Assert.Equal("nobody", Assert.Single(_c.Master.Books.Frameworks.Values).Info.User);
    }

    [Theory]
    [InlineData("""{"role":"a b"}""", "is not a valid share name")]
    [InlineData("""{"roles":["a"]}""", "`roles` needs the capability MULTI_ROLE")]
    [InlineData("""{"role":"a","capabilities":[{"type":"MULTI_ROLE"}]}""", "must set `roles`, not `role`")]
    [InlineData("""{"roles":["a","a"],"capabilities":[{"type":"MULTI_ROLE"}]}""", "lists a role twice")]
    [InlineData("""{"failover_timeout":-1}""", "failover_timeout is -1")]
    [InlineData("""{"failover_timeout":1e30}""", "failover_timeout is 1E+30")]
    [InlineData("""{"failover_timeout":"NaN"}""", "failover_timeout is NaN")]
    [InlineData("""{"id":{"value":"a/b"}}""", "is not a valid id")]
    public void End_with_an_error_if_the_framework_is_wrong(string json, string message)
    {
        FrameworkInfo info = MesosCodec.Json.Read<FrameworkInfo>(System.Text.Encoding.UTF8.GetBytes("""{"user":"","name":"n",""" + json[1..]));
        var f = new TestFramework(_c, info, Caller.Local);

        f.Subscribe();

        Assert.Contains(message, f.Error, StringComparison.Ordinal);
        Assert.True(f.Stream.IsEnded);
        Assert.Empty(_c.Master.Books.Frameworks);
    }

    [Fact]
    public void Keep_the_tasks_for_the_failover_timeout_after_the_stream_has_ended()
    {
        TestFramework f = _c.Subscribe();
        f.Launch("t");
        f.Stream.Abort();
        _c.Settle();

        _c.Advance(99);
        Assert.Equal(TaskState.Running, _c.TaskOf("t").DesiredState);
        _c.Advance(1);

        Assert.Equal(TaskState.Shutdown, _c.TaskOf("t").DesiredState);
        f.Subscribe();
        Assert.StartsWith("Framework has been removed: it did not subscribe again", f.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Keep_the_tasks_while_a_required_login_locks_them_out()
    {
        TestFramework f = _c.Subscribe(change: info => info.FailoverTimeout = 0);
        f.Launch("t");

        _c.RequiresLogin = true;
        f.Stream.Abort();
        _c.Advance(1_000);
        _c.ElectLeader();
        _c.Advance(1_000);
        Assert.Equal(TaskState.Running, _c.TaskOf("t").DesiredState);

        _c.RequiresLogin = false;
        _c.Advance(59);
        Assert.Equal(TaskState.Running, _c.TaskOf("t").DesiredState);
        _c.Advance(1);
        Assert.Equal(TaskState.Shutdown, _c.TaskOf("t").DesiredState);
    }

    [Fact]
    public void Find_their_tasks_at_a_new_leader_even_without_a_failover_timeout()
    {
        TestFramework f = _c.Subscribe(change: info => info.FailoverTimeout = 0);
        f.Accept(f.Offer, LaunchOf(Task(f.Offer, "runs"), Task(f.Offer, "ends")));
        _c.Report("runs", TaskState.Running);
        f.Hear();

        _c.ElectLeader();
        _c.Report("ends", TaskState.Complete);
        _c.Advance(59);
        f.Subscribe();

        Assert.Equal([("runs", RunState.TaskRunning), ("ends", RunState.TaskFinished)], f.Hear().Select(u => (u.TaskId.Value, u.State)));
        Assert.Equal(3, f.Offered("cpus"));
    }

    [Fact]
    public void Are_not_missed_by_a_leader_without_a_port_for_them()
    {
        _c.Subscribe().Launch("t");

        _c.ElectLeader(isServed: false);
        _c.Advance(100_000);

        Assert.Equal(TaskState.Running, _c.TaskOf("t").DesiredState);
    }

    [Fact]
    public void End_permanently_with_TEARDOWN_and_leave_only_the_newest_behind()
    {
        TestFramework f = _c.Subscribe();
        f.Launch("t");
        f.Call(new() { Type = Kind.Teardown });
        _c.Report("t", TaskState.Shutdown);
        _c.ElectLeader();
        f.Subscribe();
        Assert.StartsWith("Framework has been removed", f.Error, StringComparison.Ordinal);
        Assert.Single(_c.Tasks);

        for (int i = 0; i < Subscriptions.KeptRemoved; i++)
        {
            _c.Subscribe().Call(new() { Type = Kind.Teardown });
        }

        Assert.Empty(_c.Tasks);
        Assert.Equal(Subscriptions.KeptRemoved, _c.Store.Read(Subscriptions.Stored.All).Count);
    }

    [Fact]
    public void Change_their_roles_by_UPDATE_FRAMEWORK_but_not_their_user()
    {
        TestFramework f = _c.Subscribe("a");
        Call Update(Action<FrameworkInfo> change)
        {
            FrameworkInfo info = f.Info.Clone();
            change(info);
            return new() { Type = Kind.UpdateFramework, UpdateFramework = new() { FrameworkInfo = info } };
        }

        Assert.Equal(400, Assert.Throws<CallRefusedException>(() => f.Call(Update(i => i.User = "root"))).Status);
        Assert.Equal(200, f.Call(Update(i => i.Role = "b")));

        f.Launch("t");
        Assert.Equal("b", SkepLabels.Of(_c.TaskOf("t")).Share);
    }

    [Fact]
    public void That_read_nothing_get_no_more_offers_or_updates_and_are_disconnected_at_a_limit()
    {
        TestFramework f = _c.Subscribe();
        Offer offer = f.Offer;
        var unknown = new Call { Type = Kind.Reconcile, Reconcile = new() };
        unknown.Reconcile.Tasks.Add(Enumerable.Range(0, 100_000).Select(i => new TaskOnAgent { TaskId = MesosId.Of($"task{i}") }));

        f.Call(unknown);
        _c.Advance(200);
        Assert.Equal((false, false, 0), (f.Stream.HasCapacity, f.Stream.IsEnded, _c.Master.Books.Allocator.OfferCount));
        f.Call(unknown);
        f.Call(unknown);

        Assert.True(f.Stream.IsEnded);
        Assert.Equal(offer.AgentId, _c.Subscribe().Offer.AgentId);
    }

    [Fact]
    public void Of_1000_frameworks_each_get_their_turn()
    {
        var c = new LittleCluster(nodes: 10) { SettlesByItself = false };
        List<TestFramework> all = [.. Enumerable.Range(0, 1_000).Select(i => c.Subscribe($"team{i % 10}"))];

        for (int round = 0; round < 1_000 && all.Exists(f => f.Events.Count < 3); round++)
        {
            c.Master.Offering.Allocate();
            all.ForEach(f => f.Offers.ToList().ForEach(offer => f.Decline(offer)));
        }

        Assert.All(all, f => Assert.Contains(f.Events, e => e.Offers is not null));
    }
}

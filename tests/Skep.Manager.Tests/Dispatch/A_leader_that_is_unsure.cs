using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Dispatch;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Tests.Support;
using Skep.V1;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Dispatch;

public sealed class A_leader_that_is_unsure
{
    [Fact]
    public async Task Does_not_count_its_own_pause_and_gives_nodes_a_full_grace_period_after_it()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.RegisterAsync("n1");
        f.Pass(10);

        f.Time.Advance(TimeSpan.FromSeconds(30));
        f.Pass(13);

        Assert.Equal(LivenessState.Registered, f.Dispatcher.Sessions.StandingOf("n1"));
        Assert.Equal(TimeSpan.FromSeconds(30), f.Dispatcher.PausedTime);
        Assert.Equal(30, f.Dispatcher.DescribeSilence()!.Pause.Length.Seconds);
        f.Pass(4);
        await IsAsync(f, "n1", State.Down);
        f.Pass(600);
        Assert.Null(f.Dispatcher.DescribeSilence());
    }

    [Fact]
    public async Task Marks_no_node_down_while_every_tick_is_late()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.RegisterAsync("n1");

        for (int second = 0; second < 60; second++)
        {
            f.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(LivenessState.Registered, f.Dispatcher.Sessions.StandingOf("n1"));
    }

    [Fact]
    public async Task Marks_no_node_down_while_calls_wait_for_a_thread()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.RegisterAsync("n1");
        var backlog = new TaskCompletionSource();
        f.CallQueue = backlog.Task;

        f.Pass(60);
        Assert.Equal(LivenessState.Registered, f.Dispatcher.Sessions.StandingOf("n1"));

        backlog.SetResult();
        f.Pass(17);
        await IsAsync(f, "n1", State.Down);
    }

    [Fact]
    public async Task Takes_any_call_as_a_sign_of_life_but_revives_no_node_without_a_registration()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.RegisterAsync("n1");
        for (int i = 0; i < 6; i++)
        {
            f.Pass(10);
            f.Dispatcher.Hear("n1");
        }
        Assert.Equal(LivenessState.Registered, f.Dispatcher.Sessions.StandingOf("n1"));

        f.Pass(17);
        f.Dispatcher.Hear("n1");
        await IsAsync(f, "n1", State.Down);
    }

    [Fact]
    public async Task Keeps_the_sessions_of_nodes_that_fell_silent_together_and_says_so()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1", "n2");
        string session = await f.RegisterAsync("n1");
        await f.RegisterAsync("n2");

        f.Pass(60);

        await IsAsync(f, "n1", State.Unknown);
        await IsAsync(f, "n2", State.Unknown);
        Assert.Equal(NodeMessages.Held, f.Node("n1").Status.Message);
        SilenceStatus status = f.Dispatcher.DescribeSilence()!;
        Assert.Equal((2u, 2u, 2), (status.SilentNodes, status.TotalNodes, f.Dispatcher.HeldNodes));
        Assert.Equal(["n1", "n2"], status.Names);
        Assert.InRange(status.DownIn.Seconds, 600 - 47, 600 - 43);

        await f.HeartbeatAsync("n1", session);
        f.Pass(0.5);
        await IsAsync(f, "n1", State.Ready);
        Assert.Equal("", f.Node("n1").Status.Message);
    }

    [Fact]
    public async Task Marks_them_down_one_after_the_other_when_an_operator_says_so()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1", "n2", "n3");
        f.Pass(20);

        Assert.Equal(3, f.Dispatcher.ReleaseHeld());
        f.Pass(1);
        Assert.Equal(2, f.Dispatcher.HeldNodes);
        f.Pass(2);

        await f.Store.Until(static v => v.List<Node>().All(static n => n.Status.State == State.Down), "all nodes are down");
        Assert.Equal(0, f.Dispatcher.ReleaseHeld());
    }

    [Fact]
    public async Task Marks_them_down_after_the_timeout_in_the_cluster_s_spec()
    {
        await using var f = new DispatchFixture();
        await f.AddNodesAsync("n1", "n2");
        await f.Store.UpdateAsync(static tx => tx.Create(new Cluster
        {
            Id = "c",
            Spec = new() { Annotations = new() { Name = "default", Labels = { [SilenceTimeout.Label] = "1m" } } },
        }));
        await f.StartAsync();

        f.Pass(15 + 59);
        Assert.Equal(2, f.Dispatcher.HeldNodes);
        f.Pass(3);

        await IsAsync(f, "n1", State.Down);
        await IsAsync(f, "n2", State.Down);
    }

    [Fact]
    public async Task Refuses_registrations_beyond_its_limit_until_others_are_done()
    {
        await using var f = new DispatchFixture(new DispatcherOptions { MaxConcurrentRegistrations = 1 });
        await f.AddNodesAsync("n1", "n2");
        await f.StartAsync();
        using var writable = new ManualResetEventSlim();
        var writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task slowWrite = Task.Run(() => f.Store.UpdateAsync(_ =>
        {
            writing.SetResult();
            writable.Wait();
        }));
        await writing.Task;

        Task<string> first = f.RegisterAsync("n1");
        Exception? refusal = await Record.ExceptionAsync(() => f.RegisterAsync("n2"));
        writable.Set();
        await Task.WhenAll(slowWrite, first);

        Assert.Equal(Refusals.Busy, Assert.IsType<RpcException>(refusal).Status);
        Assert.Equal(1, f.Dispatcher.RefusedRegistrations);
        Assert.NotEmpty(await f.RegisterAsync("n2"));
    }

    private static Task IsAsync(DispatchFixture f, string nodeId, State state) =>
        f.Store.Until(v => v.Get<Node>(nodeId)!.Status.State == state, $"{nodeId} is {state}");
}

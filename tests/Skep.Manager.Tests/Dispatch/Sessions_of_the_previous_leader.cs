using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Tests.Support;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Dispatch;

public sealed class Sessions_of_the_previous_leader
{
    [Fact]
    public async Task Continue_without_a_write_while_nodes_without_one_become_unknown()
    {
        await using var f = new DispatchFixture();
        await f.AddNodesAsync("resumes", "late");
        Node before = f.Node("resumes");
        using NodeFeed ownAgent = f.Dispatcher.Feeds.Router.Open("resumes");
        await f.StartAsync();

        Assert.Equal("old", (await Resume(f, "resumes").FirstAsync("the session resumes")).SessionId);
        f.Pass(2);
        await IsAsync(f, "late", State.Unknown);
        await f.HeartbeatAsync("late", "older");
        await IsAsync(f, "late", State.Ready);

        Assert.Same(before, f.Node("resumes"));
        await Assert.ThrowsAsync<RpcException>(() => f.HeartbeatAsync("resumes", "another"));
    }

    [Fact]
    public async Task End_when_the_first_heartbeat_is_late_and_do_not_keep_a_frozen_node_alive()
    {
        await using var f = new DispatchFixture();
        await f.AddNodesAsync("frozen");
        using NodeFeed ownAgent = f.Dispatcher.Feeds.Router.Open("frozen");
        await f.StartAsync();
        f.Pass(6);
        OpenStream<SessionMessage> stream = Resume(f, "frozen");
        await stream.FirstAsync("the session resumes");

        f.Pass(2);
        Assert.Equal(StatusCode.NotFound, (await stream.EndAsync("the session ends")).StatusCode);
        Assert.Equal(LivenessState.Expected, f.Dispatcher.Sessions.StandingOf("frozen"));

        f.Pass(8);
        await IsAsync(f, "frozen", State.Down);
    }

    [Theory]
    [InlineData(State.Down, NodeMessages.Down)]
    [InlineData(State.Unknown, NodeMessages.Held)]
    public async Task Are_rejected_for_a_node_that_was_silent(State state, string message)
    {
        await using var f = new DispatchFixture();
        await f.AddNodesAsync("silent");
        await f.Store.UpdateAsync(tx => StatusChanges.Mark(tx, "silent", state, message));
        using NodeFeed ownAgent = f.Dispatcher.Feeds.Router.Open("silent");
        await f.StartAsync();

        Assert.Throws<RpcException>(() => Resume(f, "silent"));
        Assert.Equal(state, f.Node("silent").Status.State);
    }

    private static OpenStream<SessionMessage> Resume(DispatchFixture f, string nodeId)
    {
        var stream = new OpenStream<SessionMessage>(Call.From(nodeId));
        stream.Ended = f.Service.ResumeSessionAsync(new() { SessionId = "old" }, stream.Messages, stream.Call);
        return stream;
    }

    private static Task IsAsync(DispatchFixture f, string nodeId, State state) =>
        f.Store.Until(view => view.Get<Node>(nodeId)!.Status.State == state, $"{nodeId} is {state}");
}

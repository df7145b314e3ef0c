using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Routing.Routers;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Support;
using Skep.V1;
using static Skep.Manager.Tests.Routing.Routers.RouterCluster;

namespace Skep.Manager.Tests.Routing.Routers;

public sealed class The_stream_of_a_router : IAsyncLifetime
{
    private static readonly AcmeChallenge Challenge = new() { Host = "a.example", Token = "token", Response = "response" };

    private readonly RouterCluster _cluster = new();

    private RouterHub Hub => _cluster.Hub;

    public async ValueTask InitializeAsync() => await _cluster.LeadAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Has_all_certificates_and_then_only_changes()
    {
        _cluster.PutCertificates("old", "a", "b", "c");
        RouterStream stream = await _cluster.OpenAsync("w1");
        RouterUpdate first = Assert.Single(await _cluster.ApplyAsync(stream));
        Assert.Equal((true, 3), (first.Complete, first.Certificates.Count));

        _cluster.PutCertificates("new", "b");
        RouterUpdate renewal = Assert.Single(await _cluster.ApplyAsync(stream));
        _cluster.RemoveCertificate("c");

        Assert.Equal(new() { Sequence = 2, Certificates = { new SiteCertificate { Host = "b", Key = "new" } } }, renewal);
        Assert.Equal(new() { Sequence = 3, RemovedHosts = { "c" } }, Assert.Single(await _cluster.ApplyAsync(stream)));
    }

    [Fact]
    public async Task Splits_thousands_of_certificates_into_bounded_parts()
    {
        _cluster.PutCertificates(new string('k', 4000), Enumerable.Range(0, 3000).Select(static i => $"host{i}"));
        _cluster.PutChallenge(Challenge);

        List<RouterUpdate> parts = await _cluster.ReceiveAsync(await _cluster.OpenAsync("m1"));

        Assert.Equal(3000, parts.SelectMany(static part => part.Certificates).DistinctBy(static c => c.Host).Count());
        Assert.All(parts, (part, i) =>
        {
            bool isLast = i == parts.Count - 1;
            Assert.Equal(((ulong)i + 1, i == 0, !isLast, isLast), (part.Sequence, part.Complete, part.More, part.Challenges.Count == 1));
            Assert.InRange(part.CalculateSize(), 1, RouterUpdateParts.MaxPartBytes + 100);
        });
    }

    [Fact]
    public async Task Queues_nothing_while_an_update_is_not_acknowledged()
    {
        RouterStream frozen = await _cluster.OpenAsync("w1"), other = await _cluster.ConnectAsync("m1");
        await _cluster.ReceiveAsync(frozen);

        for (int i = 0; i < 50; i++)
        {
            _cluster.PutCertificates($"key{i}", "a");
            await _cluster.ApplyAsync(other);
        }

        Assert.Empty(Hub.Take(frozen));
        Assert.False(Hub.Receive(frozen, new() { AppliedSequence = 2 }));
        Assert.True(Hub.Receive(frozen, new() { AppliedSequence = 1 }));
        Assert.Equal("key49", Assert.Single(Assert.Single(Hub.Take(frozen)).Certificates).Key);
    }

    [Fact]
    public async Task Is_denied_to_a_worker_with_the_command_that_allows_it()
    {
        RpcException error = await ErrorOfAsync(_cluster.OpenAsync("w2"));

        Assert.True(RouterPermission.IsDenial(error));
        Assert.EndsWith("swarmctl node update host-w2 --allow-router", error.Status.Detail, StringComparison.Ordinal);
        Assert.False(RouterPermission.IsDenial(new(new(StatusCode.PermissionDenied, "no access rule for this method"))));
    }

    [Theory]
    [InlineData("w1", "revoked")]
    [InlineData("m1", "demoted")]
    [InlineData("w1", "removed")]
    public async Task Ends_when_its_node_may_not_route_any_more(string node, string how)
    {
        RouterStream stream = await _cluster.ConnectAsync(node);

        Action change = how switch
        {
            "revoked" => () => _cluster.Allow(),
            "demoted" => () => _cluster.Store.Change<Node>(node, static n => n.Role = NodeRole.Worker),
            _ => () => _cluster.Store.Commit(tx => tx.Remove<Node>(node)),
        };
        change();
        _cluster.PutCertificates("later", "a");

        Assert.True(RouterPermission.IsDenial(await stream.Ended.Within("the end")));
        Assert.Empty(Hub.Take(stream));
        Assert.Empty(Hub.Connected);
    }

    [Fact]
    public async Task Starts_only_when_the_leader_has_caught_up()
    {
        var caughtUp = new TaskCompletionSource<bool>();
        _cluster.CatchUp = () => caughtUp.Task;
        Task<RouterStream> opening = _cluster.OpenAsync("w2");

        _cluster.Allow("w2");
        _cluster.PutCertificates("key", "a");
        caughtUp.SetResult(true);

        Assert.Single(Assert.Single(Hub.Take(await opening)).Certificates);
    }

    [Fact]
    public async Task Is_neither_started_nor_denied_by_a_leader_without_a_quorum()
    {
        _cluster.CatchUp = static () => Task.FromResult(false);

        Assert.Equal(StatusCode.Unavailable, (await ErrorOfAsync(_cluster.OpenAsync("w1"))).StatusCode);
        Assert.Equal(StatusCode.Unavailable, (await ErrorOfAsync(_cluster.OpenAsync("w2"))).StatusCode);
    }

    [Fact]
    public async Task Ends_with_a_second_call_a_long_silence_or_the_leadership()
    {
        RouterStream first = await _cluster.ConnectAsync("w1"), second = await _cluster.ConnectAsync("w1");
        Assert.Equal(StatusCode.Aborted, (await first.Ended.Within("the second call")).StatusCode);
        Hub.Close(first);
        Assert.Single(Hub.Connected);

        _cluster.Time.Advance(RouterStreams.SilenceTimeout);
        Assert.Equal(StatusCode.Unavailable, (await second.Ended.Within("the silence")).StatusCode);

        RouterStream third = await _cluster.ConnectAsync("w1");
        await Hub.StopAsync();
        Assert.Equal(StatusCode.Unavailable, (await third.Ended).StatusCode);
    }

    [Fact]
    public async Task A_challenge_waits_for_a_router_that_has_not_connected_yet()
    {
        RouterStream manager = await _cluster.ConnectAsync("m1");
        _cluster.PutChallenge(Challenge);
        Task<IReadOnlyList<string>?> applied = UntilAppliedAsync();
        await _cluster.ApplyAsync(manager);
        RouterStream worker = await _cluster.OpenAsync("w1");
        await _cluster.ReceiveAsync(worker);
        Assert.False(applied.IsCompleted);

        Hub.Receive(worker, new() { AppliedSequence = 1 });

        Assert.Empty((await applied.Within("the challenge"))!);
    }

    [Fact]
    public async Task A_challenge_names_the_routers_that_lack_it_unless_their_nodes_are_down()
    {
        Task<IReadOnlyList<string>?> applied = UntilAppliedAsync();
        _cluster.Store.Change<Node>("m1", static node => node.Status.State = NodeStatus.Types.State.Down);
        _cluster.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(["w1"], await applied.Within("the timeout"));

        applied = UntilAppliedAsync();
        _cluster.Allow();
        Assert.Null(await applied.Within("the last router's removal"));
    }

    private Task<IReadOnlyList<string>?> UntilAppliedAsync() =>
        Hub.UntilAppliedAsync(Challenge.Clone(), TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
}

using Microsoft.Extensions.Time.Testing;
using Skep.Node.Forwarding;
using Skep.Store.Members;

namespace Skep.Node.Tests.Forwarding;

public sealed class Waiting_for_a_leader
{
    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<ulong> _connected = [1];
    private readonly LeaderWatch _watch;
    private MembersView _view = Led(by: 0);

    public Waiting_for_a_leader() => _watch = new(() => _view, _connected.Contains, static id => $"node-{id}", _time);

    [Fact]
    public void Nobody_waits_for_long_where_too_few_are_left_to_elect_one()
    {
        Observe(leader: 2);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(_watch.IsHopeless);

        Observe(leader: 0);
        Assert.False(_watch.IsHopeless);
        _time.Advance(TimeSpan.FromSeconds(1.6));
        Assert.True(_watch.IsHopeless);
        Assert.Equal(
            "there is no leader, so nothing can be changed. 1 of 3 managers are up and 2 are needed; unreachable: node-2 "
            + "(10.0.0.2:4242), node-3 (10.0.0.3:4242). "
            + "Start them again; if addresses have changed, start each manager with --join-addr ADDRESS-OF-ANOTHER-MANAGER. Only if "
            + "they are permanently lost, start a remaining one with --force-new-cluster",
            _watch.WhyNoLeader());
    }

    [Fact]
    public void Forwarded_calls_end_when_another_leads_and_not_when_the_leader_is_only_missed()
    {
        Observe(leader: 2);
        CancellationToken replaced = _watch.UntilReplaced(2);
        Observe(leader: 0);
        Observe(leader: 2);
        Assert.False(replaced.IsCancellationRequested);

        Observe(leader: 3);
        Assert.True(replaced.IsCancellationRequested);
        Assert.Equal((true, false), (_watch.UntilReplaced(2).IsCancellationRequested, _watch.UntilReplaced(3).IsCancellationRequested));
    }

    [Fact]
    public void An_election_is_waited_for_where_a_majority_is_up()
    {
        Observe(leader: 2);
        Observe(leader: 0);
        _connected.Add(3);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.False(_watch.IsHopeless);
    }

    [Fact]
    public void A_manager_that_starts_gives_the_others_time_to_start_too()
    {
        Observe(leader: 0);
        _time.Advance(TimeSpan.FromSeconds(2.9));
        Assert.False(_watch.IsHopeless);
        _time.Advance(TimeSpan.FromSeconds(0.2));
        Assert.True(_watch.IsHopeless);
    }

    [Fact]
    public void Hope_returns_with_a_leader_at_once()
    {
        Observe(leader: 0);
        _time.Advance(TimeSpan.FromMinutes(1));
        _view = Led(by: 3);
        Assert.False(_watch.IsHopeless);
    }

    [Fact]
    public void A_manager_that_does_not_vote_yet_counts_nobody()
    {
        Observe(leader: 0);
        _view = _view with { SelfId = 4 };
        Assert.Equal(
            "there is no leader, so nothing can be changed. This manager is not a voter yet and does not know the other managers: "
            + "they elect a leader if a majority is up",
            _watch.WhyNoLeader());
    }

    private void Observe(ulong leader) => _watch.Observe(_view = Led(leader));

    private static MembersView Led(ulong by) =>
        new(1, IsLeading: by == 1, Term: 1, by, [.. Enumerable.Range(1, 3).Select(
            static i => new ClusterMember((ulong)i, $"10.0.0.{i}:4242", MemberKind.Voter))], 0, 0, 0);
}

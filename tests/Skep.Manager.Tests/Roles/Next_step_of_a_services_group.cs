using Docker.Swarmkit.V1;
using Skep.Manager.Roles;
using Skep.Store.Members;

namespace Skep.Manager.Tests.Roles;

/// <summary>How the managers become the members of a service's group, one step at a time.</summary>
public sealed class Next_step_of_a_services_group
{
    private readonly List<Node> _nodes = [];
    private readonly List<ClusterMember> _managers = [];
    private readonly List<ClusterMember> _members = [];
    private readonly Dictionary<ulong, MemberProgress> _standings = [];

    private ulong Self => _managers[0].Id;

    [Fact]
    public void Nothing_is_done_where_its_members_are_the_managers()
    {
        Three();
        Assert.Null(Next());
    }

    [Fact]
    public void Who_does_not_lead_it_does_nothing()
    {
        Three();
        _nodes.RemoveAt(2);
        Assert.Null(Next(leads: false));
    }

    [Fact]
    public void A_manager_that_votes_joins_it_as_a_learner()
    {
        Three();
        _members.RemoveAt(2);
        Assert.Equal([.. _managers.Take(2), _managers[2] with { Kind = MemberKind.Learner }], Change().Members);
    }

    [Fact]
    public void A_manager_that_does_not_vote_yet_stays_outside()
    {
        Three();
        _members.RemoveAt(2);
        _managers[2] = _managers[2] with { Kind = MemberKind.Learner };
        Assert.Null(Next());
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(false, 0, false)]
    [InlineData(true, 1000, false)]
    public void A_learner_votes_once_it_has_caught_up_and_responds(bool caughtUp, int silenceMs, bool votes)
    {
        Three();
        _members[2] = _members[2] with { Kind = MemberKind.Learner };
        _standings[_members[2].Id] = new(_members[2].Id, 0, TimeSpan.FromMilliseconds(silenceMs), caughtUp);
        Assert.Equal(votes, Next() is ServiceGroupStep.ChangeMembers change && change.Members.SequenceEqual(_managers));
    }

    [Fact]
    public void Who_is_to_be_a_worker_leaves_it_while_it_is_a_manager_still()
    {
        Three();
        _nodes[2].Spec.DesiredRole = NodeRole.Worker;
        Assert.Equal(_managers.Take(2), Change().Members);
    }

    [Fact]
    public void Of_two_one_leaves_and_the_other_has_it_alone()
    {
        Add("one");
        Add("two");
        _nodes[1].Spec.DesiredRole = NodeRole.Worker;
        Assert.Equal(_managers.Take(1), Change().Members);
    }

    [Fact]
    public void A_member_that_is_no_manager_any_more_is_removed()
    {
        Three();
        _managers.RemoveAt(1);
        Assert.DoesNotContain(Change().Members, m => m.Address == "10.0.0.2:4242");
    }

    [Fact]
    public void Nobody_leaves_when_the_rest_could_not_agree_and_who_is_gone_leaves_first()
    {
        Three();
        _nodes[1].Spec.DesiredRole = NodeRole.Worker;
        Silence(2);
        Assert.Null(Next());

        _nodes[2].Spec.DesiredRole = NodeRole.Worker;
        Assert.Equal(_managers.Take(2), Change().Members);
    }

    [Fact]
    public void A_manager_that_moved_is_reached_at_its_new_address_there_too()
    {
        Three();
        _managers[1] = _managers[1] with { Address = "10.0.0.22:4242" };
        Assert.Equal(_managers, Change().Members);
    }

    [Fact]
    public void While_a_voter_is_leaving_nothing_else_is_begun()
    {
        Three();
        _members[2] = _members[2] with { Kind = MemberKind.Leaving };
        _nodes.RemoveAt(1);
        Assert.Null(Next());
    }

    [Fact]
    public void Its_leadership_goes_to_the_managers_leader()
    {
        Three();
        Assert.Equal(_managers[1].Id, Assert.IsType<ServiceGroupStep.Transfer>(Next(leaderOfManagers: 1)).To);
        Silence(1);
        Assert.Null(Next(leaderOfManagers: 1));
    }

    [Fact]
    public void Who_leads_the_managers_and_is_not_in_it_is_brought_in_first()
    {
        Three();
        _members.RemoveAt(1);
        Assert.Equal(MemberKind.Learner, Change(leaderOfManagers: 1).Members[^1].Kind);

        _members.Add(_managers[1] with { Kind = MemberKind.Learner });
        Assert.All(Change(leaderOfManagers: 1).Members, static m => Assert.Equal(MemberKind.Voter, m.Kind));
    }

    [Fact]
    public void A_manager_that_is_to_observe_stops_voting_and_stays_a_learner()
    {
        Three();
        Observe(2);
        Assert.Equal([.. _managers.Take(2), _managers[2] with { Kind = MemberKind.Learner }], Change().Members);

        _members[2] = _members[2] with { Kind = MemberKind.Learner };
        Assert.Null(Next());
    }

    [Fact]
    public void Only_coordination_has_observers()
    {
        Three();
        Observe(2);
        Assert.Null(Next(group: "streams"));
    }

    [Fact]
    public void An_observer_that_is_none_any_more_votes_again()
    {
        Three();
        _members[2] = _members[2] with { Kind = MemberKind.Learner };
        Assert.Equal(_managers, Change().Members);
    }

    [Fact]
    public void Nobody_stops_voting_where_the_rest_could_not_agree()
    {
        Three();
        Observe(2);
        Silence(1);
        Assert.Null(Next());
    }

    [Fact]
    public void Where_all_are_labelled_all_vote()
    {
        Three();
        Observe(0);
        Observe(1);
        Observe(2);
        Assert.Null(Next());

        _members[1] = _members[1] with { Kind = MemberKind.Learner };
        Assert.Equal(_managers.ToHashSet(), Change().Members.ToHashSet());
    }

    [Fact]
    public void When_the_only_one_that_votes_is_demoted_the_observer_gets_the_vote_and_the_lead()
    {
        Add("one");
        Add("two");
        Observe(1);
        _members[1] = _members[1] with { Kind = MemberKind.Learner };
        Assert.Null(Next());

        _nodes[0].Spec.DesiredRole = NodeRole.Worker;
        Assert.Equal(_managers, Change(leaderOfManagers: 1).Members);
        _members[1] = _managers[1];
        Assert.Equal(_managers[1].Id, Assert.IsType<ServiceGroupStep.Transfer>(Next(leaderOfManagers: 1)).To);
    }

    [Fact]
    public void An_observer_that_leads_the_managers_and_is_not_in_it_is_brought_in()
    {
        Three();
        Observe(1);
        _members.RemoveAt(1);
        Assert.Equal(_managers[1] with { Kind = MemberKind.Learner }, Change(leaderOfManagers: 1).Members[^1]);
    }

    [Fact]
    public void An_observer_that_leads_the_managers_gets_neither_a_vote_nor_the_lead()
    {
        Three();
        Observe(1);
        Assert.Null(Next(leaderOfManagers: 1));
        _members[1] = _members[1] with { Kind = MemberKind.Learner };
        Assert.Null(Next(leaderOfManagers: 1));
    }

    [Fact]
    public void Who_does_not_lead_the_managers_removes_nobody()
    {
        Three();
        _nodes.RemoveAt(2);
        _managers.RemoveAt(2);
        Assert.IsType<ServiceGroupStep.Transfer>(Next(leaderOfManagers: 1));
        Assert.Null(Next(leaderOfManagers: null));
    }

    private ServiceGroupStep.ChangeMembers Change(int? leaderOfManagers = 0) =>
        Assert.IsType<ServiceGroupStep.ChangeMembers>(Next(leaderOfManagers: leaderOfManagers));

    private ServiceGroupStep? Next(bool leads = true, int? leaderOfManagers = 0, string group = "coordination") => ServiceGroupStep.Next(
        group,
        new MembersView(Self, leaderOfManagers == 0, 1, leaderOfManagers is { } at ? _managers[at].Id : 0, [.. _managers], 10, 10, 10),
        new MembersView(Self, leads, 1, leads ? Self : 0, [.. _members], 10, 10, 10),
        _standings,
        _nodes);

    private void Silence(int member) =>
        _standings[_members[member].Id] = _standings[_members[member].Id] with { Silence = TimeSpan.FromSeconds(5) };

    private void Observe(int manager) => _nodes[manager].Spec.Annotations = new() { Labels = { ["skep.coordination"] = "observer" } };

    private void Three()
    {
        Add("one");
        Add("two");
        Add("three");
    }

    private void Add(string nodeId)
    {
        ulong id = MemberIds.OfBootstrapper(nodeId);
        var member = new ClusterMember(id, $"10.0.0.{_managers.Count + 1}:4242", MemberKind.Voter);
        _managers.Add(member);
        _members.Add(member);
        _standings[id] = new(id, 0, TimeSpan.Zero, true);
        _nodes.Add(new Node { Id = nodeId, Role = NodeRole.Manager, Spec = new() { DesiredRole = NodeRole.Manager } });
    }
}

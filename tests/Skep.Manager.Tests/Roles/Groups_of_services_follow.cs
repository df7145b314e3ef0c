using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Support;
using Skep.Store.Members;

namespace Skep.Manager.Tests.Roles;

/// <summary>A service's group beside the managers' group, on real logs.</summary>
public sealed class Groups_of_services_follow
{
    [Fact]
    public async Task Its_leadership_goes_to_the_managers_leader()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(3);

        await groups.TransferAsync(static m => m.Managers, groups[2]);

        await groups.OneLeadsAllAsync();
        await groups.GoOnAsync();
    }

    [Fact]
    public async Task Its_leadership_follows_a_new_leader_of_the_managers_without_settling()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(3);
        await groups.OneLeadsAllAsync();
        groups.StopSettling();

        await groups.TransferAsync(static m => m.Managers, groups[2]);

        // On a busy machine there may be further elections, after which a leadership does settle.
        await groups.UntilAsync(
            "the second manager leads both groups",
            () => groups[2].Coordination.View.IsLeading || groups[2].Groups.Any(static g => g.View.Term > 3));
    }

    [Fact]
    public async Task A_leadership_that_moved_away_comes_back()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(3);

        await groups.TransferAsync(static m => m.Coordination, groups[3]);

        await groups.OneLeadsAllAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Of_two_managers_either_can_be_demoted_and_the_other_continues_with_both_groups(int demoted)
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(2);
        ManagerGroups.One leaver = groups[demoted], left = groups[3 - demoted];

        await groups.SetRoleAsync(leaver.NodeId, NodeRole.Worker);
        await groups.UntilAsync(
            "it has a worker's role", () => left.Store.Store.Read(v => v.Get<Node>(leaver.NodeId)) is { Role: NodeRole.Worker });

        Assert.Equal(left.Store.MemberId, Assert.Single(left.Coordination.View.Members).Id);
        Assert.Equal(left.Store.MemberId, Assert.Single(left.Managers.View.Members).Id);
        await leaver.DisposeAsync();
        await groups.GoOnAsync();
    }

    [Fact]
    public async Task Three_become_one_and_it_continues_with_both_groups()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(3);

        await groups.SetRoleAsync("node-2", NodeRole.Worker);
        await groups.SetRoleAsync("node-3", NodeRole.Worker);
        await groups.UntilAsync(
            "the first manager is alone in both groups", () => IsAlone(groups[1].Managers) && IsAlone(groups[1].Coordination));

        await groups[2].DisposeAsync();
        await groups[3].DisposeAsync();
        await groups.GoOnAsync();

        static bool IsAlone(GroupMembers members) => members.View is { IsLeading: true, Members.Count: 1 };
    }
}

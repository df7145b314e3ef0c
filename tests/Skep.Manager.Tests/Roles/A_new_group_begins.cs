using Skep.Manager.Tests.Support;
using Skep.Store.Groups;

namespace Skep.Manager.Tests.Roles;

/// <summary>
/// A group that the first release does not know, here the made-up number 3, in a cluster whose managers are upgraded one after another.
/// </summary>
public sealed class A_new_group_begins
{
    private const ulong New = 3;

    [Fact]
    public async Task Once_every_manager_knows_it_and_leaves_nothing_in_the_logs_until_then()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(3);
        Task<ServiceGroup> first = groups[1].OpenAsync(New), second = groups[2].OpenAsync(New);

        // The third manager runs an earlier build. A repeated query shows that the first one found no start.
        await groups.UntilAskedTwiceAsync(groups[3]);

        Assert.False(first.IsCompleted || second.IsCompleted);
        Assert.All([groups[1], groups[2], groups[3]], static m => Assert.False(m.Log.Holds(New)));

        ServiceGroup[] opened = await Task.WhenAll(first, second, groups[3].OpenAsync(New));
        await groups.UntilAsync(
            "all three have one leader in it", () => opened.All(static g => g.Members.View is { LeaderId: not 0, Members.Count: 3 }));
        await groups.OneLeadsAllAsync();
    }

    [Fact]
    public async Task And_takes_in_managers_that_join_later()
    {
        await using ManagerGroups groups = await ManagerGroups.OfAsync(2);
        await Task.WhenAll(groups[1].OpenAsync(New), groups[2].OpenAsync(New));

        await groups.JoinAsync("node-3");
        ServiceGroup joined = await groups[3].OpenAsync(New);

        await groups.UntilAsync("the third votes in it", () => joined.Members.View.Voters.Count() == 3);
        await groups.OneLeadsAllAsync();
    }
}

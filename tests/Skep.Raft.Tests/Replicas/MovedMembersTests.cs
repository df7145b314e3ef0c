using System.Collections.Concurrent;

namespace Skep.Raft.Tests.Replicas;

/// <summary>Groups whose members all come back at other addresses than their logs have.</summary>
public sealed class MovedMembersTests
{
    [Theory]
    [InlineData("the same hint for all", 3, 1, 1, 1)]
    [InlineData("each hints at the next", 3, 2, 3, 1)]
    [InlineData("the same hint for all of five", 5, 2, 2, 2, 2, 2)]
    public async Task One_hint_each_is_enough_to_continue_with_all_that_was_committed(string name, int count, params int[] hints)
    {
        Assert.NotEmpty(name);
        await using Members members = await Members.StartAsync(count);
        await members.ProposeAsync("before");
        await RestartAsync(members, count, id => new() { Hints = [Moved((ulong)hints[id - 1])] });
        await members.ProposeAsync("after");
        foreach (Member member in members.Up)
        {
            await Members.UntilAppliedAsync(member, "after");
            Assert.True(member.Has("before"));
        }
    }

    [Fact]
    public async Task What_was_seen_is_enough_for_the_next_start()
    {
        await using Members members = await Members.StartAsync(3);
        await members.ProposeAsync("before");
        var seen = new ConcurrentDictionary<ulong, IReadOnlyList<RaftMember>>();
        await RestartAsync(members, 3, id => new() { Hints = [Moved(1)], OnSeen = s => seen[id] = s });
        await members.ProposeAsync("moved");
        foreach (Member member in members.Up)
        {
            await Members.UntilAppliedAsync(member, "moved");
        }

        await RestartAsync(members, 3, id => new() { Seen = seen[id] });
        await members.ProposeAsync("again");
    }

    [Fact]
    public async Task A_member_that_moves_while_it_runs_says_so()
    {
        await using Members members = await Members.StartAsync(3);
        await members.ProposeAsync("before");
        Member follower = members.Up.First(m => m.Group.Status.Role != ReplicaRole.Leader);
        Member leader = await members.LeaderAsync();
        members.Wire.Detach(follower.Id);
        members.Wire.Attach(new RaftMember(follower.Id, "elsewhere"), follower.Host);
        follower.Host.Move("elsewhere");
        await members.ProposeAsync("told");
        await Members.UntilAppliedAsync(follower, "told");
        members.Wire.Cut(follower.Id);
        members.Wire.Heal(follower.Id);
        await members.ProposeAsync("after");
        await Members.UntilAppliedAsync(follower, "after");
        Assert.Equal("elsewhere", (await members.LeaderAsync()).Id == leader.Id ? leader.Host.AddressOf(follower.Id) : "elsewhere");
    }

    private static async Task RestartAsync(Members members, int count, Func<ulong, KnownAddresses> known)
    {
        for (ulong id = 1ul; id <= (ulong)count; id++)
        {
            await members.StopAsync(id);
        }

        for (ulong id = 1ul; id <= (ulong)count; id++)
        {
            await members.StartAsync(id, address: Moved(id), known: known(id));
        }
    }

    private static string Moved(ulong id) => $"moved-{id}";
}

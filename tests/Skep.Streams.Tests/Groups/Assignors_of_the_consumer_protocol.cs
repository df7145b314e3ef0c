using Skep.Streams.Groups.Assigned;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Groups;

public sealed class Assignors_of_the_consumer_protocol
{
    [Theory]
    [InlineData(Assignors.Uniform)]
    [InlineData(Assignors.Range)]
    public void Give_each_partition_to_one_subscriber_and_then_change_nothing(string assignor)
    {
        foreach (int seed in Enumerable.Range(0, 300))
        {
            (Assignee[] members, Dictionary<Guid, int> partitions) = AnyGroup(new Random(seed));

            HashSet<PartitionId>[] assigned = Assignors.Assign(assignor, members, partitions);

            Assert.Equal(partitions.Values.Sum(), assigned.Sum(static own => own.Count));
            Assert.Equal(partitions.Values.Sum(), assigned.SelectMany(static own => own).Distinct().Count());
            Assert.All(members.Zip(assigned), static m => Assert.All(m.Second, p => Assert.Contains(p.Topic, m.First.Topics)));
            Assignee[] settled = [.. members.Zip(assigned, static (member, own) => member with { Previous = own })];
            Assert.Equal(assigned, Assignors.Assign(assignor, settled, partitions));
        }
    }

    [Fact]
    public void Leave_no_member_a_partition_that_one_with_two_fewer_could_take()
    {
        foreach (int seed in Enumerable.Range(0, 300))
        {
            (Assignee[] members, Dictionary<Guid, int> partitions) = AnyGroup(new Random(seed));

            HashSet<PartitionId>[] assigned = Assignors.Assign(Assignors.Uniform, members, partitions);

            Assert.Empty(
                from own in assigned
                from other in members.Zip(assigned)
                where own.Count > other.Second.Count + 1 && own.Any(partition => other.First.Topics.Contains(partition.Topic))
                select seed);
        }
    }

    [Theory]
    [InlineData("shop-.*", "shop-eu", true)]
    [InlineData("shop", "shop-eu", false)]
    [InlineData("a|b", "ab", false)]
    [InlineData(@"\Qa.b\E", "a-b", false)]
    [InlineData("(?P<name>a+)", "aa", true)]
    [InlineData("[a-z]+-[0-9]", "eu-1", true)]
    [InlineData(@"(^shop\..*)|(^orders-\d+$)", "orders-12", true)]
    [InlineData(@"[\w.-]+\.events", "shop-eu.events", true)]
    [InlineData("(?i)SHOP-.*", "shop-eu", true)]
    [InlineData("[[:alpha:]]+", "a", null)]
    [InlineData("(a{1000}){1000}", "a", null)]
    [InlineData("((((((((((((((((ab){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}", "ab", null)]
    [InlineData("[a-z-[w]]", "a", null)]
    [InlineData("a)|(.*", "b", null)]
    [InlineData(@"(a)\1", "aa", null)]
    public void Match_whole_names_as_RE2_does(string pattern, string topic, bool? matches) =>
        Assert.Equal(matches, TopicPattern.Parse(pattern)?.IsMatch(topic));

    [Theory]
    [InlineData(TopicPattern.MaxGroups, true)]
    [InlineData(TopicPattern.MaxGroups + 1, null)]
    public void Limit_the_groups_of_a_pattern(int depth, bool? matches) =>
        Assert.Equal(matches, TopicPattern.Parse($"{new string('(', depth)}a{new string(')', depth)}")?.IsMatch("a"));

    [Fact]
    public void Match_a_pattern_with_very_many_states_in_little_memory()
    {
        const long MaxBytes = 32 << 20;
        string name = new Random(1).GetString("ab", 249);
        long before = GC.GetAllocatedBytesForCurrentThread();

        bool? matches = TopicPattern.Parse("(.*a.{0,40}){40}c?")?.IsMatch(name);

        Assert.True(matches);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxBytes);
    }

    private static (Assignee[] Members, Dictionary<Guid, int> Partitions) AnyGroup(Random random)
    {
        Guid[] topics = [.. Enumerable.Range(1, random.Next(1, 6)).Select(static i => new Guid(i, 0, 0, new byte[8]))];
        HashSet<Guid>[] subscriptions = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.GetItems(topics, 3).ToHashSet())];
        Assignee AnyMember() => new(
            subscriptions[random.Next(subscriptions.Length)],
            random.GetItems(topics, random.Next(10)).Select(topic => new PartitionId(topic, random.Next(12))).ToHashSet());
        Assignee[] members = [.. Enumerable.Range(0, random.Next(1, 9)).Select(_ => AnyMember())];
        return (members, members.SelectMany(static member => member.Topics).Distinct().ToDictionary(
            static t => t, _ => random.Next(1, 12)));
    }
}

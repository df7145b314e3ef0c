using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;

namespace Skep.Streams.Groups.Assigned;

/// <summary>Describes an <see cref="AssignedGroup"/> to clients. Pure.</summary>
internal static class AssignedGroupView
{
    private const sbyte ConsumerProtocolMember = 1;
    private const int MaxNamed = 10;

    public static DescribedConsumerGroup Describe(AssignedGroup group, StreamsMetadata metadata) => new()
    {
        GroupId = group.Id,
        GroupState = group.StateName,
        GroupEpoch = group.Epoch,
        AssignmentEpoch = group.Epoch,
        AssignorName = group.Assignor,
        Members = [.. group.Members.Select(member => Describe(member, metadata))],
    };

    /// <summary>For DescribeGroups. Kafka denies there that such a group exists, which hides it from most monitoring tools.</summary>
    public static DescribedGroup DescribeAsClassic(AssignedGroup group, StreamsMetadata metadata)
    {
        string[] awaited = [.. group.Members.Where(static m => m.Revoking.Count > 0 || m.IsAway).Select(static m => m.Id).Take(MaxNamed)];
        string state = group.IsStable || group.MemberCount == 0 ? group.StateName : "PreparingRebalance";
        return new()
        {
            GroupId = group.Id,
            State = state,
            ProtocolType = "consumer",
            Protocol = group.Assignor,
            ErrorMessage = awaited.Length > 0 ? $"the rebalance waits for {string.Join(", ", awaited)}" : null,
            Members = [.. group.Members.Select(member => new DescribedMember
            {
                MemberId = member.Id,
                GroupInstanceId = NullIfEmpty(member.State.Instance),
                ClientId = member.State.ClientId,
                ClientHost = member.State.ClientHost,
                Metadata = EncodeClassic([.. member.State.Topics.Select(static name => (name, (int[]?)null))]),
                Assignment = EncodeClassic([.. ByTopic(member.IsAway ? [] : member.Assigned, metadata)
                    .Select(static t => (t.Topic.Name, (int[]?)t.Indexes))]),
            })],
        };
    }

    private static ConsumerGroupMember Describe(AssignedMember member, StreamsMetadata metadata) => new()
    {
        MemberId = member.Id,
        InstanceId = NullIfEmpty(member.State.Instance),
        RackId = NullIfEmpty(member.State.Rack),
        MemberEpoch = member.State.Epoch,
        ClientId = member.State.ClientId,
        ClientHost = member.State.ClientHost,
        SubscribedTopicNames = [.. member.State.Topics],
        SubscribedTopicRegex = member.State.Pattern,
        MemberType = ConsumerProtocolMember,
        Assignment = new()
        {
            TopicPartitions = [.. ByTopic(member.Assigned, metadata)
                .Select(static t => new CurrentTopic { TopicId = t.Topic.Id, TopicName = t.Topic.Name, Partitions = t.Indexes })],
        },
        TargetAssignment = new()
        {
            TopicPartitions = [.. ByTopic(member.Target, metadata)
                .Select(static t => new TargetTopic { TopicId = t.Topic.Id, TopicName = t.Topic.Name, Partitions = t.Indexes })],
        },
    };

    private static IEnumerable<(Topic Topic, int[] Indexes)> ByTopic(HashSet<PartitionId> partitions, StreamsMetadata metadata) =>
        from ofTopic in partitions.GroupBy(static p => p.Topic, static p => p.Index)
        let topic = metadata.Find(ofTopic.Key)
        where topic is not null
        select (topic, ofTopic.Order().ToArray());

    // Version 0 of a classic consumer's subscription, or with partitions of its assignment.
    private static ReadOnlyMemory<byte> EncodeClassic(List<(string Name, int[]? Partitions)> topics)
    {
        const int NoUserData = -1;
        var writer = new KafkaWriter();
        writer.Int16(0);
        writer.Int32(topics.Count);
        foreach ((string name, int[]? partitions) in topics)
        {
            writer.Text(name, isFlexible: false);
            if (partitions is not null)
            {
                writer.Int32(partitions.Length);
                Array.ForEach(partitions, writer.Int32);
            }
        }

        writer.Int32(NoUserData);
        return writer.Written.ToArray();
    }

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;
}

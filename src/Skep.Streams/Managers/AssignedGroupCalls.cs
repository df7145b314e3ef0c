using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Groups.Assigned;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Validates and authorizes the requests of the consumer protocol (KIP-848) on the leading manager.</summary>
internal sealed class AssignedGroupCalls(GroupCoordinator groups, Func<StreamsMetadata> metadata, AccessGuard guard)
{
    private const int MaxClientIdLength = 249;

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.ConsumerGroupHeartbeat => await HeartbeatAsync(call, Call.Read<ConsumerGroupHeartbeatRequest>(call)),
            ApiKeys.ConsumerGroupDescribe => Describe(Call.CallerOf(call), Call.Read<ConsumerGroupDescribeRequest>(call)),
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, (short)call.ApiVersion);
    }

    private async Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(KafkaCall call, ConsumerGroupHeartbeatRequest request)
    {
        Caller caller = Call.CallerOf(call);
        if (!guard.May(caller, StreamsOperation.Read, StreamsResource.Group, request.GroupId))
        {
            return HeartbeatCheck.Error(KafkaError.GroupAuthorizationFailed);
        }

        if (StreamsLevel.WhyBelowFourth(metadata(), "group.protocol=consumer") is { } tooEarly)
        {
            return HeartbeatCheck.Error(KafkaError.UnsupportedVersion, tooEarly);
        }

        // From version 1 on, the client chooses its id.
        if (call.ApiVersion == 0 && request is { MemberId: "", MemberEpoch: HeartbeatCheck.JoinEpoch })
        {
            request.MemberId = $"{Guid.NewGuid()}";
        }

        if (HeartbeatCheck.Refusal(request) is { } refusal)
        {
            return refusal;
        }

        var client = new GroupClient(call.ClientId[..Math.Min(call.ClientId.Length, MaxClientIdLength)], call.ClientHost, call.User);
        return MayDescribe(caller, request.SubscribedTopicNames ?? [])
            ? await groups.HeartbeatAsync(request, client)
            : HeartbeatCheck.Error(KafkaError.TopicAuthorizationFailed);
    }

    private ConsumerGroupDescribeResponse Describe(Caller caller, ConsumerGroupDescribeRequest request) =>
        new() { Groups = [.. request.GroupIds.Distinct().Select(id => Describe(caller, id, request.IncludeAuthorizedOperations))] };

    private DescribedConsumerGroup Describe(Caller caller, string id, bool includesOperations)
    {
        if (!guard.May(caller, StreamsOperation.Describe, StreamsResource.Group, id))
        {
            return new() { GroupId = id, ErrorCode = KafkaError.GroupAuthorizationFailed };
        }

        DescribedConsumerGroup group = groups.DescribeAssigned(id);
        IEnumerable<string> topics = group.Members.SelectMany(static member => member.Assignment.TopicPartitions
            .Select(static t => t.TopicName).Concat(member.TargetAssignment.TopicPartitions.Select(static t => t.TopicName)));
        if (!MayDescribe(caller, topics.Distinct()))
        {
            return new()
            {
                GroupId = id,
                ErrorCode = KafkaError.TopicAuthorizationFailed,
                ErrorMessage = "the group has topics that the client may not describe",
            };
        }

        if (includesOperations && group.ErrorCode == 0)
        {
            group.AuthorizedOperations = metadata().Access.Of(caller).OperationsOn(StreamsResource.Group, id);
        }

        return group;
    }

    private bool MayDescribe(Caller caller, IEnumerable<string> topics) =>
        topics.All(topic => guard.May(caller, StreamsOperation.Describe, StreamsResource.Topic, topic));
}

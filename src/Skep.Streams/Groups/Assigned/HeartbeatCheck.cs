using Skep.Kafka;

namespace Skep.Streams.Groups.Assigned;

/// <summary>Validates a ConsumerGroupHeartbeat by itself, as Kafka does. Pure.</summary>
internal static class HeartbeatCheck
{
    public const int JoinEpoch = 0, LeaveEpoch = -1;

    private const int MaxNameLength = 249;
    private const int MaxTopics = 10_000;

    /// <summary>Null if it is valid.</summary>
    public static ConsumerGroupHeartbeatResponse? Refusal(ConsumerGroupHeartbeatRequest request)
    {
        if ((WhyNamesAreInvalid(request) ?? WhyIncomplete(request)) is { } invalid)
        {
            return Error(KafkaError.InvalidRequest, invalid);
        }

        if (request.ServerAssignor is not (null or Assignors.Uniform or Assignors.Range))
        {
            return Error(
                KafkaError.UnsupportedAssignor, $"unknown group.remote.assignor: expected {Assignors.Uniform} or {Assignors.Range}");
        }

        return request.SubscribedTopicRegex is { Length: > 0 } pattern && TopicPattern.Parse(pattern) is null
            ? Error(
                KafkaError.InvalidRegularExpression,
                $"expected a regular expression of up to {TopicPattern.MaxLength} characters and {TopicPattern.MaxGroups} groups in RE2's "
                + "syntax, without POSIX classes, large repetitions, or flags other than a leading (?i)")
            : null;
    }

    public static ConsumerGroupHeartbeatResponse Error(short code, string? message = null) =>
        new() { ErrorCode = code, ErrorMessage = message };

    private static string? WhyNamesAreInvalid(ConsumerGroupHeartbeatRequest request)
    {
        string?[] names = [request.GroupId, request.MemberId, request.InstanceId, request.RackId];
        if (Array.Exists(names, static name => name?.Trim() is "" || name?.Length > MaxNameLength))
        {
            return $"the ids of the group, the member, its instance and its rack must have 1 to {MaxNameLength} characters";
        }

        string[] topics = request.SubscribedTopicNames ?? [];
        return topics.Length > MaxTopics || Array.Exists(topics, static name => name.Length > MaxNameLength || name.Contains(','))
            ? $"expected up to {MaxTopics} valid topic names"
            : null;
    }

    private static string? WhyIncomplete(ConsumerGroupHeartbeatRequest request) => request switch
    {
        { MemberEpoch: < AssignedMember.AwayEpoch } => $"the member epoch {request.MemberEpoch} is invalid",
        { MemberEpoch: AssignedMember.AwayEpoch, InstanceId: null } => "only a static member can leave temporarily",
        { MemberEpoch: not JoinEpoch } => null,
        { RebalanceTimeoutMs: < 0 } => "the first heartbeat must have a rebalance timeout",
        { TopicPartitions: not [] } => "the first heartbeat must have an empty list of partitions",
        { SubscribedTopicNames: null, SubscribedTopicRegex: null } => "the first heartbeat must have topics or a regular expression",
        _ => null,
    };
}

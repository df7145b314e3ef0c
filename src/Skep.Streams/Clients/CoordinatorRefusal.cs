using Skep.Kafka;
using Skep.Streams.Managers;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>The responses of a broker that cannot reach the managers. They make a client look for another coordinator.</summary>
internal static class CoordinatorRefusal
{
    private const short Error = KafkaError.NotCoordinator;

    /// <summary>Null for a request that does not go to a coordinator in Kafka.</summary>
    public static IKafkaStructure? For(KafkaCall call) => call.ApiKey switch
    {
        ApiKeys.JoinGroup => new JoinGroupResponse { ErrorCode = Error },
        ApiKeys.SyncGroup => new SyncGroupResponse { ErrorCode = Error },
        ApiKeys.Heartbeat => new HeartbeatResponse { ErrorCode = Error },
        ApiKeys.LeaveGroup => new LeaveGroupResponse { ErrorCode = Error },
        ApiKeys.ConsumerGroupHeartbeat => new ConsumerGroupHeartbeatResponse { ErrorCode = Error },
        ApiKeys.OffsetCommit => For(Call.Read<OffsetCommitRequest>(call)),
        ApiKeys.OffsetFetch => For(Call.Read<OffsetFetchRequest>(call)),
        ApiKeys.InitProducerId => new InitProducerIdResponse { ErrorCode = Error, ProducerEpoch = -1 },
        ApiKeys.AddPartitionsToTxn => For(Call.Read<AddPartitionsToTxnRequest>(call)),
        ApiKeys.AddOffsetsToTxn => new AddOffsetsToTxnResponse { ErrorCode = Error },
        ApiKeys.TxnOffsetCommit => For(Call.Read<TxnOffsetCommitRequest>(call)),
        ApiKeys.EndTxn => new EndTxnResponse { ErrorCode = Error },
        _ => null,
    };

    private static OffsetCommitResponse For(OffsetCommitRequest request) => new()
    {
        Topics = [.. request.Topics.Select(static topic => new CommittedTopic
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(static p => new CommittedPartition { Index = p.Index, ErrorCode = Error })],
        })],
    };

    // Version 1 has errors only for partitions, and version 8 only for groups.
    private static OffsetFetchResponse For(OffsetFetchRequest request) => new()
    {
        ErrorCode = Error,
        Topics = [.. (request.Topics ?? []).Select(static topic => new OffsetTopic
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(static i => new OffsetPartition { Index = i, Offset = -1, ErrorCode = Error })],
        })],
        Groups = [.. (request.Groups ?? []).Select(static group => new OffsetGroup { GroupId = group.GroupId, ErrorCode = Error })],
    };

    private static AddPartitionsToTxnResponse For(AddPartitionsToTxnRequest request) => new()
    {
        Topics = [.. request.Topics.Select(static topic => new TxnAddedTopic
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(static i => new TxnAddedPartition { Index = i, ErrorCode = Error })],
        })],
    };

    private static TxnOffsetCommitResponse For(TxnOffsetCommitRequest request) => new()
    {
        Topics = [.. request.Topics.Select(static topic => new TxnCommittedTopic
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(static p => new TxnCommittedPartition { Index = p.Index, ErrorCode = Error })],
        })],
    };
}

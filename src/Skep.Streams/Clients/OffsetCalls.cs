using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;

namespace Skep.Streams.Clients;

/// <summary>Handles offset lookups and DeleteRecords.</summary>
internal sealed class OffsetCalls(LocalBroker broker)
{
    public void Handle(PendingResponse response, ListOffsetsRequest request) => response.Complete(new ListOffsetsResponse
    {
        Topics = [.. request.Topics.Select(t => new ListedTopic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p =>
            {
                (Replica? replica, short error) = Find(response, StreamsOperation.Describe, t.Name, p.Index);
                error = error != 0 ? error : t.Partitions.Count(q => q.Index == p.Index) > 1 ? KafkaError.InvalidRequest
                    : p.Timestamp < MinTime(response.Version) ? KafkaError.UnsupportedVersion : (short)0;
                (short Error, long Offset, long Timestamp, int LeaderEpoch) found =
                    error != 0 ? (error, -1, -1, -1) : replica!.FindOffset(p.Timestamp, p.CurrentLeaderEpoch, request.IsolationLevel == 1);
                return new ListedPartition
                {
                    Index = p.Index,
                    ErrorCode = found.Error,
                    Offset = found.Offset,
                    Timestamp = found.Timestamp,
                    LeaderEpoch = found.LeaderEpoch,
                };
            })],
        })],
    });

    /// <summary>Deletes records, and responds when all in-sync replicas have.</summary>
    public async Task HandleAsync(PendingResponse response, DeleteRecordsRequest request)
    {
        TimeSpan expires = broker.Now + TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs, 1_000, 300_000));
        Task<DeletedRecordsPartition[]>[] topics;
        using (Outgoing.Defer())
        {
            topics = [.. request.Topics.Select(
                t => Task.WhenAll(t.Partitions.Select(p => DeleteAsync(response, t.Name, p.Index, p.Offset, expires))))];
        }

        DeletedRecordsPartition[][] deleted = await Task.WhenAll(topics);
        using var outgoing = Outgoing.Defer();
        response.Complete(new DeleteRecordsResponse
        {
            Topics = [.. request.Topics.Zip(deleted, static (t, d) => new DeletedRecordsTopic { Name = t.Name, Partitions = d })],
        });
    }

    public void Handle(PendingResponse response, OffsetForLeaderEpochRequest request) => response.Complete(new OffsetForLeaderEpochResponse
    {
        Topics = [.. request.Topics.Select(t => new EpochEndTopic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p =>
            {
                (Replica? replica, short error) = Find(response, StreamsOperation.Describe, t.Name, p.Index);
                (error, int epoch, long end) = error != 0 ? (error, -1, -1) : replica!.EndOf(p.LeaderEpoch, p.CurrentLeaderEpoch);
                return new EpochEndPartition { Index = p.Index, ErrorCode = error, LeaderEpoch = epoch, EndOffset = end };
            })],
        })],
    });

    private async Task<DeletedRecordsPartition> DeleteAsync(
        PendingResponse response, string topic, int index, long offset, TimeSpan expires)
    {
        (Replica? replica, short error) = Find(response, StreamsOperation.Delete, topic, index);
        error = error == 0 && broker.Metadata.Mirrors.Topics.ContainsKey(replica!.Id.Topic) ? KafkaError.PolicyViolation : error;
        (long start, error) = error != 0 ? (-1, error) : replica!.Delete(offset);
        if (error == 0)
        {
            var deletion = new Deletion();
            replica!.WaitForDeletion(start, expires, deletion);
            error = await deletion.Done;
        }

        return new DeletedRecordsPartition { Index = index, ErrorCode = error, LowWatermark = error == 0 ? start : -1 };
    }

    private (Replica? Replica, short Error) Find(PendingResponse response, StreamsOperation operation, string name, int index) =>
        !broker.Guard.May(response.Connection.Caller, operation, StreamsResource.Topic, name) ? (null, KafkaError.TopicAuthorizationFailed)
        : broker.Metadata.Find(name) is not { } topic || index < 0 || index >= topic.Partitions.Length
            ? (null, KafkaError.UnknownTopicOrPartition)
        : broker.Find(new PartitionId(topic.Id, index)) is { } replica ? (replica, (short)0)
        : (null, KafkaError.NotLeader);

    // The special times are -1, -2, and so on; each came with a version.
    private static long MinTime(short version) => version switch
    {
        >= 11 => -6,
        >= 9 => -5,
        >= 8 => -4,
        >= 7 => -3,
        _ => -2,
    };

    private sealed class Deletion : Acknowledgement
    {
        private readonly TaskCompletionSource<short> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<short> Done => _done.Task;

        protected override void OnComplete() => _done.SetResult(Error);
    }
}

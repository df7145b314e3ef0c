using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;

namespace Skep.Streams.Clients;

/// <summary>Handles Fetch, and waits for more records if there are too few.</summary>
internal sealed class FetchCalls(LocalBroker broker)
{
    private const short FirstVersionWithIds = 13;

    // More is read by the next request.
    private const int MaxBytes = 55 * 1024 * 1024;

    public async Task HandleAsync(PendingResponse pending, FetchRequest request)
    {
        AccessState access = broker.Metadata.Access;
        List<PartitionFetch> fetches = Find(request, pending);
        TimeSpan end = broker.Now + TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, 60_000));
        ClientConnection client = pending.Connection;
        int quotaBytes = broker.FetchThrottle.BurstBytes(broker.Metadata.Quotas, client.Caller.User, client.ClientId);
        int maxBytes = Math.Clamp(request.MaxBytes, 0, Math.Min(MaxBytes, quotaBytes));
        while (true)
        {
            if (!ReferenceEquals(access, broker.Metadata.Access))
            {
                // The client may have lost its permission while it waited.
                access = broker.Metadata.Access;
                fetches = Find(request, pending);
            }

            TimeSpan left = end - broker.Now;
            var more = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            void Wake() => more.TrySetResult();
            Subscribe(fetches, Wake);
            bool isEnough = Read(fetches, maxBytes, Math.Max(request.MinBytes, 0));
            if (isEnough || left <= TimeSpan.Zero)
            {
                Unsubscribe(fetches, Wake);
                break;
            }

            fetches.ForEach(static a => a.Return());
            await more.Task.WaitAsync(left, broker.Time).Quietly();
            Unsubscribe(fetches, Wake);
        }

        long bytes = 0;
        foreach (PartitionFetch each in fetches)
        {
            bytes += each.Records.Length;
            if (each is { Replica: { } replica, Records: { Buffer: { } buffer } records })
            {
                broker.Traffic.Of(replica.Id.Topic).Fetched(buffer.AsSpan(0, records.Length));
            }
        }

        FetchResponse response = ToResponse(fetches, pending);
        response.ThrottleTimeMs =
            client.Throttle(broker.FetchThrottle.Charge(broker.Metadata.Quotas, client.Caller.User, client.ClientId, bytes, broker.Now));
        using var outgoing = Outgoing.Defer();
        pending.Complete(response, () => fetches.ForEach(static a => a.Return()));
    }

    private List<PartitionFetch> Find(FetchRequest request, PendingResponse pending)
    {
        short version = pending.Version;
        Caller caller = pending.Connection.Caller;
        var fetches = new List<PartitionFetch>();
        foreach (FetchTopic topic in request.Topics)
        {
            Topic? known = version >= FirstVersionWithIds ? broker.Metadata.Find(topic.TopicId) : broker.Metadata.Find(topic.Name);
            bool may = broker.Guard.May(caller, StreamsOperation.Read, StreamsResource.Topic, known?.Name ?? topic.Name);
            foreach (FetchPartition partition in topic.Partitions)
            {
                Replica? replica = known is null || !may ? null : broker.Find(new PartitionId(known.Id, partition.Index));
                short error = !may ? KafkaError.TopicAuthorizationFailed
                    : known is null && version >= FirstVersionWithIds ? KafkaError.UnknownTopicId
                    : known is null || (uint)partition.Index >= (uint)known.Partitions.Length ? KafkaError.UnknownTopicOrPartition
                    : replica is null ? KafkaError.NotLeader
                    : (short)0;
                fetches.Add(new PartitionFetch(topic, partition, replica, known, error)
                {
                    IsStableOnly = request.IsolationLevel == 1,
                    Version = pending.Version,
                });
            }
        }

        return fetches;
    }

    private static void Subscribe(List<PartitionFetch> fetches, Action wake)
    {
        foreach (PartitionFetch each in fetches)
        {
            if (each.Replica is { } replica)
            {
                replica.MoreToRead += wake;
            }
        }
    }

    private static void Unsubscribe(List<PartitionFetch> fetches, Action wake)
    {
        foreach (PartitionFetch each in fetches)
        {
            if (each.Replica is { } replica)
            {
                replica.MoreToRead -= wake;
            }
        }
    }

    private bool Read(List<PartitionFetch> fetches, int maxBytes, int wanted)
    {
        int bytes = 0;
        bool isOver = false, mayBeDeposed = broker.Managers.MayBeFenced;
        foreach (PartitionFetch each in fetches)
        {
            each.Read(Math.Min(each.Partition.MaxBytes, maxBytes - bytes), isFirst: bytes == 0, mayBeDeposed);
            bytes += each.Records.Length;

            // A wait cannot add to a response that its limits or a segment's end have cut short.
            isOver |= each.Records.Error != 0 || each.Records.HasMore;
        }

        return isOver || bytes >= wanted;
    }

    private FetchResponse ToResponse(List<PartitionFetch> fetches, PendingResponse pending)
    {
        var response = new FetchResponse
        {
            Responses = [.. fetches.GroupBy(static a => a.Topic).Select(static t => new FetchedTopic
            {
                Name = t.Key.Name,
                TopicId = t.Key.TopicId,
                Partitions = [.. t.Select(static a => a.ToResponse())],
            })],
        };
        if (fetches.Exists(static a => a.Records.Error == KafkaError.NotLeader))
        {
            response.NodeEndpoints = [.. new AddressBook(broker, pending.Connection.Peer).All.Select(
                static b => new FetchEndpoint { NodeId = b.Id, Host = b.Host, Port = b.Port })];
        }

        return response;
    }

    private sealed class PartitionFetch(FetchTopic topic, FetchPartition partition, Replica? replica, Topic? known, short error)
    {
        public FetchTopic Topic => topic;

        public FetchPartition Partition => partition;

        public Replica? Replica => replica;

        public bool IsStableOnly { get; init; }

        /// <summary>Of the request.</summary>
        public short Version { get; init; }

        public Records Records { get; private set; } = new(error);

        public void Read(int maxBytes, bool isFirst, bool mayBeDeposed)
        {
            if (replica is not null)
            {
                Records read = replica.ReadCommitted(
                    partition.FetchOffset, maxBytes, partition.CurrentLeaderEpoch, isFirst, mayBeDeposed, IsStableOnly);
                Records = EmptyBatches.Omit(read, partition.FetchOffset, Version);
            }
        }

        public void Return()
        {
            if (Records.Buffer is { } buffer)
            {
                Records = Records with { Buffer = null, Length = 0 };
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }

        public FetchedPartition ToResponse()
        {
            var response = new FetchedPartition
            {
                Index = partition.Index,
                ErrorCode = Records.Error,
                HighWatermark = Records.HighWatermark,
                LastStableOffset = Records.LastStable,
                AbortedTransactions = Array.ConvertAll(
                    Records.Aborted ?? [], static a => new AbortedTransaction { ProducerId = a.ProducerId, FirstOffset = a.FirstOffset }),
                LogStartOffset = Records.Start,
                Records = Records.Buffer is { } buffer ? buffer.AsMemory(0, Records.Length) : ReadOnlyMemory<byte>.Empty,
            };
            if (Records.Error is KafkaError.NotLeader or KafkaError.FencedLeaderEpoch && known is not null && replica?.IsIsolated != true)
            {
                response.CurrentLeader = new FetchLeader
                {
                    LeaderId = known.Partitions[partition.Index].Leader,
                    LeaderEpoch = known.Partitions[partition.Index].LeaderEpoch,
                };
            }

            return response;
        }
    }
}

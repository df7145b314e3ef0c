using System.Runtime.InteropServices;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.Streams.Transactions;

namespace Skep.Streams.Clients;

/// <summary>Handles Produce.</summary>
internal sealed class ProduceCalls(LocalBroker broker)
{
    private const short FirstVersionWithIds = 13, FirstVersionThatAddsPartitions = 12;

    /// <summary>Completes when the batches are appended or rejected. Later requests must wait, to keep the batches in order.</summary>
    /// <param name="bytes">The size of the request.</param>
    public Task HandleAsync(PendingResponse pending, ProduceRequest request, int bytes)
    {
        long nowMs = broker.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Caller caller = pending.Connection.Caller;
        TimeSpan pause = broker.ProduceThrottle.Charge(broker.Metadata.Quotas, caller.User, pending.Connection.ClientId, bytes, broker.Now);
        var call = new ProduceCall(broker, pending, request) { ThrottleTimeMs = pending.Connection.Throttle(pause) };
        TimeSpan expires = broker.Now + TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs, 1, int.MaxValue));
        foreach (ProduceTopic topic in request.Topics)
        {
            Topic? known = pending.Version >= FirstVersionWithIds ? broker.Metadata.Find(topic.TopicId) : broker.Metadata.Find(topic.Name);
            bool may = broker.Guard.May(caller, StreamsOperation.Write, StreamsResource.Topic, known?.Name ?? topic.Name);
            foreach (ProducePartition partition in topic.Partitions)
            {
                var part = new ProducePart(call, topic, partition);
                call.Parts.Add(part);
                if (request.Acks is not (-1 or 0 or 1))
                {
                    part.Complete(KafkaError.InvalidRequiredAcks, $"acks = {request.Acks}: expected 0, 1 or -1 (all)");
                }
                else if (!may)
                {
                    part.Complete(KafkaError.TopicAuthorizationFailed);
                }
                else if (known is null || partition.Index < 0 || partition.Index >= known.Partitions.Length)
                {
                    part.Complete(known is null && pending.Version >= FirstVersionWithIds ? KafkaError.UnknownTopicId
                        : KafkaError.UnknownTopicOrPartition);
                }
                else if (known.IsReplaced)
                {
                    // A running producer still has its id, and looks its topic's name up again after this error.
                    short error = pending.Version >= FirstVersionWithIds ? KafkaError.UnknownTopicId : KafkaError.InvalidTopic;
                    part.Complete(error, "a restore has replaced this topic, so it is read-only");
                }
                else if (broker.Metadata.Mirrors.WriteRefusal(known) is { } readOnly)
                {
                    // Clients retry after this error, so a producer that moves just before the promotion loses nothing.
                    part.Complete(KafkaError.NotEnoughReplicas, readOnly);
                }
                else if (broker.Find(new PartitionId(known.Id, partition.Index)) is not { Leads: true } replica)
                {
                    part.Complete(KafkaError.NotLeader);
                }
                else
                {
                    Append(call, replica, known, partition, nowMs, expires, part);
                }
            }
        }

        if (call.Verification is { } verification)
        {
            return VerifyAsync(call, verification);
        }

        call.EndAppending();
        return Task.CompletedTask;
    }

    private static async Task VerifyAsync(ProduceCall call, WriteVerification verification)
    {
        if (!await verification.RunAsync())
        {
            // After a retriable error, the producer's next batch in the pipeline could overtake this one.
            call.Pending.Connection.Close();
            return;
        }

        using var outgoing = Outgoing.Defer();
        call.EndAppending();
    }

    private void Append(
        ProduceCall call, Replica replica, Topic topic, ProducePartition partition, long nowMs, TimeSpan expires, ProducePart part)
    {
        // The connection owns the frame, so offsets and timestamps are written in place.
        Memory<byte> records = MemoryMarshal.AsMemory(partition.Records ?? default);
        (short error, string? message) = BatchCheck.Check(records.Span, call.Pending.Version, topic.Settings, nowMs);
        if (error != 0)
        {
            part.RecordErrors = BatchCheck.FindRefusedRecords(records.Span, error, topic.Settings, nowMs);
            part.Complete(error, message);
            return;
        }

        if (topic.Settings.HasBrokerTimes)
        {
            RecordBatch.SetBrokerTime(records.Span, nowMs);
            part.BrokerTimeMs = nowMs;
        }

        RecordBatch.TryRead(records.Span, out RecordBatch batch);
        if (batch.IsTransactional && TransactionRefusal(call) is var (refusal, reason))
        {
            part.Complete(refusal, reason);
        }
        else if (call.Pending.Connection.Refused.HasOneBefore(part.Topic, partition.Index, batch, broker.Now)
            && !replica.KnowsSequenceOf(batch.ProducerId))
        {
            part.Complete(KafkaError.LeaderNotAvailable, "an earlier batch of this producer was refused, and must be sent first");
        }
        else
        {
            AppendOrVerify(call, replica, records, batch, expires, part);
        }
    }

    private void AppendOrVerify(
        ProduceCall call, Replica replica, Memory<byte> records, in RecordBatch batch, TimeSpan expires, ProducePart part)
    {
        string id = call.Request.TransactionalId!;
        VerificationGuard? announced = batch.IsTransactional ? replica.TakeAnnounced(id, batch.ProducerId, batch.ProducerEpoch) : null;
        bool addsPartitions = call.Pending.Version >= FirstVersionThatAddsPartitions && broker.Metadata.Level >= StreamsLevel.Fourth;
        if (batch.IsTransactional && announced is null && replica.BeginVerification(batch.ProducerId, batch.ProducerEpoch) is { } guard)
        {
            (call.Verification ??= new(broker, id, addsPartitions, expires)).Add(replica, records, guard, part);
            return;
        }

        replica.Append(records, call.Request.Acks, expires, part, mayBeDeposed: broker.Managers.MayBeFenced, announced);
        if (part.Error == 0)
        {
            broker.Traffic.Of(replica.Id.Topic).Produced(records.Span);
        }
    }

    private (short Error, string Message)? TransactionRefusal(ProduceCall call) =>
        call.Request.TransactionalId is not { Length: > 0 and <= TransactionLimits.MaxNameLength } id
        || !broker.Guard.May(call.Pending.Connection.Caller, StreamsOperation.Write, StreamsResource.TransactionalId, id)
            ? (KafkaError.TransactionalIdAuthorizationFailed, "a transactional batch needs a transactional id that the client may write")
        : call.Request.Acks != -1 ? (KafkaError.InvalidRequiredAcks, $"acks = {call.Request.Acks}: a transaction requires -1 (all)")
        : broker.Metadata.Level < StreamsLevel.Third
            ? (KafkaError.InvalidTxnState, "transactions are available once all managers and brokers are upgraded")
        : null;

    // The response is sent when all partitions have completed.
    private sealed class ProduceCall(LocalBroker broker, PendingResponse pending, ProduceRequest request)
    {
        // One for the request itself, so that it does not end while it is read.
        private int _left = 1;

        public PendingResponse Pending => pending;

        public ProduceRequest Request => request;

        public int ThrottleTimeMs { get; init; }

        public WriteVerification? Verification { get; set; }

        public List<ProducePart> Parts { get; } = [];

        public void Begin() => Interlocked.Increment(ref _left);

        /// <summary>Every batch is appended or refused.</summary>
        public void EndAppending()
        {
            foreach (ProducePart part in Parts)
            {
                pending.Connection.Refused.Note(part.Topic, part.Partition, part.Error, broker.Now);
            }

            Done();
        }

        public void Done()
        {
            if (Interlocked.Decrement(ref _left) > 0)
            {
                return;
            }

            if (request.Acks != 0)
            {
                pending.Complete(ToResponse());
                return;
            }

            if (Parts.Exists(static p => p.Error != 0))
            {
                pending.Connection.Close();
            }

            pending.Complete();
        }

        private ProduceResponse ToResponse()
        {
            var response = new ProduceResponse
            {
                ThrottleTimeMs = ThrottleTimeMs,
                Responses = [.. Parts.GroupBy(static p => p.Topic).Select(t => new ProducedTopic
                {
                    Name = t.Key.Name,
                    TopicId = t.Key.TopicId,
                    Partitions = [.. t.Select(p => p.ToResponse(broker))],
                })],
            };
            if (Parts.Exists(static p => p.Error == KafkaError.NotLeader))
            {
                response.NodeEndpoints = [.. new AddressBook(broker, pending.Connection.Peer).All.Select(
                    static b => new ProduceEndpoint { NodeId = b.Id, Host = b.Host, Port = b.Port })];
            }

            return response;
        }
    }

    private sealed class ProducePart : Acknowledgement
    {
        private readonly ProduceCall _call;

        public ProducePart(ProduceCall call, ProduceTopic topic, ProducePartition partition)
        {
            (_call, Topic, Partition) = (call, topic, partition);
            call.Begin();
        }

        public ProduceTopic Topic { get; }

        public ProducePartition Partition { get; }

        public ProduceRecordError[] RecordErrors { get; set; } = [];

        public ProducedPartition ToResponse(LocalBroker broker)
        {
            var response = new ProducedPartition
            {
                Index = Partition.Index,
                ErrorCode = Error,
                ErrorMessage = Message,
                RecordErrors = RecordErrors,
                BaseOffset = Error == 0 ? BaseOffset : -1,
                LogAppendTimeMs = Error == 0 ? BrokerTimeMs : -1,
                LogStartOffset = LogStart,
            };
            if (Error == KafkaError.NotLeader && (broker.Metadata.Find(Topic.Name) ?? broker.Metadata.Find(Topic.TopicId)) is { } topic
                && topic.Partitions[Partition.Index].Leader != broker.Self?.Id)
            {
                response.CurrentLeader = new ProduceLeader
                {
                    LeaderId = topic.Partitions[Partition.Index].Leader,
                    LeaderEpoch = topic.Partitions[Partition.Index].LeaderEpoch,
                };
            }

            return response;
        }

        protected override void OnComplete() => _call.Done();
    }
}

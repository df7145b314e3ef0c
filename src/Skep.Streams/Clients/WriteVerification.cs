using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>
/// The batches of a Produce request that would open a transaction in their partitions. The coordinator must confirm that the transaction
/// includes these partitions (KIP-890): no marker would follow a batch that arrives after its transaction has ended.
/// </summary>
/// <param name="addsPartitions">Whether the coordinator is to add the partitions, as in transaction version 2.</param>
internal sealed class WriteVerification(LocalBroker broker, string transactionalId, bool addsPartitions, TimeSpan expires)
{
    private readonly TransactionQuery _query = new()
    {
        Kind = addsPartitions ? TransactionQuery.Types.Kind.Add : TransactionQuery.Types.Kind.Verify,
        Id = transactionalId,
    };

    private readonly List<(Replica Replica, Memory<byte> Batch, VerificationGuard Guard, Acknowledgement Result)> _writes = [];

    public void Add(Replica replica, Memory<byte> batch, VerificationGuard guard, Acknowledgement result)
    {
        RecordBatch.TryRead(batch.Span, out RecordBatch read);
        _writes.Add((replica, batch, guard, result));
        _query.Writes.Add(new TransactionalWrite
        {
            Partition = new PartitionKey { Topic = Wire.Bytes(replica.Id.Topic), Index = replica.Id.Index },
            Producer = new ProducerEpoch { Id = read.ProducerId, Epoch = read.ProducerEpoch },
        });
    }

    /// <summary>Asks the coordinator, and appends or rejects the batches.</summary>
    /// <returns>false if there is no valid verdict, so that the client must send them again.</returns>
    public async Task<bool> RunAsync()
    {
        if (await broker.Managers.QueryAsync(_query) is not { } response)
        {
            return false;
        }

        using var outgoing = Outgoing.Defer();
        for (int i = 0; i < _writes.Count; i++)
        {
            (Replica replica, Memory<byte> batch, VerificationGuard guard, Acknowledgement result) = _writes[i];
            switch ((short)response.Verdict.Errors[i])
            {
                case 0 when addsPartitions && LacksPredecessor(replica, batch.Span):
                    result.Complete(KafkaError.OutOfOrderSequence, "the first batch of a transaction must have sequence 0");
                    break;
                case 0:
                    guard = addsPartitions ? guard with { Number = response.Verdict.Number } : guard;
                    replica.Append(batch, acks: -1, expires, result, broker.Managers.MayBeFenced, guard);
                    if (result.Error == KafkaError.InvalidTxnState
                        || (replica.Leads && result.Error is KafkaError.NotLeader or KafkaError.LeaderNotAvailable))
                    {
                        // A marker or a new leader epoch has voided the guard, but the transaction may still be open.
                        return false;
                    }

                    if (result.Error == 0)
                    {
                        broker.Traffic.Of(replica.Id.Topic).Produced(batch.Span);
                    }

                    break;
                case KafkaError.ProducerFenced:
                    result.Complete(KafkaError.InvalidProducerEpoch, "the transaction has timed out, or another producer has its id");
                    break;
                case KafkaError.PolicyViolation:
                    result.Complete(KafkaError.PolicyViolation, "the transaction has too many partitions");
                    break;
                case var error:
                    result.Complete(error, "the producer has no open transaction that includes this partition");
                    break;
            }
        }

        return true;
    }

    private static bool LacksPredecessor(Replica replica, ReadOnlySpan<byte> bytes) =>
        RecordBatch.TryRead(bytes, out RecordBatch batch) && batch.BaseSequence != 0 && !replica.KnowsSequenceOf(batch.ProducerId);
}

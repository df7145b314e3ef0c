using System.Buffers.Binary;

namespace Skep.Kafka.Client;

/// <summary>
/// Writes records and a consumer group's offsets atomically. After any failure the outcome is unknown, and <see cref="InitAsync"/> must
/// be called again: it ends the transaction one way or the other, and its new epoch invalidates all requests that are still in flight.
/// </summary>
/// <param name="id">The transactional ID.</param>
public sealed class TransactionalProducer(KafkaClient client, string id)
{
    private const short Version = 3, InitVersion = 4;
    private const int TimeoutMs = 60_000, MaxAttempts = 30, MaxBackoffMs = 500;

    private readonly Dictionary<(Guid Topic, int Partition), int> _sequences = [];
    private long _producerId = -1;
    private short _epoch = -1;
    private int _coordinator;
    private bool _isReady;

    /// <summary>Fences all earlier producers with this ID. A later call never takes the ID back from a newer producer.</summary>
    /// <exception cref="ProducerFencedException">A newer producer has fenced this one.</exception>
    /// <exception cref="KafkaException">The brokers have no transactions, or the user may not use the ID.</exception>
    /// <exception cref="IOException">The coordinator is not available.</exception>
    public async Task InitAsync(CancellationToken ct)
    {
        _isReady = false;
        _coordinator = await client.TransactionCoordinatorAsync(id, ct);
        var request = new InitProducerIdRequest
        {
            TransactionalId = id,
            TransactionTimeoutMs = TimeoutMs,
            ProducerId = _producerId,
            ProducerEpoch = _epoch,
        };
        InitProducerIdResponse response =
            await SendAsync<InitProducerIdResponse>(_coordinator, request, InitVersion, static r => r.ErrorCode, ct);
        _sequences.Clear();
        (_producerId, _epoch, _isReady) = (response.ProducerId, response.ProducerEpoch, true);
    }

    /// <summary>Adds a batch to the transaction.</summary>
    /// <param name="batch">A batch of <see cref="RecordBatchBuilder"/>. Its header is changed.</param>
    /// <returns>The topic's latest metadata; its leaders may have changed.</returns>
    public async Task<MetadataTopic> WriteAsync(MetadataTopic topic, int partition, byte[] batch, CancellationToken ct)
    {
        BeginCall();
        var request = new AddPartitionsToTxnRequest
        {
            TransactionalId = id,
            ProducerId = _producerId,
            ProducerEpoch = _epoch,
            Topics = [new TxnTopic { Name = topic.Name!, Partitions = [partition] }],
        };
        await SendAsync<AddPartitionsToTxnResponse>(_coordinator, request, Version, static r => r.Topics[0].Partitions[0].ErrorCode, ct);
        _sequences[(topic.TopicId, partition)] = Stamp(batch, _sequences.GetValueOrDefault((topic.TopicId, partition)));
        topic = await RecordWriter.SendAsync(client, topic, new() { [partition] = batch }, id, ct);
        _isReady = true;
        return topic;
    }

    /// <summary>Adds a consumer group's offsets to the transaction, and commits it.</summary>
    public async Task CommitAsync(string group, TxnCommitTopic[] offsets, CancellationToken ct)
    {
        BeginCall();
        var add = new AddOffsetsToTxnRequest { TransactionalId = id, ProducerId = _producerId, ProducerEpoch = _epoch, GroupId = group };
        await SendAsync<AddOffsetsToTxnResponse>(_coordinator, add, Version, static r => r.ErrorCode, ct);
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = id,
            ProducerId = _producerId,
            ProducerEpoch = _epoch,
            GroupId = group,
            Topics = offsets,
        };
        await SendAsync<TxnOffsetCommitResponse>(
            await client.CoordinatorAsync(group, ct), commit, Version,
            static r => r.Topics.SelectMany(static t => t.Partitions).FirstOrDefault(static p => p.ErrorCode != 0)?.ErrorCode ?? 0, ct);
        var end = new EndTxnRequest { TransactionalId = id, ProducerId = _producerId, ProducerEpoch = _epoch, Committed = true };
        await SendAsync<EndTxnResponse>(_coordinator, end, Version, static r => r.ErrorCode, ct);
        _isReady = true;
    }

    // Only a call that succeeds makes the producer ready again, so that half a transaction is never committed.
    private void BeginCall()
    {
        if (!_isReady)
        {
            throw new InvalidOperationException($"{id}: the producer must be initialized first, and again after a failure");
        }
        _isReady = false;
    }

    // Returns the next sequence number.
    private int Stamp(Span<byte> bytes, int sequence)
    {
        const int FlagsAt = 22, ProducerAt = 43, EpochAt = 51, SequenceAt = 53;
        const byte Transactional = 16;
        _ = RecordBatch.TryRead(bytes, out RecordBatch batch);
        bytes[FlagsAt] |= Transactional;
        BinaryPrimitives.WriteInt64BigEndian(bytes[ProducerAt..], _producerId);
        BinaryPrimitives.WriteInt16BigEndian(bytes[EpochAt..], _epoch);
        BinaryPrimitives.WriteInt32BigEndian(bytes[SequenceAt..], sequence);
        RecordBatch.SetMaxTimestamp(bytes, batch.MaxTimestamp); // for the checksum
        return unchecked(sequence + batch.Count) & int.MaxValue;
    }

    private async Task<TResponse> SendAsync<TResponse>(
        int broker, IKafkaStructure request, short version, Func<TResponse, short> errorOf, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        for (int attempt = 1; ; attempt++)
        {
            TResponse response = await client.SendAsync<TResponse>(broker, request, version, ct);
            short error = errorOf(response);
            if (error == 0)
            {
                return response;
            }
            bool isBusy = error is KafkaError.ConcurrentTransactions or KafkaError.CoordinatorLoadInProgress;
            if (!isBusy || attempt == MaxAttempts)
            {
                // A coordinator also changes the epoch when a transaction times out. Only initializing tells that from being replaced.
                string message = $"transactional ID {id}: {KafkaErrors.Text(error)}";
                throw error switch
                {
                    KafkaError.ProducerFenced or KafkaError.InvalidProducerEpoch or KafkaError.InvalidProducerIdMapping
                        when request is InitProducerIdRequest => new ProducerFencedException(message),
                    KafkaError.TransactionalIdAuthorizationFailed or KafkaError.TopicAuthorizationFailed
                        or KafkaError.GroupAuthorizationFailed or KafkaError.UnsupportedVersion => new KafkaException(message),
                    _ => (Exception)new IOException(message),
                };
            }
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(1L << attempt, MaxBackoffMs)), client.Time, ct);
        }
    }
}

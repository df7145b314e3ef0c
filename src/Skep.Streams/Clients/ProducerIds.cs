using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.Streams.Sending;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>
/// Assigns ids to idempotent producers. The broker reserves blocks of ids in advance, so that producers can start even while the managers
/// have no quorum.
/// </summary>
internal sealed class ProducerIds(LocalBroker broker)
{
    private const int BlockLength = 1_000;
    private readonly Lock _gate = new();
    private readonly Queue<long> _blocks = [];
    private Task<bool>? _taking;

    // Of the first block.
    private int _used;

    /// <summary>Requests another block from the managers, unless a full one is left.</summary>
    public void Reserve()
    {
        lock (_gate)
        {
            if ((_blocks.Count * BlockLength) - _used < BlockLength && _taking is not { IsCompleted: false })
            {
                _taking = TakeBlockAsync();
            }
        }
    }

    public async Task HandleAsync(PendingResponse response)
    {
        long? id = await NextAsync();
        using var outgoing = Outgoing.Defer();
        response.Complete(new InitProducerIdResponse
        {
            ErrorCode = id is null ? KafkaError.CoordinatorNotAvailable : (short)0,
            ProducerId = id ?? -1,
            ProducerEpoch = id is null ? (short)-1 : (short)0,
        });
    }

    private async Task<long?> NextAsync()
    {
        while (true)
        {
            Task<bool> taking;
            lock (_gate)
            {
                long? id = _blocks.TryPeek(out long first) ? first + _used++ : null;
                if (_used == BlockLength)
                {
                    _blocks.Dequeue();
                    _used = 0;
                }

                Reserve();
                if (id is not null)
                {
                    return id;
                }

                taking = _taking!;
            }

            if (!await taking)
            {
                return null;
            }
        }
    }

    private async Task<bool> TakeBlockAsync()
    {
        const short Version = 2;
        ReadOnlyMemory<byte> message = await broker.Managers.ForwardAsync(new KafkaCall
        {
            ApiKey = InitProducerIdRequest.Api.Key,
            ApiVersion = Version,
            Body = Google.Protobuf.ByteString.CopyFrom(Call.Write(new InitProducerIdRequest(), Version).Span),
        });
        if (message.IsEmpty || Read(message, Version) is not { ErrorCode: 0 } block)
        {
            return false;
        }

        lock (_gate)
        {
            _blocks.Enqueue(block.ProducerId);
        }

        return true;
    }

    private static InitProducerIdResponse Read(ReadOnlyMemory<byte> body, short version)
    {
        var reader = new KafkaReader(body);
        return InitProducerIdResponse.Read(ref reader, version);
    }
}

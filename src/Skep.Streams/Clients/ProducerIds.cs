using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>Hands ids to producers that number their batches. The managers give the broker a block of them at a time.</summary>
internal sealed class ProducerIds(LocalBroker broker)
{
    private const int BlockLength = 1_000;
    private readonly Lock _gate = new();
    private Task<bool>? _taking;
    private long _next;
    private long _end;

    public async Task HandleAsync(Answer answer, InitProducerIdRequest request)
    {
        if (request.TransactionalId is not null)
        {
            // Skep has no transactions; by this error clients say that the broker does not support them.
            answer.End(new InitProducerIdResponse { ErrorCode = KafkaError.UnsupportedVersion });
            return;
        }

        long? id = await NextAsync();
        answer.End(new InitProducerIdResponse
        {
            ErrorCode = id is null ? KafkaError.CoordinatorNotAvailable : (short)0,
            ProducerId = id ?? -1,
            ProducerEpoch = id is null ? (short)-1 : (short)0,
        });
        Outgoing.Send();
    }

    private async Task<long?> NextAsync()
    {
        while (true)
        {
            Task<bool> taking;
            lock (_gate)
            {
                if (_next < _end)
                {
                    return _next++;
                }

                taking = _taking ??= Task.Run(TakeBlockAsync);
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
        ReadOnlyMemory<byte> said = await broker.Managers.AskAsync(new KafkaCall
        {
            ApiKey = InitProducerIdRequest.Api.Key,
            ApiVersion = Version,
            Body = Google.Protobuf.ByteString.CopyFrom(Call.Write(new InitProducerIdRequest(), Version).Span),
        });
        lock (_gate)
        {
            _taking = null;
            if (!said.IsEmpty)
            {
                _next = Read(said, Version).ProducerId;
                _end = _next + BlockLength;
            }

            return !said.IsEmpty;
        }
    }

    private static InitProducerIdResponse Read(ReadOnlyMemory<byte> body, short version)
    {
        var reader = new KafkaReader(body);
        return InitProducerIdResponse.Read(ref reader, version);
    }
}

using Skep.Kafka;

namespace Skep.Streams.Clients;

/// <summary>The response to a request. It is sent after the responses to all earlier requests.</summary>
/// <param name="correlationId">The client's number for the request.</param>
internal sealed class PendingResponse(ClientConnection connection, int correlationId, KafkaApi api, short version)
{
    private IKafkaStructure? _body;
    private ReadOnlyMemory<byte> _bytes;
    private Action _written = static () => { };
    private volatile bool _isDone;

    public KafkaApi Api => api;

    public short Version => version;

    public ClientConnection Connection => connection;

    /// <summary>When the request was read, by the broker's clock.</summary>
    public TimeSpan ReadAt { get; init; }

    public bool IsDone => _isDone;

    /// <summary>Whether it has no header, as with SASL after a version 0 handshake.</summary>
    public bool IsBare { get; init; }

    /// <summary>Completes the response.</summary>
    /// <param name="written">Called when its bytes have been copied.</param>
    public void Complete(IKafkaStructure body, Action? written = null)
    {
        (_body, _written) = (body, written ?? _written);
        Complete();
    }

    /// <summary>Completes the response with a serialized body.</summary>
    public void Complete(ReadOnlyMemory<byte> body)
    {
        _bytes = body;
        Complete();
    }

    /// <summary>Completes the request without a response, as with acks=0.</summary>
    public void Complete()
    {
        _isDone = true;
        connection.OnResponse();
    }

    public void Write(KafkaWriter writer)
    {
        if (_body is null && _bytes.IsEmpty && !IsBare)
        {
            return;
        }

        int frame = writer.BeginFrame();
        if (!IsBare)
        {
            writer.Int32(correlationId);
        }

        if (!IsBare && api.IsFlexible(version) && api.Key != ApiKeys.ApiVersions)
        {
            writer.UnsignedVarint(0);
        }

        if (_body is { } body)
        {
            body.Write(writer, version);
        }
        else
        {
            _bytes.Span.CopyTo(writer.Room(_bytes.Length));
        }

        writer.EndFrame(frame);
        _written();
    }
}

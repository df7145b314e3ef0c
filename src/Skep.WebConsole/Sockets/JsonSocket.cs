using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using Skep.Access;

namespace Skep.WebConsole.Sockets;

/// <summary>A WebSocket whose frames are JSON objects. Many may send; one receives.</summary>
/// <param name="socket">The WebSocket.</param>
/// <param name="closed">Ends all sending and receiving.</param>
internal sealed class JsonSocket(WebSocket socket, CancellationToken closed) : IDisposable
{
    private const int ReadBytes = 4096;

    private readonly SemaphoreSlim _sender = new(1);

    /// <summary>The next frame; null once the client closes.</summary>
    /// <exception cref="Grpc.Core.RpcException">It is too large, or no such frame.</exception>
    public async Task<ClientMessage?> ReceiveAsync(int largestBytes)
    {
        var bytes = new ArrayBufferWriter<byte>();
        ValueWebSocketReceiveResult read;
        do
        {
            read = await socket.ReceiveAsync(bytes.GetMemory(ReadBytes), closed);
            bytes.Advance(read.Count);
            if (bytes.WrittenCount > largestBytes)
            {
                throw Refusal.TooMuch($"a frame may have at most {largestBytes} bytes");
            }
        }
        while (!read.EndOfMessage);
        return read.MessageType == WebSocketMessageType.Close ? null : ClientMessage.Parse(bytes.WrittenSpan);
    }

    public async Task SendAsync(Action<Utf8JsonWriter> writeMembers)
    {
        await _sender.WaitAsync(closed);
        try
        {
            await socket.SendAsync(ApiJson.Object(writeMembers), WebSocketMessageType.Text, true, closed);
        }
        finally
        {
            _sender.Release();
        }
    }

    /// <summary>Sends a frame of a call.</summary>
    public Task SendAsync(int id, Action<Utf8JsonWriter> writeMembers) => SendAsync(json =>
    {
        json.WriteNumber("id", id);
        writeMembers(json);
    });

    public Task CloseAsync() => socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, closed);

    public void Dispose() => _sender.Dispose();
}

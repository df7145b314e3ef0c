using System.Buffers;
using System.Net;
using System.Net.Sockets;

namespace Skep.Networking.Dns;

/// <summary>Serves TCP. The queries of a connection are handled in order.</summary>
internal sealed class TcpServer(
    Socket listener, DnsClients clients, QueryHandler handler, DnsCounters counters, TimeProvider time, DnsLog log)
{
    public const int MaxConnections = 512, MaxConnectionsPerTask = 64;

    /// <summary>The time to send a query and read its response.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Quota _quota = new(MaxConnections, MaxConnectionsPerTask);

    /// <summary>Ends after the token is canceled and all connections are closed.</summary>
    /// <param name="draining">Makes it stop accepting, and end with its last connection.</param>
    public async Task RunAsync(CancellationToken draining, CancellationToken ct)
    {
        // The quota limits the connections.
        await using var server = new Linux.TcpServer(listener, int.MaxValue, ServeAsync, NotAccepted, (_, e) => log.Unexpected(e));
        await Task.Delay(System.Threading.Timeout.Infinite, draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await server.DrainAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        void NotAccepted(string reason)
        {
            if (!ct.IsCancellationRequested)
            {
                log.SocketError("accept a TCP connection", reason);
            }
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken ct)
    {
        UInt128 source = AddressBits.Of(((IPEndPoint)socket.RemoteEndPoint!).Address);
        if (clients.Find(source) is not { TaskId: var taskId })
        {
            counters.Count(Outcome.Refused);
            return;
        }

        if (!_quota.TryAcquire(taskId))
        {
            counters.Count(Outcome.Dropped);
            log.OverLimit(taskId, "TCP connections");
            return;
        }

        try
        {
            // Without a fixed size, the kernel would buffer megabytes for a client that does not read.
            socket.SendBufferSize = Wire.MaxMessageLength;
            using var timeout = new CancellationTokenSource(Timeout, time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
            await using var stream = new NetworkStream(socket);
            while (await TcpFraming.ReadAsync(stream, DnsQuery.MaxLength, stop.Token) is { } query)
            {
                timeout.CancelAfter(Timeout);
                if (!await RespondAsync(stream, clients.Find(source), query, stop.Token))
                {
                    break;
                }

                // A client that always has another query ready must not keep the thread.
                await Task.Yield();
            }
        }
        catch (InvalidDataException)
        {
            counters.Count(Outcome.Malformed);
            log.Malformed(taskId);
        }
        finally
        {
            _quota.Release(taskId);
        }
    }

    private async Task<bool> RespondAsync(NetworkStream stream, DnsClient? client, byte[] query, CancellationToken ct)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(Wire.MaxMessageLength);
        (int length, Task<byte[]>? forwarded) = handler.Handle(client, query, tcp: true, buffer.AsSpan(0, Wire.MaxMessageLength), ct);
        byte[]? frame = length > 0 ? TcpFraming.Frame(buffer.AsSpan(0, length)) : null;
        ArrayPool<byte>.Shared.Return(buffer);
        frame = forwarded is null ? frame : TcpFraming.Frame(await forwarded);
        if (frame is null)
        {
            return false;
        }

        await stream.WriteAsync(frame, ct);
        return true;
    }
}

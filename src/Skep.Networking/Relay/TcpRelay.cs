using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Networking.Model;

namespace Skep.Networking.Relay;

/// <summary>
/// Forwards TCP connections from a listening socket to tasks. When one side closes its direction, the other side's is closed, too.
/// Connections continue after the socket has stopped listening, so that a service that ends can complete its requests.
/// </summary>
/// <param name="listener">The listening socket.</param>
/// <param name="backends">The tasks.</param>
/// <param name="limits">The limits for the port.</param>
/// <param name="connections">Cancels the connections.</param>
[SuppressMessage(
    "Reliability", "CA1001", Justification = "Connections outlive the listener, and a semaphore without a wait handle needs no disposal.")]
internal sealed class TcpRelay(
    Socket listener, int port, Backends backends, RelayLimits limits, TimeProvider time, ILogger logger, CancellationToken connections)
{
    private const int KeepAliveSeconds = 120;

    // If the process has too few file descriptors, an immediate attempt would fail, too.
    private static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _slots = new(limits.MaxConnections);
    private readonly FullWarning _full = new(port, "tcp", limits.MaxConnections, time, logger);

    /// <summary>Accepts connections until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            if (!await _slots.WaitAsync(0, ct))
            {
                _full.Log();
                await _slots.WaitAsync(ct);
            }

            Socket client;
            try
            {
                client = await listener.AcceptAsync(ct);
            }
            catch (SocketException) when (!ct.IsCancellationRequested)
            {
                // Either the client has gone already, or there are too few file descriptors. In both cases the port stays open.
                _slots.Release();
                await Task.Delay(AcceptRetry, ct);
                continue;
            }

            _ = ServeAsync(client);
        }
    }

    private async Task ServeAsync(Socket client)
    {
        try
        {
            using (client)
            {
                client.NoDelay = true;

                // Detects clients that have disappeared without closing the connection.
                client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
                using Socket? task = await ConnectAsync();
                if (task is not null)
                {
                    using var both = CancellationTokenSource.CreateLinkedTokenSource(connections);
                    await Task.WhenAll(CopyAsync(client, task, both), CopyAsync(task, client, both));
                }
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side has disconnected: close both.
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task<Socket?> ConnectAsync()
    {
        foreach (IPEndPoint backend in backends.InTurn())
        {
            var socket = new Socket(backend.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connections);
            timeout.CancelAfter(limits.ConnectTimeout);
            try
            {
                await socket.AllowOverlay().ConnectAsync(backend, timeout.Token);
                return socket;
            }
            catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !connections.IsCancellationRequested))
            {
                socket.Dispose();
                RelayLog.RelayFailed(logger, port, "tcp", backend.ToString(), e.Message);
            }
        }

        return null;
    }

    private async Task CopyAsync(Socket from, Socket to, CancellationTokenSource both)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(limits.BufferSizeBytes);
        try
        {
            while (true)
            {
                int read = await from.ReceiveAsync(buffer, SocketFlags.None, both.Token);
                if (read == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }

                for (int sent = 0; sent < read;)
                {
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), SocketFlags.None, both.Token);
                }
            }
        }
        catch (SocketException)
        {
            // One direction has failed, so the other one must end, too.
            await both.CancelAsync();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}

using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Networking.Model;

namespace Skep.Networking.Relay;

/// <summary>
/// Forwards datagrams from a socket to tasks. All datagrams of a client go to the same task; its session ends after some time without
/// datagrams.
/// </summary>
internal sealed class UdpRelay(Socket listener, int port, Backends backends, RelayLimits limits, TimeProvider time, ILogger logger)
{
    private const int MaxDatagramSizeBytes = 65535;
    private readonly ConcurrentDictionary<SocketAddress, Session> _sessions = new();
    private readonly FullWarning _full = new(port, "udp", limits.MaxSessions, time, logger);

    /// <summary>The number of open sessions.</summary>
    public int Count => _sessions.Count;

    /// <summary>Forwards datagrams until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        byte[] buffer = new byte[MaxDatagramSizeBytes], localAddress = PacketInfo.Enable(listener);
        var from = new SocketAddress(listener.AddressFamily);
        try
        {
            while (true)
            {
                int? received = PacketInfo.TryReceive(listener, buffer, from, localAddress);
                if (received is not { } size)
                {
                    await listener.ReceiveAsync(buffer.AsMemory(0, 1), SocketFlags.Peek, ct);
                }
                else if (SessionOf(from, ct) is { } session)
                {
                    session.RespondFrom(localAddress);
                    await session.SendAsync(buffer.AsMemory(0, size), ct);
                }
            }
        }
        finally
        {
            foreach (Session session in _sessions.Values)
            {
                session.Socket.Dispose();
            }
        }
    }

    private Session? SessionOf(SocketAddress client, CancellationToken ct)
    {
        if (_sessions.TryGetValue(client, out Session? known))
        {
            if (backends.Contains(known.Backend))
            {
                return known;
            }

            // The task was withdrawn. Its session still relays responses until it is idle.
            _sessions.TryRemove(client, out _);
        }

        if (_sessions.Count >= limits.MaxSessions)
        {
            _full.Log();
            return null;
        }

        if (backends.InTurn() is not [var backend, ..])
        {
            return null;
        }

        var key = new SocketAddress(client.Family, client.Size);
        client.Buffer[..client.Size].CopyTo(key.Buffer);
        var socket = new Socket(backend.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            // It fails while the transit link is missing, as just after a boot. The default route would take the datagram in plain text.
            if (Reserved.Transit4.Contains(backend.Address))
            {
                socket.Bind(new IPEndPoint(Reserved.Self4, 0));
            }
            socket.AllowOverlay().Connect(backend);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            RelayLog.RelayFailed(logger, port, "udp", backend.ToString(), e.Message);
            return null;
        }

        var session = new Session(socket, backend, time);
        _sessions[key] = session;
        _ = RelayResponsesAsync(key, session, ct);
        return session;
    }

    private async Task RelayResponsesAsync(SocketAddress client, Session session, CancellationToken ct)
    {
        byte[] look = new byte[1];
        try
        {
            while (true)
            {
                TimeSpan left = limits.SessionIdle - time.GetElapsedTime(session.LastUsed);
                if (left <= TimeSpan.Zero)
                {
                    return;
                }

                using var idle = new CancellationTokenSource(left, time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, idle.Token);
                try
                {
                    // A waiting session has no buffer: there may be thousands, and few receive a response at the same time.
                    await session.Socket.ReceiveAsync(look, SocketFlags.Peek, either.Token);
                    session.Touch();
                    await PassOnAsync(session, client, either.Token);
                }
                catch (OperationCanceledException) when (!ct.IsCancellationRequested)
                {
                    // The session may have been idle for too long; datagrams from the client count, too.
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The task does not listen, or the port was closed: the client's next datagram begins a new session.
        }
        finally
        {
            _sessions.TryRemove(new(client, session));
            session.Socket.Dispose();
        }
    }

    private async Task PassOnAsync(Session session, SocketAddress client, CancellationToken ct)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(MaxDatagramSizeBytes);
        try
        {
            int size = await session.Socket.ReceiveAsync(buffer, SocketFlags.None, ct);
            bool isSent = PacketInfo.TrySend(listener, buffer.AsSpan(0, size), client, session.LocalAddress);
            if (!isSent)
            {
                // The request was a broadcast, or the socket's buffer is full.
                await listener.SendToAsync(buffer.AsMemory(0, size), SocketFlags.None, client, ct);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private sealed class Session(Socket socket, IPEndPoint backend, TimeProvider time)
    {
        private long _lastUsed = time.GetTimestamp();
        private volatile byte[] _localAddress = [];

        public Socket Socket => socket;

        public IPEndPoint Backend => backend;

        public long LastUsed => Volatile.Read(ref _lastUsed);

        /// <summary>The address to which the client sent its last datagram.</summary>
        public ReadOnlySpan<byte> LocalAddress => _localAddress;

        public void Touch() => Volatile.Write(ref _lastUsed, time.GetTimestamp());

        public void RespondFrom(ReadOnlySpan<byte> localAddress)
        {
            if (!localAddress.SequenceEqual(_localAddress))
            {
                _localAddress = localAddress.ToArray();
            }
        }

        public async ValueTask SendAsync(ReadOnlyMemory<byte> datagram, CancellationToken ct)
        {
            Touch();
            try
            {
                await socket.SendAsync(datagram, SocketFlags.None, ct);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // Datagrams may be lost. If the socket is closed, the session's reader notices it.
            }
        }
    }
}

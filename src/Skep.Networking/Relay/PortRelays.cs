using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Networking.Model;

namespace Skep.Networking.Relay;

/// <summary>
/// Listens on published ports and forwards their connections in user space. Holding a port also proves that no other process listens on
/// it, and keeps one from starting to. Not thread-safe.
/// </summary>
internal sealed class PortRelays(RelayLimits limits, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private const int ListenBacklog = 512;

    private readonly CancellationTokenSource _connections = new();
    private readonly Dictionary<PortKey, Listener> _ports = [];

    /// <summary>The ports whose sockets have failed. <see cref="Open"/> replaces them.</summary>
    public IEnumerable<PortKey> Failed => _ports.Where(static p => p.Value.Running.IsCompleted).Select(static p => p.Key);

    /// <summary>Opens a port, or changes its backends.</summary>
    /// <returns>Why the port cannot be opened; null if it is open.</returns>
    public string? Open(PortKey port, IReadOnlyList<IPEndPoint> backends)
    {
        if (_ports.GetValueOrDefault(port) is { Running.IsCompleted: false } open)
        {
            open.Backends.Set(backends);
            return null;
        }
        Close(port);
        try
        {
            var listener = new Listener(Bind(port), new(), new());
            listener.Backends.Set(backends);
            CancellationToken stopping = listener.Stopping.Token;
            listener.Running = Task.Run(() => RunAsync(port, listener, stopping), CancellationToken.None);
            _ports[port] = listener;
            RelayLog.Opened(logger, port.Port, port.Protocol);
            return null;
        }
        catch (SocketException e)
        {
            return Reason(e);
        }
    }

    /// <summary>Why a port cannot be opened; null if it can.</summary>
    public static string? Probe(PortKey port)
    {
        try
        {
            Bind(port).Dispose();
            return null;
        }
        catch (SocketException e)
        {
            return Reason(e);
        }
    }

    /// <summary>Releases a port immediately. Its TCP connections continue.</summary>
    public void Close(PortKey port)
    {
        if (_ports.Remove(port, out Listener? listener))
        {
            listener.Stopping.Cancel();
            listener.Socket.Dispose();
            listener.Stopping.Dispose();
            RelayLog.Closed(logger, port.Port, port.Protocol);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task[] running = [.. _ports.Values.Select(static l => l.Running)];
        Array.ForEach([.. _ports.Keys], Close);
        await Task.WhenAll(running);
        await _connections.CancelAsync();
        _connections.Dispose();
    }

    private async Task RunAsync(PortKey port, Listener listener, CancellationToken stopping)
    {
        try
        {
            await (port.IsUdp
                ? new UdpRelay(listener.Socket, port.Port, listener.Backends, limits, time, logger).RunAsync(stopping)
                : new TcpRelay(listener.Socket, port.Port, listener.Backends, limits, time, logger, _connections.Token)
                    .RunAsync(stopping));
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            if (!stopping.IsCancellationRequested)
            {
                RelayLog.Failed(logger, port.Port, port.Protocol, e.Message);
            }
        }
    }

    private static string Reason(SocketException e) =>
        e.SocketErrorCode == SocketError.AddressAlreadyInUse ? "it is in use by another process" : e.Message;

    private static Socket Bind(PortKey port)
    {
        // This constructor creates a dual-stack socket if the machine has IPv6.
        Socket socket = port.IsUdp ? new(SocketType.Dgram, ProtocolType.Udp) : new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(socket.DualMode ? IPAddress.IPv6Any : IPAddress.Any, port.Port));
            if (!port.IsUdp)
            {
                socket.Listen(ListenBacklog);
            }
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed record Listener(Socket Socket, Backends Backends, CancellationTokenSource Stopping)
    {
        public Task Running { get; set; } = Task.CompletedTask;
    }
}

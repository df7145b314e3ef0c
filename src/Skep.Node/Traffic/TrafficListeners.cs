using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.Networking.Dns;
using Skep.Networking.Model;
using Skep.Router;

namespace Skep.Node.Traffic;

/// <summary>
/// The daemon's copies of the traffic process's listening sockets. While one process follows another, connections wait in their backlog
/// and are not refused. Not thread-safe.
/// </summary>
internal sealed class TrafficListeners : IDisposable
{
    private const int RelayBacklog = 1_024;

    private readonly Dictionary<string, SafeFileHandle> _sockets = [];

    /// <summary>Takes the listeners of a process from before the daemon's start.</summary>
    public void Adopt(Envelope hello, IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            if (hello.Take(name) is { } socket)
            {
                _sockets[name] = socket;
            }
        }
    }

    /// <exception cref="IOException">The address cannot be bound.</exception>
    public void OpenRouter(string name, string address)
    {
        if (address.Length > 0 && !_sockets.ContainsKey(name))
        {
            using Socket socket = RouterSocket.Open(IPEndPoint.Parse(address));
            Keep(name, socket);
        }
    }

    /// <returns>Why it cannot; null if the sockets are open.</returns>
    public string? TryOpenDns() => TryOpen(TrafficFiles.DnsTcp, "the DNS server", Reserved.Dns, () =>
    {
        using var sockets = new DnsSockets(Reserved.Dns);
        Keep(TrafficFiles.DnsUdp, sockets.Udp);
        Keep(TrafficFiles.DnsIsolatedUdp, sockets.IsolatedUdp);
        Keep(TrafficFiles.DnsTcp, sockets.Tcp);
    });

    /// <inheritdoc cref="TryOpenDns"/>
    public string? TryOpenRelay() => TryOpen(TrafficFiles.Relay, "the relay to built-in services", Reserved.BuiltIn, () =>
    {
        // The address may not exist yet.
        const int IPLevel = 0, FreeBindOption = 15;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.SetRawSocketOption(IPLevel, FreeBindOption, BitConverter.GetBytes(1));
        socket.Bind(Reserved.BuiltIn);
        socket.Listen(RelayBacklog);
        Keep(TrafficFiles.Relay, socket);
    });

    /// <summary>Attaches the listeners that a process does not have yet, and notes them.</summary>
    public void AttachTo(Envelope update, HashSet<string> sent)
    {
        foreach ((string name, SafeFileHandle socket) in _sockets.Where(pair => !sent.Contains(pair.Key)))
        {
            update.Files[name] = Descriptors.Duplicate(socket);
            sent.Add(name);
        }
    }

    public void Dispose()
    {
        _sockets.Values.ToList().ForEach(static socket => socket.Dispose());
        _sockets.Clear();
    }

    private string? TryOpen(string name, string server, IPEndPoint address, Action open)
    {
        try
        {
            if (!_sockets.ContainsKey(name))
            {
                open();
            }
            return null;
        }
        catch (SocketException e)
        {
            return $"{server} cannot listen on {address}: {e.Message}; free port {address.Port}";
        }
    }

    // A plain descriptor, because closing one never affects the other process.
    private void Keep(string name, Socket socket) => _sockets[name] = Descriptors.Duplicate(socket.SafeHandle);
}

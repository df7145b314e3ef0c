using System.Net;
using System.Net.Sockets;
using Skep.Linux;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.V1;
using Outcome = Skep.V1.ConnectProbe.Types.Outcome;

namespace Skep.Networking.Probes;

/// <summary>Runs the probes of <c>network why</c>, with sockets in a task's network namespace, so that its image needs no tools.</summary>
/// <param name="processId">A process of the task.</param>
/// <param name="attachment">The task's first overlay network.</param>
public sealed class TaskProbes(int processId, Attachment attachment, TimeProvider time)
{
    private const int MaxTargets = 16, MaxListeners = 64;
    private const int DnsPort = 53;

    // Long enough for one retransmission, and for the kernel to give up on ARP.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3.5);

    private static readonly IPAddress EngineDns = IPAddress.Parse("127.0.0.11");

    /// <param name="path">The node's data path; null if it has none.</param>
    /// <param name="transitAddressOf">The address that responds through the tunnel to a node.</param>
    /// <exception cref="NetworkException">The task's network namespace cannot be entered.</exception>
    public async Task<NetworkProbeResult> RunAsync(
        NetworkProbeRequest request, DataPath? path, Func<string, IPAddress?> transitAddressOf, CancellationToken ct)
    {
        IEnumerable<IPAddress> addresses = request.Port is > 0 and <= ushort.MaxValue ? Addresses.Parse(request.Addresses) : [];
        Task<LookupProbe?> lookup = LookUpAsync(request.Name, ct);
        Task<ConnectProbe[]> connections = Task.WhenAll(addresses.Take(MaxTargets).Select(a => ConnectAsync(a, (int)request.Port, ct)));
        Task<TunnelProbe[]> tunnels = Task.WhenAll(request.NodeIds.Take(MaxTargets)
            .Select(id => TunnelEcho.ProbeAsync(id, transitAddressOf(id), path, request.MaxMtu, time, ct)));
        await Task.WhenAll(lookup, connections, tunnels);
        return new()
        {
            Lookup = await lookup,
            Connections = { await connections },
            Tunnels = { await tunnels },
            Listeners = { request.Listeners ? Inside(ListListeners) : [] },
        };
    }

    private static string[] ListListeners() => [.. Listeners.Tcp.Take(MaxListeners).Select(static local => $"{local}")];

    // Docker's containers query the engine, which forwards to the gateway. Podman's query the gateway.
    private async Task<LookupProbe?> LookUpAsync(string name, CancellationToken ct)
    {
        if (name.Length == 0)
        {
            return null;
        }
        async Task<LookupProbe?> AtAsync(IPAddress server)
        {
            using Socket socket = Inside(static () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
            return await NameLookup.QueryAsync(socket, new(server, DnsPort), name, time, ct);
        }
        return await AtAsync(EngineDns) ?? await AtAsync(attachment.Network.IPv4.Gateway) ?? new() { Error = "no DNS server is listening" };
    }

    private async Task<ConnectProbe> ConnectAsync(IPAddress address, int port, CancellationToken ct)
    {
        using Socket socket = Inside(() => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        var probe = new ConnectProbe { Address = address.ToString() };
        try
        {
            await socket.ConnectAsync(new IPEndPoint(address, port), ct).AsTask().WaitAsync(ConnectTimeout, time, ct);
            probe.Outcome = Outcome.Connected;
        }
        catch (SocketException e)
        {
            probe.Outcome = e.SocketErrorCode == SocketError.ConnectionRefused ? Outcome.Refused : Outcome.Unreachable;
        }
        catch (TimeoutException)
        {
            probe.Outcome = Outcome.TimedOut;
        }
        return probe;
    }

    private T Inside<T>(Func<T> run)
    {
        try
        {
            return NamespaceThread.Run(processId, () => HasAddress(attachment.IPv4) ? run() : throw new IOException(
                $"process {processId} does not have the address {attachment.IPv4}; swarmd must run in the engine's PID namespace"));
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw new NetworkException($"cannot enter the task's network namespace: {e.Message}", e);
        }
    }

    // The process ID may belong to another process by now. Only a local address is its own source address; nothing is sent.
    private static bool HasAddress(IPAddress address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(new IPEndPoint(address, DnsPort));
        return address.Equals(((IPEndPoint)socket.LocalEndPoint!).Address);
    }
}

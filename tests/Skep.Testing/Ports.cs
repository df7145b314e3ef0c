using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Skep.Testing;

/// <summary>Ports for servers that cannot be told to choose their own.</summary>
public static class Ports
{
    // Below the published ports that managers assign, and below the ephemeral ports of outgoing connections.
    private const int Lowest = 20_000, Count = 10_000;

    private static readonly ConcurrentBag<Socket> Claims = [];

    /// <summary>A port that is free for TCP and UDP, and that no test process gets again while this one runs.</summary>
    public static int Free()
    {
        HashSet<int> udp = [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveUdpListeners().Select(static l => l.Port)];
        int start = Random.Shared.Next(Count);
        for (int i = 0; i < Count; i++)
        {
            int port = Lowest + ((start + i) % Count);
            if (!udp.Contains(port) && TryClaim(port) && IsFreeForTcp(port))
            {
                return port;
            }
        }
        throw new InvalidOperationException($"All {Count} ports from {Lowest} are in use or claimed by tests.");
    }

    // An abstract Unix socket is a lock that works across users and processes, and that ends with its process.
    private static bool TryClaim(int port)
    {
        var claim = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (!TryBind(claim, new UnixDomainSocketEndPoint($"\0skep-test-port-{port}")))
        {
            claim.Dispose();
            return false;
        }
        Claims.Add(claim);
        return true;
    }

    private static bool IsFreeForTcp(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(probe, new IPEndPoint(IPAddress.Any, port));
    }

    private static bool TryBind(Socket socket, EndPoint address)
    {
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }
}

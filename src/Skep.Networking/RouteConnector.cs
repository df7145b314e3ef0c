using System.Net;
using System.Net.Sockets;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking;

/// <summary>Opens an HTTP router's connections to tasks. Thread-safe.</summary>
/// <param name="withCapability">Runs an action on a thread that may set the mark of a socket.</param>
public sealed class RouteConnector(Func<Action, Task> withCapability, TimeProvider time)
{
    /// <summary>Long enough for two retransmissions.</summary>
    internal static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    /// <summary>The latest paths of the node's networking.</summary>
    public RoutePaths Paths { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new();

    /// <summary>Opens a TCP connection to a port of a task on any node.</summary>
    /// <exception cref="IOException">It failed or timed out. The message is for users, and does not name the task.</exception>
    public async ValueTask<Stream> ConnectAsync(RouteTaskEntry task, int port, CancellationToken ct)
    {
        RoutePaths paths = Paths;
        RouteTarget[] targets = RoutePlan.TargetsOf(paths, task, port);
        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        bool isTunneled = targets[0].PeerMark is not null;
        if (isTunneled && paths.TunnelProblem.Length > 0)
        {
            throw new IOException($"the router's node has no tunnel to other nodes: {paths.TunnelProblem}");
        }
        try
        {
            return await ConnectAsync(targets, either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new IOException($"connecting to port {port} timed out after {ConnectTimeout.TotalSeconds} s; check that the task's node "
                + (isTunneled ? "is up and runs this release, and that the firewalls allow the tunnel's UDP port"
                    : $"is up, and that the firewalls allow connections to {targets[0].Address}"));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            throw new IOException(
                $"port {port} refused the connection; check that the task listens on this port, and on all addresses (0.0.0.0)", e);
        }
        catch (SocketException e)
        {
            throw new IOException($"cannot connect to port {port}: {e.Message}", e);
        }
    }

    private async Task<Stream> ConnectAsync(RouteTarget[] targets, CancellationToken ct)
    {
        for (int i = 0; ; i++)
        {
            (IPEndPoint address, uint? mark) = targets[i];
            Socket? socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.NoDelay = true;
                await withCapability(() => _ = mark is null ? socket.AllowOverlay() : socket.RouteToPeer(mark.Value));
                await socket.ConnectAsync(address, ct);
                var stream = new NetworkStream(socket, ownsSocket: true);
                socket = null;
                return stream;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused && i + 1 < targets.Length)
            {
                // The process may listen on another address of its node.
            }
            finally
            {
                socket?.Dispose();
            }
        }
    }
}

using System.Net;
using System.Net.Sockets;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking;

// What an HTTP router needs: its entries of the table, and connections to tasks.
public sealed partial class NodeNetwork
{
    /// <summary>Long enough for two retransmissions.</summary>
    internal static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    private readonly List<RouteWatch> _routeWatches = [];

    /// <summary>
    /// Passes the entries of routes and their tasks, and the keys of removed ones: at once all of the saved table, then each change before
    /// its update is acknowledged. The callback runs under this object's lock, so it must not block.
    /// </summary>
    public IDisposable WatchRoutes(Action<IReadOnlyCollection<EndpointEntry>, IReadOnlyCollection<string>> apply)
    {
        lock (_gate)
        {
            Load();
            apply([.. _table.Entries.Where(IsOfRoutes)], []);
            var watch = new RouteWatch(this, apply);
            _routeWatches.Add(watch);
            return watch;
        }
    }

    /// <summary>Whether the table has a local task as the target of a route, so that routers may send requests to it.</summary>
    public bool IsRouted(string taskId) => Locked(() => _state.View.LocalRouteTasks.ContainsKey(taskId));

    /// <summary>Opens a TCP connection to a port of a task on any node.</summary>
    /// <exception cref="IOException">It failed or timed out. The message is for users, and does not name the task.</exception>
    public async ValueTask<Stream> ConnectAsync(RouteTaskEntry task, int port, CancellationToken ct)
    {
        RouteTarget[] targets = Locked(() => RoutePlan.TargetsOf(_state.View, task, port));
        using var timeout = new CancellationTokenSource(ConnectTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        bool isTunneled = targets[0].PeerMark is not null;
        try
        {
            await (isTunneled ? UntilTransitReadyAsync(either.Token) : Task.CompletedTask);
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

    private static async Task<Stream> ConnectAsync(RouteTarget[] targets, CancellationToken ct)
    {
        for (int i = 0; ; i++)
        {
            (IPEndPoint address, uint? mark) = targets[i];
            Socket? socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.NoDelay = true;
                await (mark is null ? socket.AllowOverlay() : socket.RouteToPeer(mark.Value)).ConnectAsync(address, ct);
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

    private static bool IsOfRoutes(EndpointEntry? entry) => entry is { Routes: not null } or { RouteTask: not null };

    // The first route's entries reach the router a moment before the link exists.
    private async Task UntilTransitReadyAsync(CancellationToken ct)
    {
        if (Locked(() => _readyTunnels.Contains(Reserved.TransitLink)))
        {
            return;
        }
        await Change(static () => { }).WaitAsync(ct);
        if (Locked(() => _readyTunnels.Contains(Reserved.TransitLink) ? null
            : _problems.FirstOrDefault(static p => p.Kind == NetworkProblemKind.Kernel)?.Text) is { } problem)
        {
            throw new IOException($"the router's node has no tunnel to other nodes: {problem}");
        }
    }

    private void NotifyRouteWatches(List<(EndpointEntry? Old, EndpointEntry? New)> changes)
    {
        if (_routeWatches.Count == 0)
        {
            return;
        }
        EndpointEntry[] put = [.. changes.Select(static c => c.New!).Where(IsOfRoutes)];
        string[] removed =
        [
            .. changes.Where(static c => IsOfRoutes(c.Old) && !IsOfRoutes(c.New)).Select(static c => c.Old!.Key)
                .Except(put.Select(static e => e.Key)),
        ];
        foreach (RouteWatch watch in put.Length + removed.Length > 0 ? _routeWatches.ToArray() : [])
        {
            try
            {
                watch.Apply(put, removed);
            }
            catch (Exception e)
            {
                // The table must still be saved, and reach the kernel.
                NetworkLog.RoutesNotApplied(_logger, e);
            }
        }
    }

    private sealed class RouteWatch(NodeNetwork network, Action<IReadOnlyCollection<EndpointEntry>, IReadOnlyCollection<string>> apply)
        : IDisposable
    {
        public void Apply(EndpointEntry[] put, string[] removed) => apply(put, removed);

        public void Dispose() => network.Locked(() => network._routeWatches.Remove(this));
    }
}

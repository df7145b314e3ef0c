using System.Net;
using System.Net.Sockets;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Node.Relay;

/// <summary>Relays the connections of local containers to the built-in services that their label <c>skep.uses</c> lists.</summary>
/// <param name="findTask">Returns the task with the label that has an address now; null if there is none.</param>
/// <param name="connect">Connects to a destination for a task's ID; throws <see cref="IOException"/>.</param>
internal sealed class BuiltInRelay(
    Func<IPAddress, CancellationToken, Task<RelayClient?>> findTask,
    Func<Destination, string, CancellationToken, Task<Stream>> connect,
    RelayReports reports,
    TimeProvider time)
{
    /// <summary>The time for finding the task and connecting to a server.</summary>
    public static readonly TimeSpan SetupTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A manager accepts 60 from one address by default, and all clients on this node share them.</summary>
    public const int MaxCoordinationConnectionsPerTask = 20;

    private const int KeepAliveSeconds = 30;
    private const int KeepAliveIntervalSeconds = 5;

    // By task ID, by task ID and service, and by address, which also bounds the clients whose task is not known yet.
    private readonly Dictionary<string, int> _open = [];

    public int MaxConnectionsPerTask { get; init; } = 1_000;

    /// <summary>Serves a connection until it ends. The caller closes the socket.</summary>
    /// <param name="port">The port that the container has connected to.</param>
    public async Task ServeAsync(Socket socket, int port, CancellationToken ct)
    {
        IPAddress from = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        if (Destination.Of(port) is not { } to)
        {
            string expected = string.Join(" or ", BuiltInService.All.Select(static s => $"{s.Host}:{s.Port}"));
            reports.Closed(from, null, RelayResult.Denied, $"port {port} belongs to no service; expected {expected}");
            return;
        }

        List<string> counted = [];
        try
        {
            await using Stream? server = await SetUpAsync(from, to, counted, ct);
            if (server is null)
            {
                return;
            }

            // A container's link can be removed before its connections are closed.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
            reports.Count(to.Service, RelayResult.Relayed);
            await using var client = new NetworkStream(socket, ownsSocket: false);
            await TwoWayCopy.RunAsync(client, server, ct);
        }
        finally
        {
            counted.ForEach(Uncount);
        }
    }

    // Returns the stream to the server, or reports why there is none.
    private async Task<Stream?> SetUpAsync(IPAddress from, Destination to, List<string> counted, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(SetupTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        RelayClient? task = null;
        try
        {
            if (!TryCount(from.ToString(), MaxConnectionsPerTask, counted))
            {
                return Close(RelayResult.Limited, $"it has {MaxConnectionsPerTask} connections, the limit for one task");
            }

            task = await findTask(from, either.Token);
            if (task is null || !task.Services.Contains(to.Service.Name))
            {
                return Close(
                    RelayResult.Denied,
                    task is null
                        ? $"it is not a running task with the label {SkepLabels.Uses.Name}; to allow it, add {SkepLabels.Uses.Name}="
                            + $"{to.Service.Name} to its service"
                        : $"its label {SkepLabels.Uses.Name} does not list {to.Service.Name}");
            }

            if (to.Service == BuiltInService.Coordination
                && !TryCount($"{task.TaskId} {to.Service.Name}", MaxCoordinationConnectionsPerTask, counted))
            {
                return Close(
                    RelayResult.Limited,
                    $"it has {MaxCoordinationConnectionsPerTask} connections to coordination, the limit for one task; share a client");
            }

            return TryCount(task.TaskId, MaxConnectionsPerTask, counted)
                ? await connect(to, task.TaskId, either.Token)
                : Close(RelayResult.Limited, $"it has {MaxConnectionsPerTask} connections, the limit for one task");
        }
        catch (Exception e) when (!ct.IsCancellationRequested && e is (IOException or OperationCanceledException))
        {
            string cause = timeout.IsCancellationRequested ? $"no response within {SetupTimeout.TotalSeconds} s" : e.Message;
            return Close(RelayResult.Failed, task is null ? $"cannot get its task from the engine: {cause}" : cause);
        }

        Stream? Close(RelayResult result, string reason)
        {
            reports.Closed(from, to.Service, result, task is null ? reason : $"task {task.Name}: {reason}");
            return null;
        }
    }

    private bool TryCount(string key, int max, List<string> counted)
    {
        lock (_open)
        {
            int count = _open.GetValueOrDefault(key);
            if (count >= max)
            {
                return false;
            }

            _open[key] = count + 1;
            counted.Add(key);
            return true;
        }
    }

    private void Uncount(string key)
    {
        lock (_open)
        {
            if (--_open[key] == 0)
            {
                _open.Remove(key);
            }
        }
    }
}

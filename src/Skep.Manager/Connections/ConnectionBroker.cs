using System.IO.Pipelines;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Connections;

/// <summary>
/// Connects people with the agents of the tasks that they want to reach. It works on the leading manager only; when another one leads, its
/// connections end.
/// </summary>
/// <param name="store">The cluster's objects.</param>
/// <param name="logger">Notes each connection: who looks into a task sees more than its log.</param>
public sealed partial class ConnectionBroker(ClusterStore store, TimeProvider time, ILogger<ConnectionBroker> logger)
    : ManagerLoop(time, logger)
{
    /// <summary>How many connections may be open at once.</summary>
    public const int MaxConnections = 1_000;

    private static readonly Status NotLeading = new(StatusCode.Unavailable, "this manager is not the leader; try again");

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Channel<ConnectionRequest>> _agents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TaskConnection> _open = new(StringComparer.Ordinal);
    private CancellationTokenSource? _leading;

    /// <summary>Cancelled when this manager leads no more.</summary>
    /// <exception cref="RpcException">It does not lead.</exception>
    internal CancellationToken EnsureLeading()
    {
        lock (_gate)
        {
            return _leading?.Token ?? throw new RpcException(NotLeading);
        }
    }

    /// <summary>Asks the agent of a task for a connection to it.</summary>
    /// <exception cref="RpcException">There can be none; the status says why.</exception>
    internal TaskConnection Open(ConnectionRequest request, PipeWriter toClient)
    {
        (SwarmTask task, Node? node) = Find(request.TaskId);
        ConnectionRequest requested = request.Clone();
        (requested.Id, requested.TaskId) = (Ids.New(), task.Id);
        var connection = new TaskConnection(requested, task.NodeId, toClient, Time.GetUtcNow());
        lock (_gate)
        {
            EvictOtherViewer(requested);
            if (_open.Count >= MaxConnections)
            {
                throw Refused(
                    StatusCode.ResourceExhausted, $"{MaxConnections} connections to tasks are already open; close some and try again");
            }

            if (!_agents.TryGetValue(task.NodeId, out Channel<ConnectionRequest>? agent) || !agent.Writer.TryWrite(requested))
            {
                throw Refused(StatusCode.FailedPrecondition, WhyNoAgent(task, node));
            }

            _open[requested.Id] = connection;
        }

        // A viewer asks for many connections; only the first is worth a line.
        if (requested.Display is not { } display || ConnectionsOf(display.ViewerId) == 1)
        {
            (string what, string name, string where) = (What(requested), ObjectNames.Of(task), NameOf(node, task.NodeId));
            LogOpened(Logger, what, name, where);
        }

        return connection;
    }

    /// <summary>Sends an agent a request of the leader's own; null if the agent does not listen, or too many are open.</summary>
    internal TaskConnection? TryOpen(string nodeId, ConnectionRequest request, PipeWriter response)
    {
        request.Id = Ids.New();
        lock (_gate)
        {
            return _open.Count < MaxConnections
                && _agents.TryGetValue(nodeId, out Channel<ConnectionRequest>? agent) && agent.Writer.TryWrite(request)
                ? _open[request.Id] = new(request, nodeId, response, Time.GetUtcNow())
                : null;
        }
    }

    /// <summary>Who looks at the windows of which task.</summary>
    internal IReadOnlyList<Viewer> Viewers()
    {
        lock (_gate)
        {
            return
            [
                .. _open.Values.Where(static c => c.Request.Display is not null).GroupBy(static c => c.Request.Display.ViewerId)
                    .Select(static own => own.MinBy(static c => c.Since)!)
                    .Select(static first => new Viewer
                    {
                        TaskId = first.Request.TaskId,
                        Name = first.Request.Display.ViewerName,
                        Since = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(first.Since),
                    }),
            ];
        }
    }

    /// <summary>Ends a connection, whoever carries it.</summary>
    internal void Close(TaskConnection connection)
    {
        lock (_gate)
        {
            _open.Remove(connection.Request.Id);
        }

        connection.Close();
    }

    /// <summary>The connection that an agent calls for; null where nobody waits for it on that node.</summary>
    internal TaskConnection? Take(string id, string nodeId)
    {
        lock (_gate)
        {
            return _open.TryGetValue(id, out TaskConnection? connection) && connection.NodeId == nodeId ? connection : null;
        }
    }

    /// <summary>What an agent is asked for from here on. An earlier listener of the same node hears no more.</summary>
    internal ChannelReader<ConnectionRequest> Listen(string nodeId)
    {
        var requests = Channel.CreateBounded<ConnectionRequest>(MaxConnections);
        lock (_gate)
        {
            if (_agents.Remove(nodeId, out Channel<ConnectionRequest>? earlier))
            {
                earlier.Writer.TryComplete();
            }

            _agents[nodeId] = requests;
        }

        return requests.Reader;
    }

    internal void StopListening(string nodeId, ChannelReader<ConnectionRequest> requests)
    {
        lock (_gate)
        {
            if (_agents.TryGetValue(nodeId, out Channel<ConnectionRequest>? current) && current.Reader == requests)
            {
                _agents.Remove(nodeId);
            }
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(ct);
        lock (_gate)
        {
            _leading = leading;
        }

        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, Time, ct);
        }
        finally
        {
            lock (_gate)
            {
                _leading = null;
            }

            await leading.CancelAsync();
        }
    }

    // A window can only be on one screen.
    private void EvictOtherViewer(ConnectionRequest requested)
    {
        if (requested.Display is not { Shared: false } display)
        {
            return;
        }

        TaskConnection[] others =
        [
            .. _open.Values.Where(c => c.Request.TaskId == requested.TaskId
                && c.Request.Display is { } other && other.ViewerId != display.ViewerId),
        ];
        if (others is [var first, ..] && !display.TakeOver)
        {
            throw Refused(
                StatusCode.FailedPrecondition,
                $"{first.Request.Display.ViewerName} has been viewing this task since {first.Since:HH:mm:ss} UTC; add --take-over to end "
                + "that session and close its windows");
        }

        foreach (TaskConnection other in others)
        {
            other.Break($"{display.ViewerName} has taken over the windows");
            _open.Remove(other.Request.Id);
        }
    }

    private int ConnectionsOf(string viewerId)
    {
        lock (_gate)
        {
            return _open.Values.Count(c => c.Request.Display?.ViewerId == viewerId);
        }
    }

    private (SwarmTask Task, Node? Node) Find(string taskId)
    {
        (SwarmTask? task, Node? node) = store.Read(view =>
        {
            SwarmTask? found = view.Get<SwarmTask>(taskId);
            return (found, found is null ? null : view.Get<Node>(found.NodeId));
        });
        if (task is null)
        {
            throw Refused(StatusCode.NotFound, $"task {taskId} not found");
        }

        return task.Status?.State == TaskState.Running
            ? (task, node)
            : throw Refused(
                StatusCode.FailedPrecondition,
                $"task {task.Id} is not running: it is {WireNames.Of(task.Status?.State ?? default)}; "
                + $"for details, run 'swarmctl task why {task.Id}'");
    }

    private static string WhyNoAgent(SwarmTask task, Node? node)
    {
        string name = NameOf(node, task.NodeId);
        return node is not null && !SkepMark.IsOn(node)
            ? $"node {name} is a Docker Engine, which does not accept connections from managers: "
                + $"run 'docker exec {task.Status.Container?.ContainerId}' on {name}"
            : node?.Status?.State == NodeStatus.Types.State.Ready
            ? $"node {name} does not accept connections: its swarmd is too old or has just started; upgrade it or try again"
            : $"node {name} is {WireNames.Of(node?.Status?.State ?? default)}: start its swarmd, then try again";
    }

    private static string NameOf(Node? node, string id) => node?.Description?.Hostname is { Length: > 0 } name ? name : id;

    private static string What(ConnectionRequest request) => request.KindCase switch
    {
        ConnectionRequest.KindOneofCase.Port => $"port {request.Port.Port}",
        ConnectionRequest.KindOneofCase.Copy => $"the files at {request.Copy.Path}",
        ConnectionRequest.KindOneofCase.Display => $"the windows, as {request.Display.ViewerName},",
        _ => $"command {request.Exec.Command[0]}",
    };

    internal static RpcException Refused(StatusCode code, string why) => new(new Status(code, why));

    [LoggerMessage(
        EventId = 1901,
        Level = LogLevel.Information,
        Message = "A control API client is connecting to {What} of task {Task} on {Node}")]
    private static partial void LogOpened(ILogger logger, string what, string task, string node);
}

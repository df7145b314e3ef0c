using System.IO.Pipelines;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Connections;

/// <summary>Connects clients with the agents of their tasks. It runs only on the leader; a leader change ends its connections.</summary>
/// <param name="logger">Logs each connection, because access to a task reveals more than its logs.</param>
public sealed partial class ConnectionBroker(ClusterStore store, TimeProvider time, ILogger<ConnectionBroker> logger)
    : ManagerLoop(time, logger)
{
    /// <summary>The maximum number of open connections.</summary>
    public const int MaxConnections = 1_000;

    private static readonly Status NotLeading = new(StatusCode.Unavailable, "this manager is not the leader; try again");

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Channel<ConnectionRequest>> _agents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TaskConnection> _open = new(StringComparer.Ordinal);
    private CancellationTokenSource? _leading;

    /// <summary>Cancelled when this manager loses leadership.</summary>
    /// <exception cref="RpcException">This manager is not the leader.</exception>
    internal CancellationToken EnsureLeading()
    {
        lock (_gate)
        {
            return _leading?.Token ?? throw new RpcException(NotLeading);
        }
    }

    /// <summary>Requests a connection to a task from its agent.</summary>
    /// <exception cref="RpcException">The connection is not possible; the status gives the reason.</exception>
    internal TaskConnection Open(ConnectionRequest request, PipeWriter toClient)
    {
        (SwarmTask task, Node? node) = Find(request);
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

        // A viewer requests many connections; only the first is logged.
        bool isRepeated = requested.Display is { } display && ConnectionsOf(display.ViewerId) > 1;
        if (!isRepeated && requested.Probe?.IsPeriodic != true)
        {
            (string what, string name, string where) = (What(requested), ObjectNames.Of(task), NameOf(node, task.NodeId));
            LogOpened(Logger, what, name, where);
        }

        return connection;
    }

    /// <summary>Sends the leader's own request to an agent; null if the agent is not listening, or too many connections are open.</summary>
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

    /// <summary>The current viewers of each task's windows.</summary>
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

    internal void Close(TaskConnection connection)
    {
        lock (_gate)
        {
            _open.Remove(connection.Request.Id);
        }

        connection.Close();
    }

    /// <summary>The connection that an agent wants to serve; null if no client is waiting for it on that node.</summary>
    internal TaskConnection? Take(string id, string nodeId)
    {
        lock (_gate)
        {
            return _open.TryGetValue(id, out TaskConnection? connection) && connection.NodeId == nodeId ? connection : null;
        }
    }

    /// <summary>Subscribes to the requests for a node's agent, replacing any earlier listener of that node.</summary>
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

    private (SwarmTask Task, Node? Node) Find(ConnectionRequest request)
    {
        string taskId = request.TaskId;
        (SwarmTask? task, Node? node) = store.Read(view =>
        {
            SwarmTask? found = view.Get<SwarmTask>(taskId);
            return (found, found is null ? null : view.Get<Node>(found.NodeId));
        });
        if (task is null)
        {
            throw Refused(StatusCode.NotFound, $"task {taskId} not found");
        }

        return ConnectableTasks.Accepts(task, request)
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
            ? $"node {name} does not accept connections: its swarmd has just stopped or started, or is too old; "
                + "try again, or upgrade it"
            : $"node {name} is {WireNames.Of(node?.Status?.State ?? default)}: start its swarmd, then try again";
    }

    private static string NameOf(Node? node, string id) => node?.Description?.Hostname is { Length: > 0 } name ? name : id;

    private static string What(ConnectionRequest request) => request.KindCase switch
    {
        ConnectionRequest.KindOneofCase.Port => $"port {request.Port.Port}",
        ConnectionRequest.KindOneofCase.Copy => $"the files at {request.Copy.Path}",
        ConnectionRequest.KindOneofCase.Display => $"the windows, as {request.Display.ViewerName},",
        _ when request.Exec.Attach => "the standard streams",
        _ => $"command {request.Exec.Command[0]}",
    };

    internal static RpcException Refused(StatusCode code, string why) => new(new Status(code, why));

    [LoggerMessage(
        EventId = 1901,
        Level = LogLevel.Information,
        Message = "A control API client is connecting to {What} of task {Task} on {Node}")]
    private static partial void LogOpened(ILogger logger, string what, string task, string node);
}

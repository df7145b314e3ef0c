using System.Threading.Channels;
using Docker.Swarmkit.V1;

namespace Skep.Manager.Logs;

/// <summary>
/// A client's request to read logs: the nodes that have the logs, the received messages, and the errors. It applies back-pressure: if the
/// client reads slowly, so do the streams from the agents, and no message is dropped.
/// </summary>
internal sealed class LogSubscription(SubscriptionMessage message)
{
    /// <summary>How many messages may wait for the client.</summary>
    private const int Backlog = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, bool> _doneByNode = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unscheduledTasks = new(StringComparer.Ordinal);
    private readonly List<string> _errors = [];
    private readonly HashSet<string> _taskIds = [.. message.Selector.TaskIds];
    private readonly HashSet<string> _serviceIds = [.. message.Selector.ServiceIds];
    private readonly Channel<PublishLogsMessage> _published = Channel.CreateBounded<PublishLogsMessage>(Backlog);

    /// <summary>The message that announces to agents this subscription.</summary>
    public SubscriptionMessage Message => message;

    public string Id => message.Id;

    public bool Follows => message.Options?.Follow == true;

    /// <summary>The messages from the agents. Completes when every node has sent everything; never for a client that follows.</summary>
    public ChannelReader<PublishLogsMessage> Published => _published.Reader;

    public IReadOnlyList<string> Nodes
    {
        get
        {
            lock (_gate)
            {
                return [.. _doneByNode.Keys];
            }
        }
    }

    /// <summary>Why nodes have not sent everything.</summary>
    public IReadOnlyList<string> Errors
    {
        get
        {
            lock (_gate)
            {
                return [.. _errors];
            }
        }
    }

    /// <summary>Whether the subscription includes a task.</summary>
    public bool Wants(SwarmTask task) => _taskIds.Contains(task.Id) || _serviceIds.Contains(task.ServiceId);

    /// <summary>Adds a node.</summary>
    /// <returns>Whether the node is new.</returns>
    public bool AddNode(string nodeId)
    {
        lock (_gate)
        {
            return _doneByNode.TryAdd(nodeId, false);
        }
    }

    /// <summary>Adds the node of a task, or records that the task has none yet.</summary>
    /// <returns>The node if it is new.</returns>
    public string? AddTask(SwarmTask task)
    {
        lock (_gate)
        {
            _unscheduledTasks.Remove(task.Id);
            if (task.NodeId.Length == 0)
            {
                // If the task was cancelled before it had a node, it has no logs.
                if (task.DesiredState <= TaskState.Complete)
                {
                    _unscheduledTasks.Add(task.Id);
                }
                return null;
            }
            return _doneByNode.TryAdd(task.NodeId, false) ? task.NodeId : null;
        }
    }

    /// <summary>Whether a node has not sent everything yet.</summary>
    public bool Awaits(string nodeId)
    {
        lock (_gate)
        {
            return _doneByNode.TryGetValue(nodeId, out bool done) && !done;
        }
    }

    /// <summary>
    /// Records that a node has sent everything. With a following client a node is never done, because its agent may reconnect.
    /// </summary>
    public void Done(string nodeId, string? error)
    {
        lock (_gate)
        {
            if (Follows || !_doneByNode.TryGetValue(nodeId, out bool done) || done)
            {
                return;
            }
            _doneByNode[nodeId] = true;
            if (error is not null)
            {
                _errors.Add(error);
            }
        }
        CompleteWhenDone();
    }

    /// <summary>Completes the messages when no node has more to send.</summary>
    public void CompleteWhenDone()
    {
        lock (_gate)
        {
            if (!Follows && _doneByNode.Values.All(done => done))
            {
                _published.Writer.TryComplete();
            }
        }
    }

    /// <summary>Passes on a message from an agent; waits if the client is slow.</summary>
    /// <exception cref="ChannelClosedException">The client has stopped reading.</exception>
    public ValueTask PublishAsync(PublishLogsMessage logs, CancellationToken ct) => _published.Writer.WriteAsync(logs, ct);

    /// <summary>Closes the subscription: agents that still send get an error.</summary>
    public void Close() => _published.Writer.TryComplete();

    /// <summary>Which logs are missing, in SwarmKit's words; null if none are.</summary>
    public string? Shortfall()
    {
        lock (_gate)
        {
            string[] reasons = [.. _errors, .. _unscheduledTasks.Select(id => $"task {id} has not been scheduled")];
            return reasons.Length == 0
                ? null
                : $"warning: incomplete log stream. some logs could not be retrieved for the following reasons: "
                + $"{string.Join(", ", reasons)}";
        }
    }
}

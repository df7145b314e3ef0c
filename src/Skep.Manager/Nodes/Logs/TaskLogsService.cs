using System.IO.Pipelines;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Connections;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Logs;

/// <summary>Passes a search of logs to the nodes, and their results to the client. It keeps no line.</summary>
public sealed class TaskLogsService(ClusterStore store, ConnectionBroker broker, LogHub hub, TimeProvider time) : TaskLogs.TaskLogsBase
{
    private const int MaxSearches = 32;
    private const int NodesAtOnce = 16;
    private const int MaxReasonChars = 500;

    // A node sends a frame every second, except while it waits for its engine.
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(20);

    // After an election, agents need a moment to find the leader.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ConnectInterval = TimeSpan.FromMilliseconds(100);

    private int _searches;

    private delegate ValueTask Sink(TaskLines lines, CancellationToken ct);

    public override async Task Search(
        SearchLogsRequest request, IServerStreamWriter<SearchLogsResponse> responseStream, ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, broker.EnsureLeading());
        var results = Channel.CreateBounded<SearchLogsResponse>(1);
        Task searching = Task.CompletedTask;
        try
        {
            if (Interlocked.Increment(ref _searches) > MaxSearches)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"{MaxSearches} searches of logs are running: try again"));
            }

            // Handlers run on the sockets' threads, which must not block.
            searching = Task.Run(() => SearchAsync(request, results.Writer, ending.Token), CancellationToken.None);
            await foreach (SearchLogsResponse response in results.Reader.ReadAllAsync(ending.Token))
            {
                await responseStream.WriteAsync(response, ending.Token);
            }
            await searching;
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new(StatusCode.Unavailable, "the leader has changed during the search; try again"));
        }
        finally
        {
            await ending.CancelAsync();
            await searching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _searches);
        }
    }

    private static LogFilter FilterOf(LogQuery? query)
    {
        try
        {
            return new(query ?? new());
        }
        catch (FormatException e)
        {
            throw Refusal.Invalid(e.Message);
        }
    }

    private async Task SearchAsync(SearchLogsRequest request, ChannelWriter<SearchLogsResponse> results, CancellationToken ct)
    {
        try
        {
            LogFilter filter = FilterOf(request.Query);
            var plan = SearchPlan.Of(store, request);
            var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = ct };
            await Parallel.ForEachAsync(plan.Nodes, options, (node, token) => SearchNodeAsync(plan, node, filter, results, token));
        }
        finally
        {
            results.Complete();
        }
    }

    private async ValueTask SearchNodeAsync(
        SearchPlan plan, SearchedNode searched, LogFilter filter, ChannelWriter<SearchLogsResponse> results, CancellationToken ct)
    {
        (Node node, string name) = (searched.Node, ObjectNames.Of(searched.Node));
        string? failure = null;
        if (node.Supports(Feature.KeptLogs))
        {
            failure = LogHub.IsSilent(node) ? $"node {name} is not available" : await ReadKeptAsync(node, plan.Request, PassAsync, ct);
        }
        else if (!plan.Request.Query.OnlyRemovedTasks)
        {
            failure = await ReadSubscribedAsync(searched, plan.Request.Query, filter, PassAsync, ct);
        }
        if (failure is not null)
        {
            var missing = new MissingLogs { NodeName = name, Reason = failure, HasTasks = searched.Tasks.Count > 0 };
            await results.WriteAsync(new() { Missing = missing }, ct);
        }

        // A node cannot send logs under the name of another node, or of a service that was not asked for.
        ValueTask PassAsync(TaskLines lines, CancellationToken token)
        {
            if (lines.Messages.Count == 0 || !plan.Names.TryGetValue(lines.ServiceId, out string? service))
            {
                return default;
            }
            (lines.NodeId, lines.NodeName) = (node.Id, name);
            lines.TaskName =
                lines.ServiceId.Length == 0 ? NameOfTask(lines.TaskId) : $"{service}.{(lines.Slot > 0 ? lines.Slot : node.Id)}";
            return results.WriteAsync(new() { Lines = lines }, token);
        }

        string NameOfTask(string id) => searched.Tasks.Find(task => task.Id == id) is { } task ? ObjectNames.ServiceAndSlot(task) : id;
    }

    // Returns why the node's part is incomplete, or null.
    private async Task<string?> ReadKeptAsync(Node node, NodeLogRequest request, Sink pass, CancellationToken ct)
    {
        string name = ObjectNames.Of(node);
        var responses = new Pipe();
        using TaskConnection? connection = await OpenAsync(node, request, responses, ct);
        if (connection is null)
        {
            return $"node {name} is not available";
        }
        using var frames = new AgentFrames(connection, responses, NodeTimeout, time);
        try
        {
            while (true)
            {
                TaskFrame frame = await frames.ReadAsync(name, ct);
                if (frame.End is { Error: var error })
                {
                    return error.Length == 0 ? null : $"node {name}: {string.Concat(error.Take(MaxReasonChars))}";
                }
                await pass(frame.LogLines ?? new(), ct);
            }
        }
        catch (IOException e)
        {
            return e.Message;
        }
        finally
        {
            broker.Close(connection);
        }
    }

    private async Task<TaskConnection?> OpenAsync(Node node, NodeLogRequest request, Pipe responses, CancellationToken ct)
    {
        for (long began = time.GetTimestamp(); time.GetElapsedTime(began) < ConnectTimeout; await Task.Delay(ConnectInterval, time, ct))
        {
            if (broker.TryOpen(node.Id, new() { Logs = request }, responses.Writer) is { } connection)
            {
                return connection;
            }
        }
        return null;
    }

    // A Docker Engine or an earlier release sends all that its tasks have, and the leader filters it.
    private async Task<string?> ReadSubscribedAsync(
        SearchedNode searched, LogQuery query, LogFilter filter, Sink pass, CancellationToken ct)
    {
        var tasks = searched.Tasks.DistinctBy(static task => task.Id).ToDictionary(static task => task.Id);
        hub.EnsureRunning();
        LogSubscription subscription = hub.Subscribe(new() { TaskIds = { tasks.Keys } }, LogFilter.OptionsOf(query));
        try
        {
            await foreach (PublishLogsMessage logs in subscription.Published.ReadAllAsync(ct))
            {
                foreach (IGrouping<string, LogMessage> own in logs.Messages.Where(IsSelected).GroupBy(static m => m.Context.TaskId))
                {
                    SwarmTask task = tasks[own.Key];
                    await pass(
                        new() { ServiceId = task.ServiceId, TaskId = task.Id, Slot = task.Slot, Messages = { own.Select(Bare) } }, ct);
                }
            }
            return subscription.Errors is [_, ..] errors ? string.Join(", ", errors) : null;
        }
        catch (RegexMatchTimeoutException)
        {
            return $"node {ObjectNames.Of(searched.Node)}: the pattern is too expensive; use a simpler one";
        }
        finally
        {
            hub.Unsubscribe(subscription);
        }

        bool IsSelected(LogMessage message) =>
            tasks.ContainsKey(message.Context.TaskId) && filter.Selects(message.Timestamp, message.Data.Span);

        LogMessage Bare(LogMessage message) => new(message) { Context = null, Data = filter.Copy(message.Data.Span) };
    }
}

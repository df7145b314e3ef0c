using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Services;

/// <summary>The services or tasks whose logs a command reads.</summary>
internal sealed class LogSelection
{
    public SearchLogsRequest Request { get; } = new();

    /// <summary>The error if it has only names of removed services, and there are none.</summary>
    public string NotFound { get; set; } = "no such service";

    /// <summary>Searches the logs that the nodes keep.</summary>
    /// <returns>False if the managers cannot, as those of Docker and of earlier releases.</returns>
    /// <exception cref="UserException">A node with tasks has not responded.</exception>
    public async Task<bool> TrySearchAsync(Session s, LogLines lines, Func<IReadOnlyList<LogLine>, Task> write, CancellationToken ct)
    {
        List<MissingLogs> missing = [];
        bool hasIds = Request.ServiceIds.Count + Request.TaskIds.Count > 0;
        try
        {
            using AsyncServerStreamingCall<SearchLogsResponse> call =
                new TaskLogs.TaskLogsClient(s.Connection.Invoker).Search(Request, cancellationToken: ct);
            await foreach (SearchLogsResponse response in call.ResponseStream.ReadAllAsync(ct))
            {
                if (response.Missing is { } node)
                {
                    missing.Add(node);
                }
                Add(s, response.Lines ?? new(), lines);
                await write(lines.TakeExcess());
            }
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.NotFound && !hasIds)
        {
            throw new UserException(NotFound);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            return false;
        }
        catch (RpcException e) when (Request.Query.OnlyRemovedTasks && e.StatusCode == StatusCode.ResourceExhausted)
        {
            missing.Add(new() { Reason = e.Status.Detail });
        }

        // A log that is followed waits for its nodes. The words of the error are SwarmKit's.
        string reasons = OneLine.Of(string.Join(", ", missing.Select(static node => node.Reason).Order(StringComparer.Ordinal)));
        if (missing.Exists(static node => node.HasTasks) && !Request.Query.OnlyRemovedTasks)
        {
            throw new UserException(
                $"warning: incomplete log stream. some logs could not be retrieved for the following reasons: {reasons}");
        }
        if (missing.Count > 0)
        {
            await write(lines.TakeAll());
            s.Around.Warn($"logs of removed tasks may be missing: {reasons}");
        }
        return true;
    }

    private static void Add(Session s, TaskLines found, LogLines lines)
    {
        s.Names.Learn(found.TaskId, OneLine.Of(found.TaskName));
        s.Names.Learn(found.NodeId, OneLine.Of(found.NodeName));
        var context = new LogContext { ServiceId = found.ServiceId, TaskId = found.TaskId, NodeId = found.NodeId };
        foreach (LogMessage message in found.Messages)
        {
            message.Context = context;
            lines.Add(message);
        }
    }
}

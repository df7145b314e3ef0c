using Grpc.Core;
using Skep.Agent.Logs;
using Skep.Agent.Tasks;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Serves the leader's search of this node's logs.</summary>
internal static class LogConnection
{
    public static async Task<ConnectionEnd> CarryAsync(
        Worker worker, NodeLogRequest request, ClientFrames leader, IClientStreamWriter<TaskFrame> responses, TimeProvider time)
    {
        // The leader sends nothing, but only a reader notices that it has gone.
        _ = leader.ReadAsync(static _ => Task.CompletedTask);
        CancellationToken ct = leader.Gone;
        (HashSet<string> services, HashSet<string> tasks) = ([.. request.ServiceIds], [.. request.TaskIds]);

        // Before the segments: a task that is removed in between is then found in both, and not in neither.
        List<LiveLog> live =
        [
            .. from manager in worker.Managers
               let source = new LogSource(manager.Current.ServiceId, manager.Current.Id, manager.Current.Slot)
               where manager.Controller is not null && IsSelected(source)
               select new LiveLog(source, manager.Controller!, worker.Logs?.IsCurrent(source.TaskId) == true),
        ];
        try
        {
            await (worker.Logs?.UntilFinishedAsync(IsSelected, ct) ?? Task.CompletedTask);
            List<LogSegment> segments = worker.Logs is { } logs ? await logs.Archive.ListAsync(services, ct) : [];
            var search = new LogSearch(request.Query ?? new(), lines => responses.WriteAsync(new() { LogLines = lines }, ct), time, ct);
            string? problem = await search.RunAsync(segments.FindAll(segment => IsSelected(segment.Source)), live);
            problem ??= worker.Logs?.Archive.IsFailing == true ? "it cannot keep logs at present; see swarmctl cluster status" : "";
            return new() { Error = problem };
        }
        catch (TimeoutException e)
        {
            string what = e is System.Text.RegularExpressions.RegexMatchTimeoutException ? "the pattern is too expensive" : e.Message;
            return new() { Error = $"{what}; use a simpler pattern, or a shorter time range" };
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            return new() { Error = e.Message };
        }

        bool IsSelected(LogSource source) =>
            (services.Count == 0 || services.Contains(source.ServiceId)) && (tasks.Count == 0 || tasks.Contains(source.TaskId));
    }
}

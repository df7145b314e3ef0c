using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// The check that made a container unhealthy. Its output may be confidential, and everyone who can see a task sees its error. So the output
/// becomes the end of the task's log instead. Pure.
/// </summary>
internal sealed record FailedHealthCheck(DateTimeOffset EndedAt, long ExitCode, string Output)
{
    private const int DefaultRetries = 3;
    private const int MaxLines = 5;

    /// <summary>
    /// Null unless its checks have made the container unhealthy: engines also report every stopped container as unhealthy.
    /// </summary>
    public static FailedHealthCheck? Of(ContainerInspectResponse? container) =>
        container?.State?.Health is { Status: "unhealthy", Log: [.., { ExitCode: not 0 } last] } health
        && health.FailingStreak >= (container.Config?.Healthcheck?.Retries is > 0 and var retries ? retries : DefaultRetries)
            ? new(last.End.ToUniversalTime(), last.ExitCode, last.Output ?? "")
            : null;

    /// <summary>The last lines of the output, on standard error, if a subscription includes them. The engine keeps 4 KiB of it.</summary>
    public IEnumerable<LogMessage> Lines(LogSubscriptionOptions options)
    {
        var time = Timestamp.FromDateTimeOffset(EndedAt);
        if ((options.Streams.Count > 0 && !options.Streams.Contains(LogStream.Stderr)) || (options.Since is { } since && time < since))
        {
            return [];
        }

        return Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .DefaultIfEmpty("no output")
            .TakeLast(options.Tail < 0 ? (int)Math.Min(MaxLines, -(options.Tail + 1)) : MaxLines)
            .Select(line => new LogMessage
            {
                Timestamp = time,
                Stream = LogStream.Stderr,
                Data = ByteString.CopyFromUtf8($"health check failed (exit code {ExitCode}): {line}\n"),
            });
    }
}

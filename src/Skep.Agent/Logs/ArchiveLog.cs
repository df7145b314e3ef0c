using Microsoft.Extensions.Logging;

namespace Skep.Agent.Logs;

internal static partial class ArchiveLog
{
    [LoggerMessage(8941, LogLevel.Warning, "cannot keep the logs of tasks in {Directory}, so they are deleted with their tasks: {Reason}")]
    public static partial void NotWritten(ILogger logger, string directory, string reason);

    [LoggerMessage(8942, LogLevel.Information, "the logs of tasks are kept in {Directory} again")]
    public static partial void WrittenAgain(ILogger logger, string directory);

    [LoggerMessage(8943, LogLevel.Debug, "cannot read the log of task {TaskId}: {Reason}")]
    public static partial void NotRead(ILogger logger, string taskId, string reason);

    [LoggerMessage(8944, LogLevel.Warning, "task {TaskId} is removed before the end of its log was kept")]
    public static partial void Unfinished(ILogger logger, string taskId);
}

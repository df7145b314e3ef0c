using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;

namespace Skep.Agent.Tasks;

internal static partial class TaskLog
{
    [LoggerMessage(5101, LogLevel.Warning, "{Path} ended with an incomplete record; truncated {SizeBytes} bytes")]
    public static partial void TornTailTruncated(ILogger logger, string path, int sizeBytes);

    [LoggerMessage(5102, LogLevel.Error, "writing the node's tasks to {Path} failed: {Reason}; the next change writes a new file")]
    public static partial void StoreFailed(ILogger logger, string path, string reason);

    [LoggerMessage(5103, LogLevel.Debug, "task {TaskId}: {From} -> {To}, {Message}")]
    public static partial void Moved(ILogger logger, string taskId, TaskState from, TaskState to, string message);

    [LoggerMessage(5104, LogLevel.Warning, "task {TaskId} ended as {State}: {Error}")]
    public static partial void Ended(ILogger logger, string taskId, TaskState state, string error);

    [LoggerMessage(5105, LogLevel.Warning, "task {TaskId} cannot advance from {State} yet: {Error}; retrying in {DelayMs} ms")]
    public static partial void Retrying(ILogger logger, string taskId, TaskState state, string error, double delayMs);

    [LoggerMessage(5106, LogLevel.Warning, "removing task {TaskId} failed: {Error}; retrying in {DelayMs} ms")]
    public static partial void RemoveFailed(ILogger logger, string taskId, string error, double delayMs);

    [LoggerMessage(5108, LogLevel.Information, "restored {Count} tasks from the previous run")]
    public static partial void Resumed(ILogger logger, int count);

    [LoggerMessage(5109, LogLevel.Information, "failed to clean up after the previous run: {Error}; retrying every {DelayMs} ms")]
    public static partial void OrphansKept(ILogger logger, string error, double delayMs);

    [LoggerMessage(5110, LogLevel.Error, "task {TaskId}: restarting its task manager after an error: {Error}")]
    public static partial void ManagerFailed(ILogger logger, string taskId, string error);

    [LoggerMessage(5111, LogLevel.Error, "background work failed: {Error}")]
    public static partial void BackgroundFailed(ILogger logger, string error);

    [LoggerMessage(5119, LogLevel.Warning, "task {TaskId} has not stopped in time, and is left to the machine's shutdown. {Error}")]
    public static partial void NotStoppedWithMachine(ILogger logger, string taskId, string error);
}

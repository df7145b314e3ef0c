using Microsoft.Extensions.Logging;

namespace Skep.Agent.Volumes;

internal static partial class VolumeLog
{
    [LoggerMessage(8931, LogLevel.Warning, "cannot write the identity of volume {Volume}, so its data is not checked: {Reason}")]
    public static partial void NotMarked(ILogger logger, string volume, string reason);

    [LoggerMessage(8932, LogLevel.Debug, "cannot report the node's volumes: {Reason}")]
    public static partial void NotReported(ILogger logger, string reason);

    [LoggerMessage(8934, LogLevel.Debug, "the engine's events about volumes have ended: {Reason}")]
    public static partial void EventsLost(ILogger logger, string reason);

    [LoggerMessage(8938, LogLevel.Error, "cannot stop task {TaskId}, which also runs on another machine; stop it by hand: {Reason}")]
    public static partial void NotStopped(ILogger logger, string taskId, string reason);

    [LoggerMessage(8936, LogLevel.Warning, "cannot create directory {Path} for a task: {Reason}")]
    public static partial void NotCreated(ILogger logger, string path, string reason);

    [LoggerMessage(8945, LogLevel.Warning, "cannot record in {Path} which host directories tasks use, and will try again: {Reason}")]
    public static partial void UsesNotWritten(ILogger logger, string path, string reason);

    [LoggerMessage(8946, LogLevel.Warning, "cannot read {Path}, so the node forgets which host directories tasks have used: {Reason}")]
    public static partial void UsesNotRead(ILogger logger, string path, string reason);

    [LoggerMessage(8947, LogLevel.Information, "directory {Path} is accepted as it is now, on the file system at {MountPoint}")]
    public static partial void Accepted(ILogger logger, string path, string mountPoint);

    [LoggerMessage(8948, LogLevel.Warning, "cannot delete the file that accepts directory {Path}: {Reason}")]
    public static partial void AcceptFileNotDeleted(ILogger logger, string path, string reason);

    [LoggerMessage(8949, LogLevel.Warning, "the file that accepts directory {Path} has no effect, because it is from before the last use")]
    public static partial void AcceptFileIgnored(ILogger logger, string path);
}

using Microsoft.Extensions.Logging;

namespace Skep.Agent.Executors.Docker;

internal static partial class DockerLog
{
    [LoggerMessage(5201, LogLevel.Warning, "pulling image {Image} failed: {Reason}")]
    public static partial void PullFailed(ILogger logger, string image, string reason);

    [LoggerMessage(5202, LogLevel.Warning, "failed to read the engine's events: {Reason}; retrying in {DelayMs} ms")]
    public static partial void EventsLost(ILogger logger, string reason, double delayMs);

    [LoggerMessage(5203, LogLevel.Information, "removed orphaned container {Name}")]
    public static partial void OrphanRemoved(ILogger logger, string name);

    [LoggerMessage(5204, LogLevel.Warning, "the engine created container {Name} with a warning: {Warning}")]
    public static partial void CreateWarning(ILogger logger, string name, string warning);
}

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

    [LoggerMessage(5205, LogLevel.Warning, "{Reason}; the states of its containers are unknown until it responds or is restarted")]
    public static partial void EngineUnresponsive(ILogger logger, string reason);

    [LoggerMessage(5206, LogLevel.Information, "the engine at {Socket} responds again")]
    public static partial void EngineResponds(ILogger logger, string socket);

    [LoggerMessage(5207, LogLevel.Warning, "cannot check whether the firewall has Podman's rules for published ports: {Reason}")]
    public static partial void PortRulesUnknown(ILogger logger, string reason);

    [LoggerMessage(8320, LogLevel.Warning, "task {TaskId} gets the engine's socket without the cluster's API: {Reason}")]
    public static partial void OnlyEngine(ILogger logger, string taskId, string reason);

    [LoggerMessage(8321, LogLevel.Information, "reconnected {Target} of task {TaskId} to the Engine API")]
    public static partial void SocketReattached(ILogger logger, string target, string taskId);

    [LoggerMessage(8322, LogLevel.Warning, "failed to reconnect {Target} of task {TaskId} to the Engine API: {Reason}")]
    public static partial void SocketLost(ILogger logger, string target, string taskId, string reason);

    [LoggerMessage(8323, LogLevel.Warning, "tasks cannot execute their configs, because {Directory} stays mounted with noexec: {Reason}")]
    public static partial void FilesNotExecutable(ILogger logger, string directory, string reason);

    [LoggerMessage(8933, LogLevel.Debug, "cannot measure {Directory}: {Reason}")]
    public static partial void NotMeasured(ILogger logger, string directory, string reason);

    [LoggerMessage(7210, LogLevel.Information, "created the engine's network {Bridge} for the overlay network {Network}")]
    public static partial void NetworkCreated(ILogger logger, string bridge, string network);

    [LoggerMessage(7211, LogLevel.Information, "removed the engine's network {Bridge}")]
    public static partial void NetworkRemoved(ILogger logger, string bridge);

    [LoggerMessage(7212, LogLevel.Warning, "the engine's network {Bridge} has no tasks, but cannot be removed: {Reason}")]
    public static partial void NetworkKept(ILogger logger, string bridge, string reason);

    [LoggerMessage(7213, LogLevel.Warning, "the engine has not executed {Request} for a one-off command: {Reason}")]
    public static partial void RunRequestFailed(ILogger logger, string request, string reason);

    [LoggerMessage(8935, LogLevel.Debug, "cannot read {Volume}, so its data is not checked: {Reason}")]
    public static partial void VolumeNotRead(ILogger logger, string volume, string reason);

    [LoggerMessage(8940, LogLevel.Debug, "cannot compare {Path} with the directory that task {TaskId} has: {Reason}")]
    public static partial void BindNotCompared(ILogger logger, string path, string taskId, string reason);

    [LoggerMessage(8937, LogLevel.Debug, "cannot read the mounts of task {TaskId}: {Reason}")]
    public static partial void MountsNotRead(ILogger logger, string taskId, string reason);

    [LoggerMessage(8939, LogLevel.Warning, "volume {Volume} stays in the engine with what the removed {Container} has written to {Path}")]
    public static partial void VolumeLeft(ILogger logger, string volume, string container, string path);
}

using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Decides in which states a task takes a connection from a user.</summary>
public static class ConnectableTasks
{
    public static bool Accepts(SwarmTask task, ConnectionRequest request) => request.Exec switch
    {
        { Attach: true } => task.Status?.State == TaskState.Starting,
        not null when AwaitsHealthCheck(task) => true,
        _ => task.Status?.State == TaskState.Running,
    };

    /// <summary>Such a task takes commands, because it may need one to become healthy.</summary>
    public static bool AwaitsHealthCheck(SwarmTask task) =>
        task.Status is { State: TaskState.Starting, Container.ContainerId.Length: > 0 };
}

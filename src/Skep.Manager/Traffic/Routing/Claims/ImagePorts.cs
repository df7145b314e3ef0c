using Docker.Swarmkit.V1;
using Skep.Specs.Routes;

namespace Skep.Manager.Routing.Claims;

/// <summary>The <see cref="ImagePort"/> of each service, from the reports of its tasks. Pure.</summary>
internal sealed class ImagePorts
{
    private readonly Dictionary<string, Dictionary<string, SwarmTask>> _tasksOfService = new(StringComparer.Ordinal);

    /// <summary>That of the newest running task. An ended one counts too, so that requests wait while the only replica restarts.</summary>
    public uint? Of(string serviceId) => _tasksOfService.GetValueOrDefault(serviceId)?.Values
        .MaxBy(static task => (task.Status.State == TaskState.Running, task.Meta?.CreatedAt, task.Id)) is { } newest
        ? ImagePort.Of(newest)
        : null;

    /// <summary>Adds, replaces or removes a task, and returns whether that has changed its service's port.</summary>
    public bool Set(SwarmTask task, bool exists)
    {
        bool hasPort = exists && ImagePort.Of(task) is not null;
        Dictionary<string, SwarmTask>? tasks = _tasksOfService.GetValueOrDefault(task.ServiceId);
        if (!hasPort && tasks?.ContainsKey(task.Id) != true)
        {
            return false;
        }
        uint? before = Of(task.ServiceId);
        tasks ??= _tasksOfService[task.ServiceId] = new(StringComparer.Ordinal);
        tasks[task.Id] = task;
        if (!hasPort)
        {
            tasks.Remove(task.Id);
        }
        if (tasks.Count == 0)
        {
            _tasksOfService.Remove(task.ServiceId);
        }
        return Of(task.ServiceId) != before;
    }
}

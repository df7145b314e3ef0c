using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs;

namespace Skep.Manager.Scheduling.Contention;

/// <summary>The tasks of services that reserve CPU or memory on a node. Pure.</summary>
internal sealed class Occupants
{
    private readonly Dictionary<string, SwarmTask> _tasks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);

    /// <summary>The IDs of the preempted tasks. The store may not show their new desired state yet.</summary>
    public HashSet<string> Preempted { get; } = new(StringComparer.Ordinal);

    public IEnumerable<SwarmTask> All => _tasks.Values;

    public static Quantities SizeOf(SwarmTask task) =>
        task.Spec?.Resources?.Reservations is { } reserved ? new(reserved.NanoCpus, reserved.MemoryBytes) : default;

    public void Put(SwarmTask task)
    {
        if (task.ServiceId.Length > 0 && SizeOf(task) != default)
        {
            _tasks[task.Id] = task;
        }
    }

    public void Forget(string taskId)
    {
        _tasks.Remove(taskId);
        Preempted.Remove(taskId);
    }

    public void PutService(Service service, bool isRemoved)
    {
        _services[service.Id] = service;
        if (isRemoved)
        {
            _services.Remove(service.Id);
        }
    }

    public IEnumerable<SwarmTask> On(NodeState node) => node.TaskIds.Select(_tasks.GetValueOrDefault).OfType<SwarmTask>();

    public bool IsStopping(SwarmTask task) => !NodeState.IsActive(task) || Preempted.Contains(task.Id);

    public bool IsReplica(SwarmTask task) => _services.GetValueOrDefault(task.ServiceId)?.Spec?.Replicated is not null;

    /// <summary>Whether a stopped task would get a replacement, which can run on any node.</summary>
    public bool IsReplaceable(SwarmTask task) => IsReplica(task)
        && ServiceDefaults.RestartConditionOf(task.Spec) != RestartPolicy.Types.RestartCondition.None
        && !LocalVolumes.IsPinned(_services[task.ServiceId], task);
}

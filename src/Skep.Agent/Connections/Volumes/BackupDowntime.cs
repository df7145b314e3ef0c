using Docker.Swarmkit.V1;
using Skep.Agent.Tasks;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>
/// Starts the tasks that were stopped for a backup if the leader cannot, so that a partition is no outage. A backup
/// changes neither the data nor its node, so this needs nobody's consent. Only the leader restarts after a move or restore.
/// </summary>
internal sealed class BackupDowntime : IDisposable
{
    // A leader that is connected ends the downtime itself at the limit.
    private static readonly TimeSpan LeaderFirst = TimeSpan.FromSeconds(2);

    private readonly Worker _worker;
    private readonly Func<string, bool> _hasOperation;
    private readonly HashSet<string> _successors;
    private readonly ITimer _deadline;

    /// <summary>Call it when the successors are prepared, before their predecessors stop.</summary>
    /// <param name="hasOperation">Whether another operation is using a volume.</param>
    public BackupDowntime(Worker worker, VolumeSessionRequest session, TimeSpan limit, Func<string, bool> hasOperation, TimeProvider time)
    {
        (_worker, _hasOperation) = (worker, hasOperation);
        _successors = [.. Tasks.Where(task => IsPrepared(task) && Uses(task, session)).Select(static t => t.Id)];
        _deadline = time.CreateTimer(_ => End(), null, limit + LeaderFirst, Timeout.InfiniteTimeSpan);
    }

    private List<SwarmTask> Tasks => [.. _worker.Managers.Select(static manager => manager.Current)];

    /// <summary>Whether a task runs with a session's volume or directory.</summary>
    public static bool HasRunningTask(Worker worker, VolumeSessionRequest session) => worker.Managers.Any(
        manager => manager.Current is { DesiredState: TaskState.Running, Status.State: TaskState.Running } task && Uses(task, session));

    /// <summary>Starts the successors that still wait, if their predecessors were told to stop.</summary>
    public void End()
    {
        List<SwarmTask> tasks = Tasks;
        foreach (SwarmTask successor in tasks.Where(task => _successors.Contains(task.Id) && IsPrepared(task)))
        {
            bool hasPredecessor = tasks.Exists(other => other.ServiceId == successor.ServiceId && other.Slot == successor.Slot
                && other is { DesiredState: TaskState.Running, Status.State: <= TaskState.Running });
            if (!hasPredecessor && !NamedVolumes.MountedBy(successor).Exists(volume => _hasOperation(volume)))
            {
                _worker.StartWithoutLeader(successor.Id);
            }
        }
    }

    public void Dispose() => _deadline.Dispose();

    private static bool Uses(SwarmTask task, VolumeSessionRequest session) => session.Directory.Length > 0
        ? HostBinds.PathsOf(task.Spec).Exists(path => HostBinds.IsWithin(path, session.Directory))
        : NamedVolumes.MountedBy(task).Contains(session.Volume);

    private static bool IsPrepared(SwarmTask task) => task is { DesiredState: TaskState.Ready, Status.State: TaskState.Ready };
}

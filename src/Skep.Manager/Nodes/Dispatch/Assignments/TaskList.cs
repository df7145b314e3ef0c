using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Manager.Dispatch.Assignments;

/// <summary>
/// What an agent of Docker 1.12 receives: a complete list of its tasks every time. It stops tasks that are not in the list.
/// </summary>
internal sealed class TaskList(string nodeId)
{
    private readonly Dictionary<string, SwarmTask> _known = new(StringComparer.Ordinal);

    /// <summary>Whether the list differs from the last one that was sent.</summary>
    public bool HasChanges { get; private set; }

    public void Resync(IStoreView view)
    {
        List<SwarmTask> present = [.. view.TasksByNode(nodeId)];
        Apply(view, [.. _known.Keys.Except(present.Select(t => t.Id)), .. present.Select(t => t.Id)]);
    }

    public void Apply(IStoreView view, IEnumerable<string> taskIds)
    {
        foreach (string id in taskIds)
        {
            if (view.Get<SwarmTask>(id) is { } task && task.NodeId == nodeId)
            {
                Put(task);
            }
            else
            {
                HasChanges |= _known.Remove(id);
            }
        }
    }

    public TasksMessage Take()
    {
        HasChanges = false;
        return new() { Tasks = { _known.Values } };
    }

    private void Put(SwarmTask task)
    {
        TaskState state = task.Status?.State ?? TaskState.New;
        if (state >= TaskState.Assigned)
        {
            HasChanges |= !_known.TryGetValue(task.Id, out SwarmTask? old)
                || state == TaskState.Assigned || !StableTask.SameToAgent(old, task);
            _known[task.Id] = task;
        }
    }
}

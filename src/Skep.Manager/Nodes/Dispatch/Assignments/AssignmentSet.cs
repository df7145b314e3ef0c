using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Manager.Registries;
using Skep.Store;

namespace Skep.Manager.Dispatch.Assignments;

/// <summary>
/// Keeps track of what an agent knows, and computes what it must be sent: its tasks from ASSIGNED on, and their secrets and configs. A
/// secret or config is sent with the first task that needs it, and removed when the last one has ended.
/// </summary>
internal sealed class AssignmentSet(string nodeId)
{
    private readonly Dictionary<string, SwarmTask> _known = new(StringComparer.Ordinal);
    private readonly Dictionary<Dependency, HashSet<string>> _users = [];

    private readonly Dictionary<Dependency, AssignmentChange> _dependencyUpdates = [];
    private readonly Dictionary<string, AssignmentChange> _taskChanges = new(StringComparer.Ordinal);
    private readonly Dictionary<Dependency, AssignmentChange> _dependencyRemovals = [];
    private long _sequence;

    /// <summary>Whether there is anything to send.</summary>
    public bool HasChanges => _dependencyUpdates.Count + _taskChanges.Count + _dependencyRemovals.Count > 0;

    /// <summary>Lists the node's tasks and records all differences.</summary>
    public void Resync(IStoreView view)
    {
        var present = new HashSet<string>(StringComparer.Ordinal);
        foreach (SwarmTask task in view.TasksByNode(nodeId))
        {
            present.Add(task.Id);
            Put(view, task);
        }
        foreach (string gone in _known.Keys.Where(id => !present.Contains(id)).ToList())
        {
            Remove(gone);
        }
    }

    /// <summary>Records the current state of some tasks.</summary>
    public void Apply(IStoreView view, IEnumerable<string> taskIds)
    {
        foreach (string id in taskIds)
        {
            if (view.Get<SwarmTask>(id) is { } task && task.NodeId == nodeId)
            {
                Put(view, task);
            }
            else
            {
                Remove(id);
            }
        }
    }

    /// <summary>Returns a message with all changes since the last one.</summary>
    public AssignmentsMessage Take(AssignmentsMessage.Types.Type type)
    {
        var message = new AssignmentsMessage
        {
            Type = type,
            AppliesTo = _sequence == 0 ? "" : _sequence.ToString(CultureInfo.InvariantCulture),
            ResultsIn = (++_sequence).ToString(CultureInfo.InvariantCulture),
        };

        // An agent applies the changes in order, so secrets and configs are added before the tasks that need them, and removed after these.
        message.Changes.Add(_dependencyUpdates.Values);
        message.Changes.Add(_taskChanges.Values);
        message.Changes.Add(_dependencyRemovals.Values);
        _dependencyUpdates.Clear();
        _taskChanges.Clear();
        _dependencyRemovals.Clear();
        return message;
    }

    private void Put(IStoreView view, SwarmTask task)
    {
        TaskState state = task.Status?.State ?? TaskState.New;
        if (state < TaskState.Assigned)
        {
            return;
        }
        bool ended = state > TaskState.Running;
        if (!_known.TryGetValue(task.Id, out SwarmTask? old))
        {
            if (!ended)
            {
                Acquire(view, task);
            }
        }
        else
        {
            if (ended)
            {
                Release(task);
            }

            // Managers set the status up to ASSIGNED, so the agent must receive it; later statuses come from the agent itself.
            if (state > TaskState.Assigned && StableTask.SameToAgent(old, task))
            {
                _known[task.Id] = task;
                return;
            }
        }
        _known[task.Id] = task;
        _taskChanges[task.Id] = new()
        {
            Assignment = new() { Task = StoredLogins.AddTo(view, task) },
            Action = AssignmentChange.Types.AssignmentAction.Update,
        };
    }

    private void Remove(string taskId)
    {
        if (_known.Remove(taskId, out SwarmTask? task))
        {
            _taskChanges[taskId] = new()
            {
                Assignment = new() { Task = new() { Id = taskId } },
                Action = AssignmentChange.Types.AssignmentAction.Remove,
            };
            Release(task);
        }
    }

    private void Acquire(IStoreView view, SwarmTask task)
    {
        foreach (Dependency dependency in TaskDependencies.Of(task))
        {
            if (_users.TryGetValue(dependency, out HashSet<string>? tasks))
            {
                tasks.Add(task.Id);
                continue;
            }
            _users[dependency] = new(StringComparer.Ordinal) { task.Id };
            _dependencyRemovals.Remove(dependency);
            if (Load(view, dependency) is { } assignment)
            {
                _dependencyUpdates[dependency] = new() { Assignment = assignment, Action = AssignmentChange.Types.AssignmentAction.Update };
            }
        }
    }

    private void Release(SwarmTask task)
    {
        foreach (Dependency dependency in TaskDependencies.Of(task))
        {
            if (_users.TryGetValue(dependency, out HashSet<string>? tasks) && tasks.Remove(task.Id) && tasks.Count == 0)
            {
                _users.Remove(dependency);
                _dependencyUpdates.Remove(dependency);
                _dependencyRemovals[dependency] = new()
                {
                    Assignment = dependency.Type == ResourceType.Secret
                        ? new() { Secret = new() { Id = dependency.Id } }
                        : new() { Config = new() { Id = dependency.Id } },
                    Action = AssignmentChange.Types.AssignmentAction.Remove,
                };
            }
        }
    }

    /// <returns>Null if the object is gone; the agent then reports an error for the task that needs it.</returns>
    private static Assignment? Load(IStoreView view, Dependency dependency) => dependency.Type == ResourceType.Secret
        ? view.Get<Secret>(dependency.Id) is { } secret ? new() { Secret = secret } : null
        : view.Get<Config>(dependency.Id) is { } config ? new() { Config = config } : null;
}

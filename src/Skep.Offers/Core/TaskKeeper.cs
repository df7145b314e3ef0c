using Docker.Swarmkit.V1;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;
using Skep.Scheduling;
using Skep.Store;

namespace Skep.Offers.Core;

/// <summary>Follows the tasks of frameworks through the store: counts what they hold, stops them, and removes old ones.</summary>
internal sealed class TaskKeeper(Books books)
{
    /// <summary>This many retired tasks of a framework stay, so that their logs can be read.</summary>
    public const int KeptRetired = 100;

    private readonly PriorityQueue<string, DateTimeOffset> _deadlines = new();

    /// <summary>Tracks a task that was just launched, or that an earlier leader stored.</summary>
    public void Add(LiveTask task)
    {
        (TaskRecord record, Framework framework) = (task.Record, task.Framework);
        books.Tasks[record.Stored.Id] = task;
        framework.LastSlot = Math.Max(framework.LastSlot, record.Stored.Slot);
        NodeBook? node = books.Nodes.GetValueOrDefault(record.Stored.NodeId);
        node?.Tasks.Add(task);
        task.Record = record with { IsOnDownNode = node?.Facts.IsDown != false };
        Count(task, record.Holds);
        if (record.IsRetired)
        {
            Shelve(task);
            return;
        }
        if (framework.Tasks.GetValueOrDefault(record.MesosId) is { } ended)
        {
            Retire(ended);
        }
        framework.Tasks[record.MesosId] = task;
        if (record.Info.MaxCompletionTime is { } longest)
        {
            DateTimeOffset began = record.Stored.Meta?.CreatedAt?.ToDateTimeOffset() ?? books.Now;
            _deadlines.Enqueue(record.Stored.Id, began + TimeSpan.FromTicks(longest.Nanoseconds / 100));
        }
        if (books.Watchers.Listen)
        {
            books.Watchers.Send(new()
            {
                Type = OperatorEvent.Types.Type.TaskAdded,
                TaskAdded = new() { Task = Messages.EntryOf(record, AddressOf(record)) },
            });
        }
        Review(task);
    }

    public void Observe(StoreChangeKind kind, SwarmTask stored)
    {
        if (!books.Tasks.TryGetValue(stored.Id, out LiveTask? task))
        {
            return;
        }
        if (kind != StoreChangeKind.Remove)
        {
            Change(task, task.Record with { Stored = stored });
            return;
        }
        books.Tasks.Remove(stored.Id);
        books.Nodes.GetValueOrDefault(stored.NodeId)?.Tasks.Remove(task);
        Change(task, task.Record with { Stored = TaskRecord.Ended(stored, Ending.GoneByOperator) ?? stored });
    }

    /// <summary>Reviews a task after its node has changed.</summary>
    public void NoteNode(LiveTask task, bool isDown) => Change(task, task.Record with { IsOnDownNode = isDown });

    /// <summary>Stops a task, unless it has ended.</summary>
    public void End(LiveTask task, Ending why)
    {
        if (TaskRecord.Ended(task.Record.Stored, why) is not null)
        {
            Write(task, stored => TaskRecord.Ended(stored, why));
        }
    }

    /// <summary>Replaces the grace period of a task, which may be stopping already.</summary>
    public void SetGrace(LiveTask task, TimeSpan grace) => Write(task, stored => TaskRecord.WithGrace(stored, grace));

    /// <summary>Records that the framework knows of a task's end, or never will.</summary>
    public void Retire(LiveTask task)
    {
        task.Framework.Tasks.Remove(task.Record.MesosId);
        Write(task, TaskRecord.Retired);
        Shelve(task);
    }

    /// <summary>Removes a task from the store. One that may still run is stopped first, and then removed by the reaper.</summary>
    public void Remove(SwarmTask task) => books.Writes.Add(task.CalculateSize(), tx =>
    {
        if (tx.Get<SwarmTask>(task.Id) is not { } stored)
        {
            return;
        }
        if (NodeState.Holds(stored))
        {
            SwarmTask changed = stored.SharingCopy();
            changed.DesiredState = TaskState.Remove;
            tx.Update(changed);
        }
        else
        {
            tx.Remove<SwarmTask>(task.Id);
        }
    });

    /// <summary>Stops the tasks that have run for too long.</summary>
    public void Tick()
    {
        while (_deadlines.TryPeek(out string? id, out DateTimeOffset deadline) && deadline <= books.Now)
        {
            _deadlines.Dequeue();
            if (books.Tasks.TryGetValue(id, out LiveTask? task))
            {
                End(task, Ending.OutOfTime);
            }
        }
        if (_deadlines.Count > (2 * books.Tasks.Count) + 1_000)
        {
            (string, DateTimeOffset)[] known = [.. _deadlines.UnorderedItems.Where(d => books.Tasks.ContainsKey(d.Element))];
            _deadlines.Clear();
            _deadlines.EnqueueRange(known);
        }
    }

    public string AddressOf(TaskRecord task) => books.Nodes.GetValueOrDefault(task.Stored.NodeId)?.Facts.Address ?? "";

    /// <summary>Schedules an update if the task's state has changed.</summary>
    public static void MarkDue(LiveTask task)
    {
        if (!task.IsDue && !task.IsRetired)
        {
            task.IsDue = true;
            task.Framework.Due.Enqueue(task);
        }
    }

    private void Change(LiveTask task, TaskRecord record)
    {
        RunState before = TaskStatuses.StateOf(task.Record), state = TaskStatuses.StateOf(record);
        task.Record = record;
        Count(task, record.Holds && books.Tasks.ContainsKey(record.Stored.Id));
        if (task.IsRetired)
        {
            return;
        }
        if (state != before && books.Watchers.Listen)
        {
            StatusUpdate status = TaskStatuses.Describe(record, state, AddressOf(record));
            books.Watchers.Send(new()
            {
                Type = OperatorEvent.Types.Type.TaskUpdated,
                TaskUpdated = new() { FrameworkId = task.Framework.Info.Id, Status = status, State = state },
            });
        }
        Review(task);
    }

    /// <summary>Stops a task whose node or framework no longer allows it, and schedules an update.</summary>
    public void Review(LiveTask task)
    {
        NodeFacts? node = books.Nodes.GetValueOrDefault(task.Record.Stored.NodeId)?.Facts;
        Ending why = node is null ? Ending.Gone
            : task.Framework.IsRemoved ? Ending.FrameworkRemoved

            // Such a framework launches a replacement, so the task must not continue when its node returns.
            : node.IsDown && !task.Framework.Info.Has(Capability.PartitionAware) ? Ending.Lost
            : node.IsDrained ? Ending.Drained
            : Ending.None;
        if (why != Ending.None)
        {
            End(task, why);
        }
        if (!task.Framework.IsRemoved)
        {
            MarkDue(task);
        }
        else if (TaskStatuses.StateOf(task.Record).IsEnd())
        {
            Retire(task);
        }
    }

    // A task on a node that is down keeps its place there, but does not count for its framework's share.
    private void Count(LiveTask task, bool holds)
    {
        Bundle onNode = holds ? task.Record.Resources : Bundle.Empty;
        Quantities forShare = task.Record.IsOnDownNode ? default : onNode.Whole.Quantities;
        if (task.Counted == (onNode, forShare))
        {
            return;
        }
        if (books.Nodes.TryGetValue(task.Record.Stored.NodeId, out NodeBook? node))
        {
            node.Used = node.Used - task.Counted.OnNode + onNode;
        }
        (Dictionary<string, Quantities> used, string role) = (task.Framework.Used, task.Record.Role);
        if ((used[role] = used.GetValueOrDefault(role) - task.Counted.ForShare + forShare) == default)
        {
            used.Remove(role);
        }
        (task.Counted, books.NeedsRound) = ((onNode, forShare), true);
    }

    private void Shelve(LiveTask task)
    {
        (task.IsRetired, task.Unacknowledged) = (true, null);
        task.Framework.Retired.Enqueue(task);
        if (task.Framework.Retired.Count > KeptRetired)
        {
            Remove(task.Framework.Retired.Dequeue().Record.Stored);
        }
    }

    private void Write(LiveTask task, Func<SwarmTask, SwarmTask?> change)
    {
        string id = task.Record.Stored.Id;
        books.Writes.Add(task.Record.Stored.CalculateSize(), tx =>
        {
            if (tx.Get<SwarmTask>(id) is { } stored && change(stored) is { } changed)
            {
                tx.Update(changed);
            }
        });
    }
}

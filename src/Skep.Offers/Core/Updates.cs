using Google.Protobuf;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Tasks;
using static Skep.Mesos.RunState;

namespace Skep.Offers.Core;

/// <summary>
/// Sends status updates to frameworks. A task has one outstanding update at a time, which is resent until it is acknowledged. Updates are
/// built from the stored task when the stream has capacity, so they need no queue, and a new leader needs only the store.
/// </summary>
internal sealed class Updates(Books books, TaskKeeper tasks)
{
    public const int UuidBytes = 16;
    public const long FirstPauseMs = 10_000;

    /// <summary>A framework with this many unread reconciliation results is disconnected.</summary>
    public const int MaxRequested = 250_000;

    private const long MaxPauseMs = 600_000;

    private readonly PriorityQueue<LiveTask, long> _resends = new();

    /// <summary>Sends what waits for a framework, as far as its stream has capacity.</summary>
    public void Deliver(Framework framework)
    {
        while (framework.Stream is { HasCapacity: true } && framework.Due.TryDequeue(out LiveTask? task))
        {
            task.IsDue = false;
            if (!task.IsRetired)
            {
                SendUpdate(task);
            }
        }
        while (framework.Stream is { HasCapacity: true } && framework.Reconciling.TryDequeue(out TaskOnAgent? requested))
        {
            framework.Send(Reconciled(framework, requested));
        }
    }

    /// <summary>Resends all unacknowledged updates on a new stream.</summary>
    public static void Repeat(Framework framework)
    {
        foreach (LiveTask task in framework.Tasks.Values)
        {
            task.ResendAtMs = 0;
            TaskKeeper.MarkDue(task);
        }
    }

    public void Acknowledge(Framework framework, Acknowledge call)
    {
        if (framework.Tasks.GetValueOrDefault(call.TaskId.Value) is { Unacknowledged: { } sent } task && sent.Uuid == call.Uuid)
        {
            Delivered(task, sent.State);
        }
    }

    public static void Reconcile(Framework framework, IReadOnlyCollection<TaskOnAgent> named)
    {
        foreach (TaskOnAgent task in named.Count > 0
            ? named
            : framework.Tasks.Values.Select(static t => new TaskOnAgent { TaskId = t.Record.Info.TaskId }))
        {
            framework.Reconciling.Enqueue(task);
        }
        if (framework.Reconciling.Count > MaxRequested)
        {
            framework.Stream?.Abort();
        }
    }

    /// <summary>Marks the updates that are to be sent again.</summary>
    public void Tick()
    {
        while (_resends.TryPeek(out LiveTask? task, out long atMs) && atMs <= books.NowMs)
        {
            _resends.Dequeue();
            if (task.Unacknowledged is not null && task.ResendAtMs == atMs)
            {
                TaskKeeper.MarkDue(task);
            }
        }
    }

    // A framework gets each state of a task that has run, also where the node has reported only the last one.
    private static RunState NextState(LiveTask task, RunState state) =>
        task.IsRecovered || !TaskStatuses.HasRun(task.Record.Stored) ? state
        : task.Delivered == TaskStaging ? TaskStarting
        : task.Delivered == TaskStarting ? TaskRunning
        : state;

    private void SendUpdate(LiveTask task)
    {
        RunState found = TaskStatuses.StateOf(task.Record), state = found.As(task.Framework.Info);
        if (state.IsFromMaster())
        {
            // A task counts as lost only once the store says so; else the next leader might let it continue.
            if (state != task.Delivered && state.IsEnd() == found.IsEnd())
            {
                task.Framework.Send(Describe(task, state));
                Delivered(task, state);
            }
        }
        else if (task.Unacknowledged is not null)
        {
            if (task.ResendAtMs <= books.NowMs)
            {
                Send(task, Math.Min(task.ResendPauseMs * 2, MaxPauseMs));
            }
        }
        else if (state != task.Delivered && state != TaskStaging)
        {
            Span<byte> uuid = stackalloc byte[UuidBytes];
            books.Random.NextBytes(uuid);
            task.Unacknowledged = Describe(task, NextState(task, state));
            task.Unacknowledged.Uuid = ByteString.CopyFrom(uuid);
            Send(task, FirstPauseMs);
        }
    }

    private void Send(LiveTask task, long pauseMs)
    {
        task.Framework.Send(task.Unacknowledged!);
        (task.ResendPauseMs, task.ResendAtMs) = (pauseMs, books.NowMs + pauseMs);
        _resends.Enqueue(task, task.ResendAtMs);
    }

    private void Delivered(LiveTask task, RunState state)
    {
        (task.Delivered, task.Unacknowledged) = (state, null);
        if (state.IsEnd())
        {
            tasks.Retire(task);
        }
        TaskKeeper.MarkDue(task);
    }

    private StatusUpdate Describe(LiveTask task, RunState state) => TaskStatuses.Describe(task.Record, state, tasks.AddressOf(task.Record));

    // The store has every task that was launched, so a new leader can respond immediately.
    private StatusUpdate Reconciled(Framework framework, TaskOnAgent requested)
    {
        if (framework.Tasks.TryGetValue(requested.TaskId.Value, out LiveTask? task))
        {
            // As in Tell, only the store makes a task lost.
            TaskRecord record = framework.Info.Has(Capability.PartitionAware) ? task.Record : task.Record with { IsOnDownNode = false };
            StatusUpdate status = Describe(task, TaskStatuses.StateOf(record).As(framework.Info));
            (status.Source, status.Reason) = (StatusSource.SourceMaster, StatusReason.ReasonReconciliation);
            return status;
        }
        RunState state = books.Nodes.GetValueOrDefault(requested.AgentId?.Value ?? "") switch
        {
            null => TaskUnknown,
            { Facts.IsDown: true } => TaskUnreachable,
            _ => TaskGone,
        };
        return books.OwnUpdate(
            requested.TaskId, requested.AgentId, state.As(framework.Info), StatusReason.ReasonReconciliation, "the task is unknown");
    }
}

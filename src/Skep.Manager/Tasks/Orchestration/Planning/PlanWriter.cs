using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Orchestration.Revisions;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Writes the steps of a plan into a transaction. The store may have changed since the plan was made, so every step reads it again: states
/// never go back, and no task is created for a removed service.
/// </summary>
internal static class PlanWriter
{
    public static void Write(WriteTransaction tx, PlanStep step, DateTimeOffset now)
    {
        switch (step)
        {
            case TaskStep tasks:
                WriteTasks(tx, tasks);
                break;
            case UpdateStep update:
                WriteUpdate(tx, update, Timestamp.FromDateTimeOffset(now));
                break;
            case EndRebalanceStep end when end.Rebalance.Equals(StoredMoves.Rebalances.Find(tx, end.ServiceId)):
                StoredMoves.Rebalances.Remove(tx, end.ServiceId);
                break;
            case ScheduleStep schedule:
                WriteSchedule(tx, schedule);
                break;
            case RemoveServiceStep remove:
                if (tx.Get<Service>(remove.ServiceId) is { PendingDelete: true } && !tx.TasksByService(remove.ServiceId).Any())
                {
                    tx.Remove<Service>(remove.ServiceId);
                }
                break;
        }
    }

    private static void WriteTasks(WriteTransaction tx, TaskStep step)
    {
        foreach (TaskMove move in step.Move)
        {
            if (tx.Get<SwarmTask>(move.TaskId) is { } task && task.DesiredState < move.Desired && !IsHeld(tx, task, move.Desired))
            {
                task = task.SharingCopy();
                task.DesiredState = move.Desired;
                tx.Update(task);
            }
        }
        if (step.Create.Count > 0 && tx.Get<Service>(step.ServiceId) is { } service)
        {
            foreach (SwarmTask task in step.Create)
            {
                task.DesiredState = IsHeld(tx, task, task.DesiredState) ? TaskState.Ready : task.DesiredState;
                SkipAllocation(task, service);
                tx.Create(task);
            }
        }
    }

    // Saves the allocator's write if it has nothing to allocate. The holds of volumes recognize a task that has not started by NEW.
    private static void SkipAllocation(SwarmTask task, Service service)
    {
        if (task.Spec.Networks.Count == 0 && !SpecReferences.NetworksOf(service.Spec).Any() && !LocalVolumes.MountsAny(task.Spec)
            && task.Endpoint?.Spec is null or { Ports.Count: 0 } && service.Endpoint is null or { Ports.Count: 0, VirtualIps.Count: 0 }
            && Equals(task.Endpoint?.Spec ?? new(), service.Endpoint?.Spec ?? new()))
        {
            task.Endpoint = service.Endpoint;
            (task.Status.State, task.Status.Message) = (TaskState.Pending, Allocation.TaskAllocation.Message);
        }
    }

    private static void WriteSchedule(WriteTransaction tx, ScheduleStep step)
    {
        Service? service = tx.Get<Service>(step.ServiceId);
        if (!Equals(service, step.Service) || !Equals(JobSchedules.Stored.Find(tx, step.ServiceId), step.Before))
        {
            return;
        }
        if (service is null || step.After is null)
        {
            JobSchedules.Stored.Remove(tx, step.ServiceId);
        }
        else
        {
            JobSchedules.Write(tx, service, step.After);
        }
    }

    // An operation relies on this: after its hold is committed, no task is told to start.
    private static bool IsHeld(IStoreView view, SwarmTask task, TaskState desired) =>
        desired is TaskState.Running or TaskState.Complete && StartBlocker.OfVolumes(view, task) is not null;

    private static void WriteUpdate(WriteTransaction tx, UpdateStep step, Timestamp now)
    {
        if (tx.Get<Service>(step.ServiceId) is not { } service
            || !step.Spec.Equals(service.Spec)
            || service.UpdateStatus is null != (step.Transition == UpdateTransition.Start))
        {
            return;
        }
        Service before = service;
        service = service.Clone();
        UpdateStatus status = service.UpdateStatus ??= new();
        bool rollback = status.State == UpdateStatus.Types.UpdateState.RollbackStarted;
        status.Message = step.Message;
        switch (step.Transition)
        {
            case UpdateTransition.Start:
                status.State = UpdateStatus.Types.UpdateState.Updating;
                status.StartedAt = now;
                break;
            case UpdateTransition.Complete:
                status.State = rollback ? UpdateStatus.Types.UpdateState.RollbackCompleted : UpdateStatus.Types.UpdateState.Completed;
                status.CompletedAt = now;
                break;
            case UpdateTransition.Pause:
                status.State = rollback ? UpdateStatus.Types.UpdateState.RollbackPaused : UpdateStatus.Types.UpdateState.Paused;
                break;
            case UpdateTransition.RollBack:
                status.State = UpdateStatus.Types.UpdateState.RollbackStarted;
                service.Spec = WithoutEnteringStack(service.PreviousSpec, service.Spec);
                service.SpecVersion = service.PreviousSpecVersion;
                service.PreviousSpec = null;
                service.PreviousSpecVersion = null;
                string failure = FailureText.OfUpdate(step.Message, tx.TasksByService(service.Id));
                ServiceRevisions.Record(tx, before, service, ChangeAuthor.AutomaticRollback, now.ToDateTimeOffset(), failure);
                break;
        }
        tx.Update(service);
    }

    // Nobody authorizes an automatic rollback, and the stack that a service has left may belong to another team by now.
    private static ServiceSpec WithoutEnteringStack(ServiceSpec previous, ServiceSpec current)
    {
        string? earlierStack = StackLabels.StackOf(previous.Annotations), stack = StackLabels.StackOf(current.Annotations);
        if (earlierStack is null || earlierStack == stack)
        {
            return previous;
        }
        ServiceSpec restored = previous.Clone();
        restored.Annotations.Labels.Remove(StackLabels.Namespace);
        if (stack is not null)
        {
            restored.Annotations.Labels[StackLabels.Namespace] = stack;
        }
        return restored;
    }
}

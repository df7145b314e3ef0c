using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// What a task with the desired state READY is waiting for. The planner starts it when there is nothing, the plan's writer
/// checks the volumes again, and <c>why</c> puts it into words.
/// </summary>
internal abstract record StartBlocker
{
    /// <summary>How long a task waits for its predecessor to stop, unless the predecessor's grace period is longer.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(10);

    /// <summary>When the result may change although the store does not; null for never.</summary>
    public DateTimeOffset? CheckAt { get; init; }

    /// <summary>The part of the decision that depends on the records of volumes.</summary>
    public static StartBlocker? OfVolumes(IStoreView view, SwarmTask task)
    {
        if (VolumeHolds.Of(view, task) is { } hold)
        {
            return new Held(hold);
        }
        return VolumeHolds.IsMisplaced(view, task) ? new Misplaced() : null;
    }

    /// <summary>Returns null if the task may start. Pure.</summary>
    public static StartBlocker? Find(Slot slot, PlannedTask task, StartFacts facts)
    {
        if (facts.OfVolumes is { } volumes)
        {
            return volumes;
        }

        // A node that is down has not seen the request to stop the predecessor, and would run both when it returns.
        if (task.Task.NodeId.Length > 0 && TaskFacts.IsUnreachable(facts.NodeOf(task)))
        {
            return new NodeDown();
        }

        DateTimeOffset? delayEnd = facts.DelayEnd > facts.Now ? facts.DelayEnd : null;
        if (Succession.Of(task.Task) is { StopsFirst: true } && Handover.PredecessorOf(slot, task) is { } predecessor)
        {
            return new Predecessor(predecessor.Task) { CheckAt = delayEnd };
        }
        if (FindWriter(slot, task, facts.Service) is { } writer)
        {
            return new Stopping(writer.Task) { CheckAt = delayEnd };
        }
        if (FindStopping(slot, task, facts.NodeOf) is { } old)
        {
            DateTimeOffset deadline = StopDeadline(slot, task, facts);
            if (deadline > facts.Now)
            {
                return new Stopping(old.Task) { CheckAt = delayEnd ?? deadline };
            }
        }
        return delayEnd is null ? null : new Delay { CheckAt = delayEnd };
    }

    /// <summary>The newest task of the slot that must stop before another may start; null if there is none.</summary>
    /// <param name="next">Null for a task that is yet to be created.</param>
    public static PlannedTask? FindStopping(Slot slot, PlannedTask? next, Func<PlannedTask, Node?> nodeOf)
    {
        PlannedTask? found = null;
        foreach (PlannedTask task in slot.Tasks)
        {
            if (task == next)
            {
                break;
            }
            if (IsStopping(task, nodeOf) && !VolumeHandover.IsAbandoned(task, next))
            {
                found = task;
            }
        }
        return found;
    }

    private static bool IsStopping(PlannedTask task, Func<PlannedTask, Node?> nodeOf) =>
        !task.IsWanted && !TaskFacts.NoLongerBlocks(task.Task, nodeOf(task));

    // Two tasks on one volume corrupt a database, so a pinned task waits without a timeout. Without a node it will get the volume's node.
    private static PlannedTask? FindWriter(Slot slot, PlannedTask task, Service service)
    {
        string nodeId = task.Task.NodeId;
        PlannedTask? writer = slot.Tasks.TakeWhile(t => t != task)
            .LastOrDefault(old => !old.IsWanted && Handover.HasStarted(old) && (nodeId.Length == 0 || nodeId == old.Task.NodeId));
        return writer is not null && LocalVolumes.IsPinned(service, task.Task) ? writer : null;
    }

    // The timeout starts at the stop request, which is the old task's last change and may come long after the new task was created.
    private static DateTimeOffset StopDeadline(Slot slot, PlannedTask task, StartFacts facts) => slot.Tasks
        .TakeWhile(t => t != task)
        .Where(t => IsStopping(t, facts.NodeOf))
        .Max(old =>
        {
            // A routed task has its grace period twice: for the routers' requests, and after its stop signal.
            int periods = ServiceRoutes.MayHave(facts.Service.Spec) ? 2 : 1;
            TimeSpan grace = (periods * ServiceDefaults.StopGracePeriodOf(old.Task.Spec)) + StopMargin;
            return (old.Task.IsWanted() ? facts.Now : old.Task.UpdatedAt()) + (grace > StopTimeout ? grace : StopTimeout);
        });

    /// <summary>A move, backup or restore of one of its volumes.</summary>
    public sealed record Held(VolumeHold Hold) : StartBlocker;

    /// <summary>Its data is on another node, so it will be replaced.</summary>
    public sealed record Misplaced : StartBlocker;

    public sealed record NodeDown : StartBlocker;

    /// <summary>The task that it replaces has not been told to stop yet.</summary>
    public sealed record Predecessor(SwarmTask Task) : StartBlocker;

    /// <summary>An older task has been told to stop, and has not stopped yet.</summary>
    public sealed record Stopping(SwarmTask Task) : StartBlocker;

    /// <summary>Its restart delay.</summary>
    public sealed record Delay : StartBlocker;
}

/// <summary>What decides whether a task may start, besides its slot.</summary>
/// <param name="OfVolumes">The result of <see cref="StartBlocker.OfVolumes"/>.</param>
/// <param name="DelayEnd">When its restart delay ends.</param>
internal readonly record struct StartFacts(
    Service Service, StartBlocker? OfVolumes, DateTimeOffset DelayEnd, Func<PlannedTask, Node?> NodeOf, DateTimeOffset Now);

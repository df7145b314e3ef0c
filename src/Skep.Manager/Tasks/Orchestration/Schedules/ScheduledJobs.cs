using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Schedules;
using Skep.V1;
using State = Skep.V1.JobRun.Types.State;

namespace Skep.Manager.Orchestration;

/// <summary>Starts, skips and ends the runs of a scheduled job. A run is one iteration; between runs no task is created. Pure.</summary>
internal static class ScheduledJobs
{
    private const int MaxErrorLength = 300;

    // Timers do not follow a clock that steps, and a missing time zone may be installed at any time.
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(1);

    private enum Activity
    {
        /// <summary>No run is in progress.</summary>
        Idle,

        /// <summary>The run has tasks that wait, run or stop.</summary>
        Busy,

        /// <summary>The plan changes tasks, and the next one will see whether the run continues.</summary>
        Changing,

        /// <summary>Only tasks on nodes that are down are left. They may complete until the next scheduled time.</summary>
        Lost,
    }

    public static void Plan(ServicePlan plan, JobSchedule state)
    {
        ulong iteration = NewTask.JobIterationOf(plan.Service);
        if (state.Suspended || state.InProgress()?.Number != iteration)
        {
            JobSchedules.End(state, State.Stopped, plan.Now);
        }
        List<SwarmTask> tasks = [.. JobTasks.Of(plan, iteration)];
        List<SwarmTask> unfinished = tasks.FindAll(static t => t.IsWanted() && !t.HasEnded());
        if (state.Suspended)
        {
            unfinished.ForEach(task => plan.Move(new(task), TaskState.Shutdown));
        }
        else if (state.InProgress() is null && unfinished.Count > 0)
        {
            // The job was running when it got its schedule, or a leader of an earlier release has started it.
            JobSchedules.Begin(state, iteration, null, plan.Now);
        }

        RemoveLeftovers(plan, iteration);
        Activity activity = state.InProgress() is null ? Activity.Idle : Continue(plan, tasks);
        bool isDue = state.NextAt?.ToDateTimeOffset() <= plan.Now && activity != Activity.Changing;
        if (state.InProgress() is not null && (activity == Activity.Idle || (activity == Activity.Lost && isDue)))
        {
            string? error = ErrorOf(plan, tasks);
            JobSchedules.End(state, error is null ? State.Complete : State.Failed, plan.Now, error ?? "");
        }
        if (isDue)
        {
            Trigger(state, iteration + 1, plan.Now);
        }
        plan.SetSchedule(state);
        plan.Wake(plan.Now + RecheckInterval);
        if (state.NextAt?.ToDateTimeOffset() is { } next && next > plan.Now)
        {
            plan.Wake(next);
        }
    }

    private static void Trigger(JobSchedule state, ulong number, DateTimeOffset now)
    {
        if (state.InProgress() is { } run)
        {
            run.SkippedTimes++;
            state.SkippedTimes++;
        }
        else
        {
            JobSchedules.Begin(state, number, state.NextAt, now);
        }
        JobSchedules.Advance(state, until: now, now);
    }

    // The history of a global job is limited per node, so it would grow with every node that is replaced.
    private static void RemoveLeftovers(ServicePlan plan, ulong iteration)
    {
        JobTasks.RemoveOtherIterations(plan, iteration);
        foreach (SwarmTask task in plan.Snapshot.Tasks.Where(t => plan.Service.Spec.IsGlobal() && plan.Snapshot.NodeOf(t.NodeId) is null))
        {
            plan.Move(new(task), TaskState.Remove);
        }
    }

    private static Activity Continue(ServicePlan plan, List<SwarmTask> tasks)
    {
        // A task that no node can run would block all later runs, even after its spec is corrected.
        if (tasks.FindAll(t => t.IsWanted() && t.Status is { State: <= TaskState.Pending, Err.Length: > 0 } && plan.IsDirty(new(t)))
            is [_, ..] outdated)
        {
            outdated.ForEach(task => plan.Move(new(task), TaskState.Remove));
            return Activity.Changing;
        }
        if (tasks.Count == 0)
        {
            // Each run has its own restart attempts, and waits until the tasks of a replaced run have stopped.
            plan.Memory.ForgetRestarts();
            if (plan.Snapshot.Tasks.Any(task => task.Observed() >= TaskState.Assigned && IsActive(plan, task)))
            {
                return Activity.Busy;
            }
        }
        if (plan.Service.Spec.IsGlobal())
        {
            GlobalJobs.Plan(plan);
        }
        else
        {
            ReplicatedJobs.Plan(plan);
        }

        // A task that has failed is not restarted while its volume is held.
        bool awaitsRestart = tasks.Exists(t => t.Observed() > TaskState.Complete && plan.Snapshot.Holds.ContainsKey(t.Id));
        return plan.WakeAt is not null || plan.Queued > 0 || awaitsRestart || tasks.Exists(task => IsActive(plan, task)) ? Activity.Busy
            : plan.Steps.Count > 0 ? Activity.Changing
            : tasks.Exists(static t => t.IsWanted() && !t.HasEnded()) ? Activity.Lost
            : Activity.Idle;
    }

    // The next run would share the volume of a lost task as soon as its node returns, so such a task still counts.
    private static bool IsActive(ServicePlan plan, SwarmTask task)
    {
        Node? node = plan.Snapshot.NodeOf(task.NodeId);
        return !task.HasEnded() && (task.IsWanted() || task.Observed() >= TaskState.Assigned)
            && (task.NodeId.Length == 0 || !TaskFacts.IsUnreachable(node)
                || (node is not null && LocalVolumes.TiedTo(plan.Service, task).Count > 0 && !plan.Snapshot.LeftBehind.Contains(task.Id)));
    }

    // Null if the run is complete.
    private static string? ErrorOf(ServicePlan plan, List<SwarmTask> tasks)
    {
        bool isGlobal = plan.Service.Spec.IsGlobal();
        List<Slot> slots = [.. Slot.Group(tasks, t => isGlobal ? SlotKey.OnNode(t.NodeId) : SlotKey.Numbered(t.Slot)).Values];
        List<Slot> failed = slots.FindAll(static slot => !slot.Tasks.Exists(static t => t.Observed == TaskState.Complete));
        if (failed.Select(static slot => slot.Tasks[^1].Task).MaxBy(static t => t.ReportedAt()) is not { } last)
        {
            return slots.Count == 0 ? "no node was eligible for it" : null;
        }
        Node? node = plan.Snapshot.NodeOf(last.NodeId);
        string cause = LostTasks.IsLost(last, node) ? "the task's node is down"
            : last.Status?.Err is { Length: > 0 } error ? string.Concat(error.EnumerateRunes().Take(MaxErrorLength)).ReplaceLineEndings(" ")
            : last.Observed() is TaskState.Failed or TaskState.Rejected ? "the task failed"
            : "the task was stopped";
        return (slots.Count > 1 ? $"{failed.Count} of {slots.Count} tasks did not complete: " : "") + cause
            + (node is null ? "" : $" (on {UserText.Short(ObjectNames.Of(node))})");
    }
}

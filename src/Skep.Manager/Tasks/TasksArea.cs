using Skep.Manager.Allocation;
using Skep.Manager.Attachments;
using Skep.Manager.Drains;
using Skep.Manager.Jobs;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Store;

namespace Skep.Manager;

/// <summary>Turns services into tasks, gives them addresses, and places them on nodes.</summary>
internal sealed class TasksArea
{
    public TasksArea(ManagerContext manager, SharedFleet fleet)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);
        Fleet = fleet;

        manager.AddService(new SharesService(store, () => fleet.Read(static f => f.Roles.Copy())));
        manager.AddService(new JobsService(store, time));
        manager.AddService(new MovesService(store, fleet, time, manager.Logger<MovesService>()));
        manager.AddService(new ResourceAllocatorService(store, time));
        manager.AddLeaderLoops(OrchestrationLoops.All(store, Waiting, time, manager.Logs));
        manager.AddLeaderLoops(
            new Allocator(store, time, manager.Logger<Allocator>()),
            new Scheduler(store, fleet, time, manager.Logger<Scheduler>()),
            new RunLoggerLoop(store, time, manager.Logger<RunLoggerLoop>()));
    }

    /// <summary>What the scheduler knows about the nodes.</summary>
    public SharedFleet Fleet { get; }

    /// <summary>The tasks that wait for their restart delay.</summary>
    public WaitingTasks Waiting { get; } = new();
}

using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>Plans for a service of any mode. Pure.</summary>
internal static class ServicePlanner
{
    /// <summary>Plans for the current state of a service.</summary>
    public static ServicePlan Plan(
        ServiceSnapshot snapshot, ServiceMemory memory, TaskBudget budget, DateTimeOffset now, Func<string> newId)
    {
        var plan = new ServicePlan(snapshot, memory, now, newId) { Budget = budget };
        if (JobSchedules.Of(snapshot.Service, snapshot.Schedule, now) is { } schedule)
        {
            ScheduledJobs.Plan(plan, schedule);
            return plan;
        }
        plan.SetSchedule(null);
        if (snapshot.Service is null or { PendingDelete: true })
        {
            Remove(plan);
            return plan;
        }
        if (snapshot.Service.Spec?.IsStopped() == true)
        {
            RemoveTasks(plan);
            memory.ForgetRestarts();
            memory.IsUpToDate = false;
            return plan;
        }
        switch (snapshot.Service.Spec?.ModeCase)
        {
            case ServiceSpec.ModeOneofCase.Replicated:
                ReplicatedServices.Plan(plan);
                break;
            case ServiceSpec.ModeOneofCase.Global:
                GlobalServices.Plan(plan);
                break;
            case ServiceSpec.ModeOneofCase.ReplicatedJob:
                ReplicatedJobs.Plan(plan);
                break;
            case ServiceSpec.ModeOneofCase.GlobalJob:
                GlobalJobs.Plan(plan);
                break;
        }
        return plan;
    }

    // The reaper removes the tasks from the store once they have ended. If the service is only marked for deletion, it is removed after its
    // last task.
    private static void Remove(ServicePlan plan)
    {
        RemoveTasks(plan);
        if (plan.Snapshot is { Service: not null, Tasks.Count: 0 })
        {
            plan.RemoveService();
        }
    }

    private static void RemoveTasks(ServicePlan plan)
    {
        foreach (SwarmTask task in plan.Snapshot.Tasks)
        {
            plan.Move(new(task), TaskState.Remove);
        }
        if (plan.Snapshot.Rebalance is { } rebalance)
        {
            plan.EndRebalance(rebalance);
        }
    }
}

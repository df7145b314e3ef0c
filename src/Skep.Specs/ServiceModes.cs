using Docker.Swarmkit.V1;

namespace Skep.Specs;

/// <summary>Classifies the modes of services.</summary>
public static class ServiceModes
{
    /// <summary>Whether the service's tasks run to completion.</summary>
    public static bool IsJob(this ServiceSpec spec) => spec.ReplicatedJob is not null || spec.GlobalJob is not null;

    /// <summary>Whether the service has one task on each eligible node.</summary>
    public static bool IsGlobal(this ServiceSpec spec) => spec.Global is not null || spec.GlobalJob is not null;

    /// <summary>Whether a task counts for its service. For a job, only the tasks of the current run do.</summary>
    public static bool IsCurrent(this Service service, SwarmTask task) =>
        service.JobStatus is not { } job || (task.JobIteration?.Index ?? 0) == (job.JobIteration?.Index ?? 0);
}

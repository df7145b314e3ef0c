using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

internal static class NewTask
{
    /// <summary>
    /// Creates a task from the current service. It shares the spec object with the service, because stored objects never change.
    /// </summary>
    public static SwarmTask Of(Service service, Cluster? cluster, SlotKey key, TaskState desired, string id, DateTimeOffset now)
    {
        ServiceSpec spec = service.Spec;
        TaskSpec taskSpec = ImageVolumes.AddTo(spec.Task ?? new(), spec, key.Slot);
        var task = new SwarmTask
        {
            Id = id,
            ServiceId = service.Id,
            ServiceAnnotations = spec.Annotations,
            Spec = taskSpec,
            SpecVersion = service.SpecVersion,
            Slot = key.Slot,
            NodeId = key.NodeId,
            Status = new() { State = TaskState.New, Timestamp = Timestamp.FromDateTimeOffset(now), Message = "created" },
            Endpoint = new() { Spec = spec.Endpoint },
            DesiredState = desired,
            LogDriver = taskSpec.LogDriver ?? cluster?.Spec?.TaskDefaults?.LogDriver,
            // The store will set the same values. The rest of the plan can use them already.
            Meta = new() { CreatedAt = Timestamp.FromDateTimeOffset(now) },
        };
        if (spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob)
        {
            task.JobIteration = new() { Index = JobIterationOf(service) };
        }
        return task;
    }

    /// <summary>The current iteration of a job; an update starts a new one, or a run if the job has a schedule.</summary>
    public static ulong JobIterationOf(Service service) => service.JobStatus?.JobIteration?.Index ?? 0;
}

using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;
using Skep.Specs.Labels;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Manager.Control.Services;

/// <summary>Applies an update or a rollback to a service. Pure.</summary>
internal static class ServiceUpdate
{
    /// <summary>Returns the service with the new spec or the previous one; its current spec moves to previous_spec.</summary>
    /// <param name="stored">The service, which is not changed.</param>
    /// <param name="specVersion">The version of the new spec; a rollback restores that of the previous spec.</param>
    public static Service Apply(Service stored, UpdateServiceRequest request, Version specVersion, Timestamp now)
    {
        Service service = WithSpec(stored, request, specVersion, now);
        if (SkepLabels.Of(service).IsScheduled)
        {
            // Only later tasks get the spec, so a rollback has nothing to wait for.
            service.UpdateStatus?.State = UpdateStatus.Types.UpdateState.RollbackCompleted;
            service.UpdateStatus?.CompletedAt = now;
        }
        else if (service.JobStatus is { } job)
        {
            job.JobIteration = new() { Index = (job.JobIteration?.Index ?? 0) + 1 };
            job.LastExecution = now;
        }
        return service;
    }

    private static Service WithSpec(Service stored, UpdateServiceRequest request, Version specVersion, Timestamp now)
    {
        Service service = stored.Clone();
        if (request.Rollback == UpdateServiceRequest.Types.Rollback.Previous)
        {
            if (service.PreviousSpec is null)
            {
                throw Refusal.Precondition($"service {request.ServiceId} does not have a previous spec");
            }
            (service.Spec, service.PreviousSpec) = (service.PreviousSpec, service.Spec);
            (service.SpecVersion, service.PreviousSpecVersion) = (service.PreviousSpecVersion, service.SpecVersion);
            service.UpdateStatus = new()
            {
                State = UpdateStatus.Types.UpdateState.RollbackStarted,
                Message = "manually requested rollback",
                StartedAt = now,
            };
            return service;
        }
        ServiceSpec spec = ServiceDefaults.WithLabels(request.Spec, stored.Spec);

        // Until a task has started on another node, a rollback returns to the one that has the directory.
        bool isPinned = HostBinds.NodeOf(service.Spec) is not null;
        IReadOnlyList<ServiceLabel> ofData = isPinned ? [SkepLabels.ImageVolumes] : DataLabels.All;
        service.PreviousSpec = DataLabels.Copy([.. ofData, SkepLabels.Stopped], spec, service.Spec);
        service.PreviousSpecVersion = service.SpecVersion;
        service.Spec = spec;
        service.SpecVersion = specVersion;
        service.UpdateStatus = null;
        return service;
    }
}

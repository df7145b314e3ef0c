using Docker.Swarmkit.V1;
using Skep.EngineApi.Http;
using Skep.EngineApi.Json;
using Skep.Specs;

namespace Skep.EngineApi.Objects;

/// <summary>Applies the JSON of an update to a stored service spec. Pure.</summary>
internal static class ServiceSpecs
{
    public static ServiceSpec Update(ServiceSpec stored, Sent sent)
    {
        ServiceSpec shown = stored.Clone();
        shown.Task = ClientForm.AsContainer(stored.Task ?? new());
        ServiceSpec spec = ServiceShapes.Spec.Read(sent, shown);
        if (spec.Task is null)
        {
            return spec;
        }
        EngineApiMounts.Restrict(spec);
        HostOptions.RemoveUnlistedSecurityOptions(spec, stored);
        KeepEquivalentParts(spec.Task, shown);
        if (ProcessRuntime.Of(stored.Task) is not null)
        {
            spec.Task.Generic = Equals(spec.Task.Container, shown.Task.Container)
                ? stored.Task!.Generic.Clone()
                : throw ApiException.Invalid(
                    $"service {stored.Annotations?.Name} runs processes; change its command, environment and mounts with swarmctl");
        }

        // insertDefaults shows an update config even for a job, which must not have one.
        if (spec.IsJob() && stored.Update is null && ServiceDefaults.NewUpdateConfig().Equals(ServiceDefaults.Interpolate(spec).Update))
        {
            spec.Update = null;
        }
        return spec;
    }

    // Managers replace tasks whose spec differs in any way. Clients add defaults and empty objects, which must not count as a change.
    private static void KeepEquivalentParts(TaskSpec task, ServiceSpec service)
    {
        TaskSpec stored = service.Task;
        (TaskSpec wanted, TaskSpec had) = (WithDefaults(task, service), WithDefaults(stored, service));
        if (wanted.Container is not null && wanted.Container.Equals(had.Container))
        {
            task.Container = stored.Container.Clone();
        }
        task.Resources = wanted.Resources.Equals(had.Resources) ? stored.Resources?.Clone() : task.Resources;
        task.Restart = wanted.Restart.Equals(had.Restart) ? stored.Restart?.Clone() : task.Restart;
        task.Placement = wanted.Placement.Equals(had.Placement) ? stored.Placement?.Clone() : task.Placement;
    }

    // The defaults depend on the service's labels and mode.
    private static TaskSpec WithDefaults(TaskSpec task, ServiceSpec service)
    {
        TaskSpec full = ServiceDefaults.Interpolate(new(service) { Task = task }).Task;
        full.Resources.Limits ??= new();
        full.Resources.Reservations ??= new();
        if (full.Container is { } container)
        {
            container.Privileges ??= new();
            container.Healthcheck ??= new();
            foreach (Mount mount in container.Mounts)
            {
                mount.BindOptions ??= new();
                mount.VolumeOptions ??= new();
                mount.TmpfsOptions ??= new();
            }
        }
        return full;
    }
}

using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.Specs.Labels;

namespace Skep.EngineApi.Objects;

/// <summary>Prepares the objects in a manager's response for Docker's clients. It changes them in place.</summary>
internal static class ClientForm
{
    private const string ProcessImage = "process";

    public static Service Of(Service service, bool isReadOnly)
    {
        foreach (ServiceSpec spec in new[] { service.Spec, service.PreviousSpec }.OfType<ServiceSpec>())
        {
            spec.Task = Of(spec.Task, isReadOnly);

            // Managers add these labels and keep them in updates. Ansible would report them as a difference in every run.
            if (spec.Annotations?.Labels.GetValueOrDefault(SkepLabels.Ingress.Name) == SkepLabels.ClusterIngress)
            {
                spec.Annotations.Labels.Remove(SkepLabels.Ingress.Name);
            }
            foreach (ServiceLabel label in DataLabels.All)
            {
                spec.Annotations?.Labels.Remove(label.Name);
            }
        }
        if (isReadOnly)
        {
            service.UpdateStatus?.Message = "";
        }
        return service;
    }

    public static SwarmTask Of(SwarmTask task, bool isReadOnly)
    {
        task.Spec = Of(task.Spec, isReadOnly);
        if (isReadOnly)
        {
            // An engine's error quotes the command or the mount options.
            task.Status?.Err = "";
        }
        return task;
    }

    /// <summary>A process in the form of a container, because Docker's command line crashes on a spec without one.</summary>
    public static TaskSpec AsContainer(TaskSpec spec)
    {
        if (ProcessRuntime.Of(spec) is not { } process)
        {
            return spec;
        }
        TaskSpec shown = spec.Clone();
        shown.Container = ProcessForm.ToContainer(process);
        shown.Container.Image = ProcessImage;
        return shown;
    }

    private static TaskSpec Of(TaskSpec? spec, bool isReadOnly)
    {
        TaskSpec shown = AsContainer(spec ?? new());
        if (isReadOnly)
        {
            Redact(shown);
        }
        return shown;
    }

    // These are the places where passwords are commonly found. Registry logins are in no response at all.
    private static void Redact(TaskSpec spec)
    {
        spec.LogDriver?.Options.Clear();
        if (spec.Container is not { } container)
        {
            return;
        }
        for (int i = 0; i < container.Env.Count; i++)
        {
            container.Env[i] = container.Env[i].Split('=', 2)[0];
        }
        container.Command.Clear();
        container.Args.Clear();
        container.Healthcheck?.Test.Clear();
        foreach (Mount mount in container.Mounts)
        {
            mount.VolumeOptions?.DriverConfig?.Options.Clear();
        }
    }
}

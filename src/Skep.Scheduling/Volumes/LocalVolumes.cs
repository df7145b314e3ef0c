using Docker.Swarmkit.V1;
using Skep.Api.Templates;

namespace Skep.Scheduling;

/// <summary>Which volumes tie a task to a node: those whose data is on one node, and which the task's successor needs. Pure.</summary>
public static class LocalVolumes
{
    /// <summary>The expanded names of the volumes that tie a task to its node; empty if the task may start anywhere.</summary>
    /// <param name="spec">The current spec of the task's service, for its mode and labels.</param>
    /// <param name="task">The task, for its mounts and slot. It need not have a node.</param>
    public static IReadOnlyList<string> TiedTo(ServiceSpec spec, SwarmTask task)
    {
        if (task.Spec?.Container?.Mounts is not { Count: > 0 } mounts
            || spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob
            || spec.Annotations?.Labels.GetValueOrDefault("skep.volumes") == "per-node")
        {
            return [];
        }
        bool isAlone = spec.ReplicatedJob is { } job
            ? job.MaxConcurrent == 1 || job.TotalCompletions <= 1
            : (spec.Replicated?.Replicas ?? 1) <= 1;
        var names = new List<string>();
        foreach (Mount mount in mounts)
        {
            if (IsNamedAndLocal(mount) && NameInSlot(mount.Source, task, task.Slot) is { } name && !names.Contains(name)
                && (isAlone || name != NameInSlot(mount.Source, task, task.Slot > 1 ? task.Slot - 1 : task.Slot + 1)))
            {
                names.Add(name);
            }
        }
        return names;
    }

    private static bool IsNamedAndLocal(Mount mount) =>
        mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0, VolumeOptions: null or { DriverConfig: null } }
        || (mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0, VolumeOptions.DriverConfig: { Name: "" or "local" } driver }
            && driver.Options.GetValueOrDefault("type") is not ("nfs" or "nfs4" or "cifs" or "smb3" or "tmpfs"));

    // Null if the name depends on the node or on the task's id, because then no other task finds the same data by it.
    private static string? NameInSlot(string source, SwarmTask task, ulong slot)
    {
        if (!source.Contains("{{", StringComparison.Ordinal))
        {
            return source;
        }
        try
        {
            string name = Expand("a");
            return name.Length > 0 && name == Expand("b") ? name : null;
        }
        catch (TemplateException)
        {
            // The agent rejects the task with this error, so it never has a volume.
            return null;
        }

        string Expand(string probe) => Template.Expand(source, new(
            new() { Id = probe, NodeId = probe, Slot = slot, ServiceId = task.ServiceId, ServiceAnnotations = task.ServiceAnnotations },
            new() { Hostname = probe, Platform = new() { Architecture = probe, Os = probe } }));
    }
}

using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>Which volumes tie a task to a node: those whose data is on one node, and which the task's successor needs. Pure.</summary>
public static class LocalVolumes
{
    /// <summary>The expanded names of the volumes that tie a task to its node; empty if the task may start anywhere.</summary>
    /// <param name="service">The task's service, for its mode and labels.</param>
    /// <param name="task">The task, for its mounts and slot. It need not have a node.</param>
    public static IReadOnlyList<string> TiedTo(Service service, SwarmTask task) => CanTie(service) && MountsAny(task.Spec)
        ? Names(task, mount => NamedVolumes.HasOneTask(service.Spec) || NamedVolumes.IsPerSlot(mount, task))
        : [];

    /// <summary>The volumes that would tie the task if its service had one replica, and do not because several use the name.</summary>
    public static IReadOnlyList<string> SharedByReplicas(Service service, SwarmTask task) =>
        CanTie(service) && !NamedVolumes.HasOneTask(service.Spec) && MountsAny(task.Spec)
            ? Names(task, mount => !NamedVolumes.IsPerSlot(mount, task))
            : [];

    /// <summary>The named local volumes that a task mounts, whether they tie it or not.</summary>
    public static IReadOnlyList<string> MountedBy(SwarmTask task) => MountsAny(task.Spec) ? NamedVolumes.MountedBy(task) : [];

    /// <summary>Whether a spec mounts a named local volume.</summary>
    public static bool MountsAny(TaskSpec? spec) => spec?.Container?.Mounts is { Count: > 0 } mounts && mounts.Any(NamedVolumes.IsLocal);

    /// <summary>Whether the mode and the labels of a service let volumes tie its tasks.</summary>
    public static bool CanTie(Service service) => service.Spec?.IsGlobal() == false && !SkepLabels.Of(service).HasPerNodeVolumes;

    /// <summary>A stand-in for the next task in a slot of a service, with the fields that the names of volumes depend on.</summary>
    public static SwarmTask NextTask(Service service, ulong slot) =>
        new() { ServiceId = service.Id, ServiceAnnotations = service.Spec.Annotations, Spec = service.Spec.Task, Slot = slot };

    private static List<string> Names(SwarmTask task, Func<Mount, bool> counts) =>
    [
        .. task.Spec.Container.Mounts.Where(mount => NamedVolumes.IsLocal(mount) && counts(mount))
            .Select(mount => NamedVolumes.NameInSlot(mount, task, task.Slot)).OfType<string>().Distinct(),
    ];
}

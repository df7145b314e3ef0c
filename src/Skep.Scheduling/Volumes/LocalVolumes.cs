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
    public static IReadOnlyList<string> TiedTo(Service service, SwarmTask task) =>
        CanTie(service) && MountsAny(task.Spec) ? Names(task, mount => Ties(service, task, mount)) : [];

    /// <summary>Whether a task's successor needs its node, for a volume or for a directory that it binds.</summary>
    public static bool IsPinned(Service service, SwarmTask task) => DataOf(service, task).Count > 0;

    /// <summary>The volumes that tie a task, and the directories.</summary>
    public static IReadOnlyList<string> DataOf(Service service, SwarmTask task) =>
        HostBinds.NodeOf(service.Spec) is null
            ? TiedTo(service, task)
            : [.. TiedTo(service, task), .. HostBinds.PathsOf(service.Spec.Task)];

    /// <summary>The volumes that would tie the task if its service had one replica, and do not because several use the name.</summary>
    public static IReadOnlyList<string> SharedByReplicas(Service service, SwarmTask task) =>
        CanTie(service) && MountsAny(task.Spec) ? Names(task, mount => !Ties(service, task, mount)) : [];

    /// <summary>The volumes of a task that the other slots do not have, in the order of its mounts.</summary>
    public static IReadOnlyList<string> OfSlot(SwarmTask task) =>
        MountsAny(task.Spec) ? Names(task, mount => NamedVolumes.IsPerSlot(mount, task)) : [];

    /// <summary>The named local volumes that a task mounts, whether they tie it or not.</summary>
    public static IReadOnlyList<string> MountedBy(SwarmTask task) => MountsAny(task.Spec) ? NamedVolumes.MountedBy(task) : [];

    /// <summary>Whether a spec mounts a named local volume.</summary>
    public static bool MountsAny(TaskSpec? spec) => spec?.Container?.Mounts is { Count: > 0 } mounts && mounts.Any(NamedVolumes.IsLocal);

    /// <summary>Whether a service's new tasks mount a named local volume, or one of their image that it keeps.</summary>
    public static bool AreMountedBy(Service service) => MountsAny(service.Spec?.Task) || ImageVolumes.Of(service.Spec).Count > 0;

    /// <summary>Whether the mode and the labels of a service let volumes tie its tasks.</summary>
    public static bool CanTie(Service service) => service.Spec?.IsGlobal() == false && !SkepLabels.Of(service).HasPerNodeVolumes;

    /// <summary>Whether each slot of a service has data of its own.</summary>
    public static bool ArePerSlot(Service service) => CanTie(service) && OfSlot(NextTask(service, slot: 1)).Count > 0;

    /// <summary>A stand-in for the next task in a slot of a service, with the fields that the names of volumes depend on.</summary>
    public static SwarmTask NextTask(Service service, ulong slot) => new()
    {
        ServiceId = service.Id,
        ServiceAnnotations = service.Spec.Annotations,
        Spec = ImageVolumes.AddTo(service.Spec.Task, service.Spec, slot),
        Slot = slot,
    };

    private static bool Ties(Service service, SwarmTask task, Mount mount) =>
        NamedVolumes.HasOneTask(service.Spec) || NamedVolumes.IsPerSlot(mount, task) || ImageVolumes.IsOne(mount)
        || SkepLabels.Of(service).GroupedVolumes.Contains(mount.Source);

    private static List<string> Names(SwarmTask task, Func<Mount, bool> counts) =>
    [
        .. task.Spec.Container.Mounts.Where(mount => NamedVolumes.IsLocal(mount) && counts(mount))
            .Select(mount => NamedVolumes.NameInSlot(mount, task, task.Slot)).OfType<string>().Distinct(),
    ];
}

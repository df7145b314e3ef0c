using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Specs;

/// <summary>An anonymous volume that the engine has created for a path of the image, and that the service keeps.</summary>
/// <param name="Slot">The slot that has written it. Further replicas get volumes of their own, which are not kept.</param>
public sealed record KeptVolume(ulong Slot, string Name, string Path)
{
    /// <exception cref="NotationException">The text is not such an entry.</exception>
    public static KeptVolume Parse(string entry) =>
        entry.Split(':', 3) is [var slot, var name, ['/', ..] path]
        && ulong.TryParse(slot, CultureInfo.InvariantCulture, out ulong number) && NamedVolumes.IsAnonymous(name)
            ? new(number, name, path)
            : throw new NotationException(entry, $"expected {SkepLabels.Keep}; the managers write the other values");

    public override string ToString() => FormattableString.Invariant($"{Slot}:{Name}:{Path}");
}

/// <summary>
/// The volumes that only a service's image declares. The service lists those that it keeps in a label, and its tasks
/// mount them like any named volume. Pure.
/// </summary>
public static class ImageVolumes
{
    /// <summary>How many a task reports, and a service keeps.</summary>
    public const int MaxPerService = 16;

    // Tells these mounts of a task from those of its service's spec.
    private const string MountLabel = "skep.image-volume";

    public static bool IsOne(Mount mount) => mount.VolumeOptions?.Labels.ContainsKey(MountLabel) == true;

    /// <summary>The kept volumes that are in effect: a mount of the spec at the same path takes precedence.</summary>
    public static IReadOnlyList<KeptVolume> Of(ServiceSpec? spec)
    {
        var labels = SkepLabels.Requested(spec);
        return labels.KeptVolumes is not [_, ..] kept || labels.HasPerNodeVolumes || spec!.Task?.Container is null
            ? []
            : [.. kept.Where(volume => !MountsPath(spec.Task, volume.Path))];
    }

    /// <summary>The spec for a task of a service; the same object if it has the right volumes already.</summary>
    /// <param name="task">The service's task spec, or an earlier one.</param>
    public static TaskSpec AddTo(TaskSpec task, ServiceSpec service, ulong slot)
    {
        IReadOnlyList<KeptVolume> kept = Of(service);
        if (kept.Count == 0)
        {
            return task;
        }
        TaskSpec declared = RemoveFrom(task);
        bool isOnlyTask = GoWithAnySlot(service);
        List<Mount> own =
            [.. kept.Where(volume => (isOnlyTask || volume.Slot == slot) && !MountsPath(declared, volume.Path)).Select(MountOf)];
        if (task.Container is null || own.ToHashSet().SetEquals(task.Container.Mounts.Where(IsOne)))
        {
            return task;
        }
        TaskSpec extended = declared.Clone();
        extended.Container.Mounts.Add(own);
        return extended;
    }

    /// <summary>Whether a service has only one task, which gets the kept volumes whatever its slot.</summary>
    public static bool GoWithAnySlot(ServiceSpec service) =>
        NamedVolumes.HasOneTask(service) && SkepLabels.Requested(service).Canaries is null;

    /// <summary>A task's spec as its service has it.</summary>
    public static TaskSpec RemoveFrom(TaskSpec task)
    {
        if (task.Container?.Mounts.Any(IsOne) != true)
        {
            return task;
        }
        TaskSpec declared = task.Clone();
        declared.Container.Mounts.Clear();
        declared.Container.Mounts.Add(task.Container.Mounts.Where(static mount => !IsOne(mount)));
        return declared;
    }

    /// <summary>Whether a task lacks a volume that its service has kept since, or has one that belongs to another slot by now.</summary>
    public static bool DifferIn(SwarmTask task, ServiceSpec service) =>
        task.Spec is not null && !ReferenceEquals(AddTo(task.Spec, service, task.Slot), task.Spec);

    /// <summary>Whether one path in a container is below another.</summary>
    public static bool IsInside(string path, string directory) =>
        path.StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal);

    public static bool MountsPath(TaskSpec task, string path) =>
        task.Container?.Mounts.Any(mount => mount.Target.TrimEnd('/') == path.TrimEnd('/')) == true;

    public static Mount MountOf(KeptVolume volume) => new()
    {
        Type = Mount.Types.Type.Volume,
        Source = volume.Name,
        Target = volume.Path,
        VolumeOptions = new() { Labels = { [MountLabel] = "" } },
    };
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Finds the backups that succeed, and still do not have what the services write. Pure.</summary>
internal sealed class BackupGaps(IStoreView view, List<BackupSchedule> schedules)
{
    private readonly ILookup<string, Service> _users = view.List<Service>().Where(LocalVolumes.AreMountedBy)
        .SelectMany(service => VolumesOf(view, service), static (service, volume) => (Service: service, Volume: volume))
        .ToLookup(static use => use.Volume, static use => use.Service);

    private ILookup<string, Service> Stacks => field ??= StackData.ServicesByStack(view);

    /// <summary>The kept volumes of a service's image that cover a part of a named volume.</summary>
    public static IEnumerable<KeptVolume> Inside(Service service, string volume) =>
        from kept in ImageVolumes.Of(service.Spec)
        where TargetsOf(service, volume).Any(target => ImageVolumes.IsInside(kept.Path, target))
        select kept;

    /// <summary>Where a service mounts a named volume.</summary>
    public static IEnumerable<string> TargetsOf(Service service, string volume) =>
        service.Spec.Task.Container.Mounts.Where(mount => mount.Source == volume).Select(static mount => mount.Target);

    /// <summary>The rest of a sentence that begins with the backup; null if it has no gap.</summary>
    public string? Of(string volume)
    {
        if (VolumeBackups.IsOnLeader(volume))
        {
            return null;
        }
        if (VolumeBackups.StackOf(volume) is { } stack)
        {
            List<string> gaps = [.. StackData.Of(view, stack, Stacks[stack]).Gaps, .. BackupSchedules.Find(view, volume)?.Gaps ?? []];
            return gaps.Count > 0 ? LacksInStack(gaps) : null;
        }
        if (!_users.Contains(volume))
        {
            return "protects a volume that no service uses. If it was renamed, schedule a backup of the new one. To end this "
                + $"schedule: swarmctl volume backup {volume} --schedule off";
        }
        bool copiesFiles = BackupSchedules.Find(view, volume)?.Backup.Command.Length == 0;
        KeptVolume? missed = _users[volume].SelectMany(service => Inside(service, volume))
            .FirstOrDefault(kept => copiesFiles && !schedules.Exists(schedule => schedule.Volume == kept.Name));
        return missed is null ? null : Lacks(missed);
    }

    public static string LacksInStack(List<string> gaps) =>
        $"lacks {gaps[0]}{(gaps.Count > 1 ? $", and {gaps.Count - 1} more" : "")}. "
        + "Keep such data on the disk of a service with one task, or list it under x-skep.backup.exclude";

    public static string Lacks(KeptVolume kept) =>
        $"lacks the files in {UserText.Short(kept.Path)}, which the image puts into another volume. Back that up too: {kept.Name}";

    private static IEnumerable<string> VolumesOf(IStoreView view, Service service) => view.TasksByService(service.Id)
        .Select(static task => task.Slot).Append(1UL).Distinct()
        .SelectMany(slot => LocalVolumes.MountedBy(LocalVolumes.NextTask(service, slot))).Distinct();
}

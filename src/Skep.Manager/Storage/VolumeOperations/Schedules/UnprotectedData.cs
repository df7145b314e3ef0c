using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.VolumeOperations;

/// <summary>Finds the data in use that no schedule covers. That may be intended, so it is no problem. Pure.</summary>
internal static class UnprotectedData
{
    /// <summary>A phrase for each volume or directory.</summary>
    public static List<string> Find(IStoreView view)
    {
        HashSet<string> scheduled = [.. BackupSchedules.All(view).Select(static schedule => schedule.Volume)];
        ILookup<bool, Service> services = view.List<Service>()
            .Where(static service => LocalVolumes.AreMountedBy(service) || service.Spec.Task?.Container?.Mounts.Count > 0)
            .ToLookup(
                service => StackLabels.StackOf(service.Spec.Annotations) is { } stack && scheduled.Contains(VolumeBackups.OfStack(stack)));

        // What the backups of a stack lack is a problem of their schedule.
        var uncovered = new StackData(view, services[false], excluded: []);
        IEnumerable<string> volumes = uncovered.Volumes.Except(scheduled).Except(new StackData(view, services[true], excluded: []).Volumes);
        IEnumerable<string> directories = uncovered.Directories
            .Select(static directory => $"the directory {UserText.Short(directory.Path)} of {directory.Writers[0].Spec.Annotations.Name}");
        return [.. volumes.Select(static volume => $"the volume {volume}"), .. directories, .. uncovered.Gaps];
    }
}

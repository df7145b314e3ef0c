using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Which services and tasks mount which volumes. Pure.</summary>
internal sealed class VolumeUses
{
    private readonly ILookup<string, Service> _services;
    private readonly ILookup<string, SwarmTask> _tasks;

    /// <summary>Walks all services and tasks once.</summary>
    public VolumeUses(IStoreLists all)
    {
        List<SwarmTask> tasks = [.. all.List<SwarmTask>().Where(static t => LocalVolumes.MountsAny(t.Spec))];
        ILookup<string, ulong> slots =
            tasks.Where(static t => t.DesiredState < TaskState.Remove).ToLookup(static t => t.ServiceId, static t => t.Slot);

        // A service without tasks still has its first slot.
        _services = all.List<Service>().Where(LocalVolumes.AreMountedBy)
            .SelectMany(
                s => slots[s.Id].DefaultIfEmpty(1UL).Distinct().SelectMany(n => LocalVolumes.MountedBy(LocalVolumes.NextTask(s, n))),
                static (service, volume) => (Service: service, Volume: volume))
            .ToLookup(static use => use.Volume, static use => use.Service);
        _tasks = tasks.Where(static t => !t.HasEnded())
            .SelectMany(LocalVolumes.MountedBy, static (task, volume) => (Task: task, Volume: volume))
            .ToLookup(static use => use.Volume, static use => use.Task);
    }

    /// <summary>The tasks that mount a volume and have not ended, assigned or not.</summary>
    public IEnumerable<SwarmTask> TasksOf(string volume) => _tasks[volume];

    /// <summary>The names of the services whose spec mounts a volume.</summary>
    public IEnumerable<string> ServicesOf(string volume) => Sorted(_services[volume].Select(NameOf));

    /// <summary>The names of the services that are tied to a copy, or have a task on its node.</summary>
    public IEnumerable<string> ServicesOf(StoredVolume volume, StoredVolumeCopy copy) => Sorted(
        _services[volume.Name].Where(static s => LocalVolumes.CanTie(s)).Select(NameOf).Where(name => volume.CopyFor(name) == copy)
            .Concat(_tasks[volume.Name].Where(t => t.NodeId == copy.NodeId && t.IsWanted()).Select(static t => NameOf(t))));

    private static string NameOf(Service service) => service.Spec.Annotations?.Name ?? "";

    private static string NameOf(SwarmTask task) => task.ServiceAnnotations?.Name ?? "";

    private static IEnumerable<string> Sorted(IEnumerable<string> names) => names.Distinct().Order(StringComparer.Ordinal);
}

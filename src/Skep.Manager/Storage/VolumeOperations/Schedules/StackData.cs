using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;

namespace Skep.Manager.VolumeOperations;

internal sealed record PinnedDirectory(string NodeId, string Path, List<Service> Writers);

/// <summary>Where some services keep their data, and which of it a backup of their stack has. Pure.</summary>
/// <param name="excluded">The volumes and paths that do not count.</param>
internal sealed class StackData(IStoreView view, IEnumerable<Service> services, ICollection<string> excluded)
{
    /// <summary>The volumes that pin a task and have data, by name.</summary>
    public List<string> Volumes => field ??=
        [.. Pinning.Except(excluded).Where(HasData).Order(StringComparer.Ordinal)];

    /// <summary>The paths that pinned services write to. One that is inside another is a part of that.</summary>
    public List<PinnedDirectory> Directories => field ??= FindDirectories();

    /// <summary>The data that no backup can have, each as a phrase.</summary>
    public List<string> Gaps => field ??= [.. services.SelectMany(GapsOf).Distinct().Order(StringComparer.Ordinal)];

    private HashSet<string> Pinning => field ??= [.. services.SelectMany(NextTasks, LocalVolumes.TiedTo).SelectMany(static names => names)];

    public static StackData Of(IStoreView view, string stack, IEnumerable<Service> services) =>
        new(view, services, SharedKinds.Deployments.Find(view, SharedKinds.KeyOfStack(stack))?.Backup?.Exclude ?? []);

    /// <summary>The services of each stack, without the jobs of one-off commands.</summary>
    public static ILookup<string, Service> ServicesByStack(IStoreLists view) => view.List<Service>()
        .Where(static service => StackLabels.StackOf(service.Spec.Annotations) is not null
            && SkepLabels.Of(service)[SkepLabels.Run] is null)
        .ToLookup(static service => StackLabels.StackOf(service.Spec.Annotations)!, StringComparer.Ordinal);

    // The record exists from the assignment of the first task, and the volume only from its start.
    private bool HasData(string volume) => StoredVolumes.Find(view, volume)?.CopyFor("") is { } copy
        && !(view.Get<SwarmTask>(copy.OnlyTaskId)?.Observed() < TaskState.Starting && copy is { Identity: null } or { IsPending: true });

    private List<PinnedDirectory> FindDirectories()
    {
        List<(string NodeId, string Path, Service Service)> uses =
        [
            .. from service in services
               let nodeId = HostBinds.NodeOf(service.Spec)
               where nodeId is not null
               from path in HostBinds.PathsOf(service.Spec.Task).Except(excluded)
               orderby path.Length
               select (nodeId, path, service),
        ];
        return
        [
            .. uses.GroupBy(use => uses.Find(outer => outer.NodeId == use.NodeId && HostBinds.IsWithin(use.Path, outer.Path)))
                .Select(static same => new PinnedDirectory(
                    same.Key.NodeId, same.Key.Path, [.. same.Select(static use => use.Service).Distinct()])),
        ];
    }

    private IEnumerable<SwarmTask> NextTasks(Service service) => !LocalVolumes.AreMountedBy(service) ? []
        : view.TasksByService(service.Id).Where(static task => task.IsWanted()).Select(static task => task.Slot)
            .Union(NamedVolumes.SlotsWithOwnVolumes(service.Spec)).Select(slot => LocalVolumes.NextTask(service, slot));

    // Such as a migration that has run beside its database. A job that has not run yet has written nothing elsewhere.
    private bool IsJobInDirectory(Service service, string path)
    {
        List<string> nodeIds = [.. view.TasksByService(service.Id).Select(static task => task.NodeId).Where(static id => id.Length > 0)];
        return service.Spec.IsJob()
            && Directories.Exists(directory => HostBinds.IsWithin(path, directory.Path) && nodeIds.TrueForAll(directory.NodeId.Equals));
    }

    private IEnumerable<string> GapsOf(Service service)
    {
        if (SkepLabels.Of(service).HasPerNodeVolumes)
        {
            return [];
        }
        string name = service.Spec.Annotations.Name;
        IEnumerable<string> unpinned = HostBinds.NodeOf(service.Spec) is null
            ? HostBinds.PathsOf(service.Spec.Task).Where(path => !IsJobInDirectory(service, path))
            : [];
        IEnumerable<string> onEachNode = NamedVolumes.WrittenBy(service.Spec).Select(static mount => mount.Volume).Except(Pinning);
        IEnumerable<string> remote = (service.Spec.Task?.Container?.Mounts ?? [])
            .Where(static m => m is { Type: Mount.Types.Type.Volume, Source.Length: > 0, Readonly: false } && !NamedVolumes.IsLocal(m))
            .Where(static mount => mount.VolumeOptions.DriverConfig.Options.GetValueOrDefault("type") != "tmpfs").Select(
                static mount => mount.Source);
        return
        [
            .. unpinned.Except(excluded).Select(path => $"the path {UserText.Short(path)} of {name}, which pins it to no node"),
            .. onEachNode.Except(excluded).Select(volume => $"the volume {volume} of {name}, of which each node has its own"),
            .. remote.Except(excluded).Select(volume => $"the volume {UserText.Short(volume)} of {name}, which is not on its node's disk"),
            .. ServiceData.UnkeptPaths(view, service).Select(path => $"{UserText.Short(path)} of {name}, a volume of its image"),
        ];
    }
}

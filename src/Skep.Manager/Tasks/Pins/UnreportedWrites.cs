using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>
/// Keeps what a task has written to the volumes of its image while its node could not report it. The service may have been changed or
/// removed meanwhile, by a person who could not know of that data.
/// </summary>
internal static class UnreportedWrites
{
    private const int MaxWatchedTasks = 32;

    /// <summary>Notes that a task has started whose first write would be kept.</summary>
    public static void Watch(WriteTransaction tx, Service service, SwarmTask task, List<ImageVolume> volumes) =>
        ServiceData.Change(tx, service, found =>
        {
            List<string> paths = [.. found.DeclaredPaths.Union(volumes.Select(static volume => volume.Path))];
            found.DeclaredPaths.Clear();
            found.DeclaredPaths.Add(paths.TakeLast(ImageVolumes.MaxPerService));

            List<string> tasks = [.. found.WatchedTaskIds.Where(id => MayStillReport(tx.Get<SwarmTask>(id))).Union([task.Id])];
            found.WatchedTaskIds.Clear();
            found.WatchedTaskIds.Add(tasks.TakeLast(MaxWatchedTasks));
            found.WatchedSpecVersion = task.SpecVersion?.Index ?? 0;
        });

    /// <summary>The written volumes of a replaced task that nobody has been warned about. It may have started without a report.</summary>
    public static List<ImageVolume> OfReplacedTask(IStoreView view, SwarmTask task, List<ImageVolume> written)
    {
        bool couldKeep = IsWatched(view, task) || (ServiceData.Stored.Find(view, task.ServiceId) is { HasWatchedSpecVersion: true } found
            && found.WatchedSpecVersion == (task.SpecVersion?.Index ?? 0));
        return task.IsWanted() || !couldKeep ? [] : written.FindAll(static volume => !volume.WasReported);
    }

    private static bool IsWatched(IStoreView view, SwarmTask task) =>
        ServiceData.Stored.Find(view, task.ServiceId)?.WatchedTaskIds.Contains(task.Id) == true;

    /// <summary>The paths to which a task may have written since its node's last report.</summary>
    public static IEnumerable<string> PathsOf(IStoreView view, SwarmTask task) =>
        task.Observed() is TaskState.Starting or TaskState.Running && IsWatched(view, task)
            ? ServiceData.Stored.Find(view, task.ServiceId)!.DeclaredPaths.Where(path => !ImageVolumes.MountsPath(task.Spec, path))
            : [];

    /// <summary>Call it before the node's tasks are orphaned, after which nothing shows that they were running.</summary>
    /// <returns>An upper bound of the changes.</returns>
    public static int NoteRemoval(WriteTransaction tx, Node node, DateTimeOffset now, int maxServices)
    {
        List<SwarmTask> lost = [.. tx.TasksByNode(node.Id).Where(task => PathsOf(tx, task).Any()).Take(maxServices)];
        foreach (SwarmTask task in lost)
        {
            if (tx.Get<Service>(task.ServiceId) is { } service)
            {
                string path = PathsOf(tx, task).First();
                var removal = new RemovedWriter { NodeName = NodeNames.Of(node), Path = path, RemovedAt = now.ToTimestamp() };
                ServiceData.Change(tx, service, found => found.RemovedWriter = removal);
            }
        }
        return lost.Count;
    }

    /// <summary>Records volumes that the service does not get unless a person mounts them.</summary>
    public static void KeepAside(WriteTransaction tx, Service service, Node node, IEnumerable<ImageVolume> written, Timestamp now)
    {
        foreach (ImageVolume volume in written)
        {
            if (StoredVolumes.Find(tx, volume.Name) is null && TryNoteOther(tx, service, volume))
            {
                Record(tx, service.Spec.Annotations.Name, node, volume, now);
            }
        }
    }

    /// <summary>Whether a removed service could have kept a task's volumes is no longer known, so this errs towards keeping them.</summary>
    /// <exception cref="Grpc.Core.RpcException">
    /// Nothing shows that the node has run the task. It then leaves them in its engine.
    /// </exception>
    public static void KeepOfRemovedService(WriteTransaction tx, Node node, VolumeReport report, Timestamp now)
    {
        List<ImageVolume> unreported = [.. report.ImageVolumes.Where(static volume => volume is { IsWritten: true, WasReported: false })];
        if (unreported.Count == 0 || !FinalizedRelease.Has(tx, Feature.FoundData))
        {
            return;
        }
        if (tx.Get<SwarmTask>(report.TaskId) is not { } task || task.NodeId != node.Id)
        {
            throw Refusal.NotFound($"task {UserText.Short(report.TaskId)} and its service are unknown");
        }
        bool isOnlyReplica = task is { Slot: > 0, JobIteration: null } && tx.TasksByService(task.ServiceId).All(t => t.Slot == task.Slot);
        if (!isOnlyReplica || SkepLabels.Of(task).HasPerNodeVolumes)
        {
            return;
        }
        foreach (ImageVolume volume in unreported.Where(volume => StoredVolumes.Find(tx, volume.Name) is null))
        {
            Record(tx, task.ServiceAnnotations?.Name ?? "", node, volume, now);
        }
    }

    public static bool TryNoteOther(WriteTransaction tx, Service service, ImageVolume volume)
    {
        ServiceData.Change(tx, service, found =>
        {
            List<string> removed = [.. found.OtherVolumes.Keys.Where(name => StoredVolumes.Find(tx, name) is null)];
            removed.ForEach(name => found.OtherVolumes.Remove(name));
            if (found.OtherVolumes.Count < ImageVolumes.MaxPerService)
            {
                found.OtherVolumes[volume.Name] = volume.Path;
            }
        });
        return ServiceData.Of(tx, service).OtherVolumes.ContainsKey(volume.Name);
    }

    private static bool MayStillReport(SwarmTask? task) => task is not null && (!task.HasEnded() || task.Observed() == TaskState.Orphaned);

    private static void Record(WriteTransaction tx, string service, Node node, ImageVolume volume, Timestamp now) =>
        StoredVolumes.Put(tx, new StoredVolume { Name = volume.Name }.Tie(service, node, now));
}

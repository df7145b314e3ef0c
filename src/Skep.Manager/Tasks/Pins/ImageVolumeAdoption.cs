using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>Pins a service to the volumes of its image that a task has written, or records that they are not kept.</summary>
internal static class ImageVolumeAdoption
{
    public static void Write(WriteTransaction tx, Node node, VolumeReport report, Timestamp now)
    {
        SwarmTask? task = tx.Get<SwarmTask>(report.TaskId);
        if (tx.Get<Service>(task?.ServiceId ?? report.ServiceId) is not { } service)
        {
            UnreportedWrites.KeepOfRemovedService(tx, node, report, now);
            return;
        }
        if (SkepLabels.Of(service).HasPerNodeVolumes)
        {
            return;
        }
        if (task is null)
        {
            IList<string> declared = ServiceData.Of(tx, service).DeclaredPaths;
            IEnumerable<ImageVolume> expected = report.ImageVolumes.Where(volume => volume.IsWritten && declared.Contains(volume.Path));
            UnreportedWrites.KeepAside(tx, service, node, expected, now);
            return;
        }
        if (task.Spec?.Container is null || task.NodeId != node.Id)
        {
            return;
        }
        List<ImageVolume> added = [.. report.ImageVolumes.Where(volume => !ImageVolumes.MountsPath(task.Spec, volume.Path))];
        List<ImageVolume> written = added.FindAll(static volume => volume.IsWritten);
        if (MayKeep(tx, service, task))
        {
            UnreportedWrites.Watch(tx, service, task, added);
            Keep(tx, service, task, node, written, now);
        }
        else if (UnreportedWrites.OfReplacedTask(tx, task, written) is [_, ..] unreported)
        {
            UnreportedWrites.KeepAside(tx, service, node, unreported, now);
        }
        else if (written.Count > 0)
        {
            NoteUnkept(tx, service, task, written);
        }
    }

    /// <summary>Whether the service's only task has its volumes in another slot than the label says, as after scaling down.</summary>
    public static bool HasChangedSlot(IStoreView view, Node node, VolumeReport report) =>
        view.Get<SwarmTask>(report.TaskId) is { } task && task.NodeId == node.Id && task.IsWanted()
        && view.Get<Service>(task.ServiceId) is { } service && ImageVolumes.GoWithAnySlot(service.Spec)
        && ImageVolumes.Of(service.Spec).Any(kept => kept.Slot != task.Slot);

    /// <summary>Otherwise, scaling up again would give the volumes to a second task.</summary>
    public static void WriteSlot(WriteTransaction tx, Node node, VolumeReport report, Timestamp now)
    {
        if (HasChangedSlot(tx, node, report))
        {
            SwarmTask task = tx.Get<SwarmTask>(report.TaskId)!;
            Service service = tx.Get<Service>(task.ServiceId)!;
            SetLabel(tx, service, SkepLabels.Of(service).KeptVolumes.Select(kept => kept with { Slot = task.Slot }));
            ServiceData.Change(tx, service, found => found.KeptAt = now);
        }
    }

    /// <summary>Why a task may not mount a volume of its image, or null. Managers of earlier releases store any label.</summary>
    public static string? WhyWait(IStoreView view, SwarmTask task)
    {
        if (view.Get<Service>(task.ServiceId) is not { } service)
        {
            return null;
        }
        if (ImageVolumes.DifferIn(task, service.Spec))
        {
            return "waiting for its replacement, which has the right volumes of its image";
        }
        bool IsLostWithNewerData(SwarmTask other) => !other.HasEnded() && other.NodeId != task.NodeId
            && TaskFacts.IsUnreachable(view.Get<Node>(other.NodeId)) && ServiceData.HasStartedWithoutKept(view, other);
        if (ImageVolumes.Of(service.Spec).Count > 0 && view.TasksByService(service.Id).Any(IsLostWithNewerData))
        {
            return "waiting, because a node that is down has run it under an earlier release, and may have newer data: start that node, "
                + "or remove it";
        }
        IEnumerable<string> mounted = (task.Spec.Container?.Mounts ?? []).Where(ImageVolumes.IsOne).Select(static mount => mount.Source);
        return mounted.Except(ServiceData.Of(view, service).KeptVolumes).FirstOrDefault() is { } foreign
            ? $"waiting, because label {SkepLabels.ImageVolumes.Name} names volume {foreign}, which the service has not written: "
                + "create the service again"
            : null;
    }

    /// <summary>With this order, the old and the new task would write to a kept volume together.</summary>
    public static bool StartsFirst(ServiceSpec spec) => spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst
        || spec.Rollback?.Order == UpdateConfig.Types.UpdateOrder.StartFirst;

    private static bool MayKeep(IStoreView view, Service service, SwarmTask task)
    {
        bool isSurplusReplica = view.TasksByService(service.Id).Any(other => other.IsWanted() && other.Slot != task.Slot)
            || (task.DesiredState == TaskState.Remove && service.PreviousSpec is { } before && !NamedVolumes.HasOneTask(before));
        return !isSurplusReplica && !StartsFirst(service.Spec) && ServiceData.MayPin(view, service, SkepLabels.ImageVolumes);
    }

    private static void NoteUnkept(WriteTransaction tx, Service service, SwarmTask task, List<ImageVolume> written)
    {
        ServiceData.Change(tx, service, found =>
        {
            found.WatchedTaskIds.Remove(task.Id);
            if (!ImageReference.ShareRepository(found.Image, task.Spec.Container.Image))
            {
                found.Image = task.Spec.Container.Image;
                found.UnkeptPaths.Clear();
            }
            IEnumerable<string> added = written.Select(static volume => volume.Path).Except(found.UnkeptPaths);
            found.UnkeptPaths.Add([.. added.Take(ImageVolumes.MaxPerService - found.UnkeptPaths.Count)]);
        });
    }

    // Their node then marks them as superseded, so a restored cluster does not return to them.
    private static void Release(WriteTransaction tx, Service service, List<KeptVolume> replaced, Timestamp now)
    {
        foreach (KeptVolume kept in replaced)
        {
            if (StoredVolumes.Find(tx, kept.Name) is { Hold: null } volume && volume.CopyFor(service.Spec.Annotations.Name) is { } copy)
            {
                StoredVolumes.PutAndSuspendIfEmpty(tx, volume.Release(copy.NodeId, now), "its service has written to a newer volume");
            }
        }
    }

    private static void SetLabel(WriteTransaction tx, Service service, IEnumerable<KeptVolume> kept) =>
        ServiceData.SetLabel(tx, service, SkepLabels.ImageVolumes, CsvLine.Join(kept.Select(static volume => volume.ToString())));

    // The orchestrator replaces the service's other tasks, which lack the mounts.
    private static void Keep(WriteTransaction tx, Service service, SwarmTask task, Node node, List<ImageVolume> written, Timestamp now)
    {
        List<ImageVolume> added = written.FindAll(volume => StoredVolumes.Find(tx, volume.Name) is null);
        List<KeptVolume> kept = [.. SkepLabels.Of(service).KeptVolumes];
        List<KeptVolume> replaced = ServiceData.HasStartedWithoutKept(tx, task)
            ? kept.FindAll(earlier => added.Exists(volume => volume.Path == earlier.Path))
            : [];
        kept.RemoveAll(replaced.Contains);
        int known = kept.Count;
        foreach (ImageVolume volume in added)
        {
            // Another task was first if this one's node was down. The record keeps this data too, for a person to look at.
            bool isFirst = !kept.Exists(other => other.Path == volume.Path) && kept.Count < ImageVolumes.MaxPerService;
            StoredVolumes.Put(tx, new StoredVolume { Name = volume.Name }.Tie(service.Spec.Annotations.Name, node, now));
            if (isFirst)
            {
                kept.Add(new(task.Slot, volume.Name, volume.Path));
            }
            else
            {
                _ = UnreportedWrites.TryNoteOther(tx, service, volume);
            }
        }
        if (kept.Count == known)
        {
            return;
        }
        Release(tx, service, replaced, now);
        SetLabel(tx, service, kept);
        ServiceData.Change(tx, service, found =>
        {
            found.KeptVolumes.Add(kept.Skip(known).Select(static volume => volume.Name));
            found.KeptAt = now;
        });

        // Its container has exactly these volumes, so the task keeps running.
        SwarmTask changed = task.SharingCopy();
        changed.Spec = task.Spec.Clone();
        changed.Spec.Container.Mounts.Add(kept.Skip(known).Select(ImageVolumes.MountOf));
        tx.Update(changed);
    }
}

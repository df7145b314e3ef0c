using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>What nodes have found out about the data that a service keeps outside of named volumes.</summary>
internal static class ServiceData
{
    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredServiceData> Stored { get; } = new("skep.service-data.v1", StoredServiceData.Parser);

    public static StoredServiceData Of(IStoreView view, Service service) => Stored.Find(view, service.Id) ?? new();

    /// <summary>Why the leader has last told a task to wait for a person; empty if it has not.</summary>
    public static string WaitOf(IStoreView view, SwarmTask task) =>
        Stored.Find(view, task.ServiceId) is { } found && found.WaitingTaskId == task.Id ? found.WaitReason : "";

    /// <summary>
    /// Whether a service is pinned to the data that a node finds. One from an earlier release keeps its failover, unless it
    /// asks with the label. A leader of such a release would ignore the label.
    /// </summary>
    public static bool MayPin(IStoreView view, Service service, ServiceLabel label)
    {
        bool isWanted = SkepLabels.Of(service)[label] is not null
            || Feature.FoundData.IsIn(ServiceRevisions.Stored.Find(view, service.Id)?.CreatedByVersion);
        return isWanted && HostBinds.HasOneWriter(service.Spec) && FinalizedRelease.Has(view, Feature.FoundData);
    }

    /// <summary>Sets a label that describes the present. This is no update: the spec's version stays, and no task is replaced.</summary>
    /// <param name="value">Null removes the label.</param>
    public static void SetLabel(WriteTransaction tx, Service service, ServiceLabel label, string? value)
    {
        Service changed = service.Clone();
        foreach (ServiceSpec spec in ((ServiceSpec?[])[changed.Spec, changed.PreviousSpec]).OfType<ServiceSpec>())
        {
            spec.Annotations.Labels.Remove(label.Name);
            if (value is not null)
            {
                spec.Annotations.Labels[label.Name] = value;
            }
        }
        tx.Update(changed);
    }

    /// <summary>
    /// Whether a task has started without volumes that its service had kept already. Only a leader of an earlier release
    /// lets that happen. What the task has written since is the newer data.
    /// </summary>
    public static bool HasStartedWithoutKept(IStoreView view, SwarmTask task)
    {
        Timestamp? keptAt = Stored.Find(view, task.ServiceId)?.KeptAt;
        if (keptAt is null || task.Observed() < TaskState.Running || !(task.Meta?.CreatedAt > keptAt))
        {
            return false;
        }

        // Further replicas start without them by design.
        return ImageVolumes.Of(view.Get<Service>(task.ServiceId)?.Spec)
            .Any(kept => kept.Slot == task.Slot && !ImageVolumes.MountsPath(task.Spec, kept.Path));
    }

    /// <summary>The paths of the image whose data is deleted with each task.</summary>
    public static List<string> UnkeptPaths(IStoreView view, Service service)
    {
        StoredServiceData found = Of(view, service);
        if (SkepLabels.Of(service).HasPerNodeVolumes || service.Spec.Task?.Container is not { } container
            || !ImageReference.ShareRepository(found.Image, container.Image))
        {
            return [];
        }
        TaskSpec next = ImageVolumes.AddTo(service.Spec.Task, service.Spec, slot: 0);
        return [.. found.UnkeptPaths.Where(path => !ImageVolumes.MountsPath(next, path))];
    }

    public static void Change(WriteTransaction tx, Service service, Action<StoredServiceData> change)
    {
        StoredServiceData before = Of(tx, service), after = before.Clone();
        change(after);
        if (!after.Equals(before))
        {
            Stored.Put(tx, service.Id, after);
        }
    }
}

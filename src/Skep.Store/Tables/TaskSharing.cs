using Docker.Swarmkit.V1;

namespace Skep.Store.Tables;

/// <summary>
/// The leader's tasks share their spec with their service. A task that is decoded from the log or a snapshot has a copy instead, which is
/// most of its memory.
/// </summary>
internal static class TaskSharing
{
    /// <summary>Replaces parts of a decoded task by equal ones that the store has already. Call it before the task is stored.</summary>
    /// <returns>The task to store, which equals the given one.</returns>
    public static SwarmTask Share(SwarmTask task, StoreTables tables)
    {
        task.NodeId = tables.Get<Node>(task.NodeId)?.Id ?? task.NodeId;
        task.Status?.AppliedBy = tables.Get<Node>(task.Status.AppliedBy)?.Id ?? task.Status.AppliedBy;
        foreach (NetworkAttachment attachment in task.Networks)
        {
            attachment.Network = Shared(attachment.Network!, tables.Get<Network>(attachment.Network?.Id ?? ""));
        }
        if (tables.Tasks.Get(task.Id) is { } old)
        {
            task.Id = old.Id;
            task.ServiceId = Shared(task.ServiceId, old.ServiceId);
            task.Spec = Shared(task.Spec, old.Spec);
            task.SpecVersion = Shared(task.SpecVersion, old.SpecVersion);
            task.ServiceAnnotations = Shared(task.ServiceAnnotations, old.ServiceAnnotations);
            task.Endpoint = Shared(task.Endpoint, old.Endpoint);
            task.Meta?.CreatedAt = Shared(task.Meta.CreatedAt, old.Meta.CreatedAt);
            return WithListsOf(old, task);
        }
        if (tables.Get<Service>(task.ServiceId) is { } service)
        {
            task.ServiceId = service.Id;
            task.Spec = Shared(task.Spec, service.Spec?.Task);
            task.SpecVersion = Shared(task.SpecVersion, service.SpecVersion);
            task.ServiceAnnotations = Shared(task.ServiceAnnotations, service.Spec?.Annotations);
            task.Endpoint = Shared(task.Endpoint, service.Endpoint);
        }
        return task;
    }

    /// <summary>The tasks of one transaction mostly have the same times and message.</summary>
    public static void ShareWithNeighbor(SwarmTask task, SwarmTask? previous)
    {
        if (task is { Meta: { } meta, Status: { } status } && previous is { Meta: not null, Status: not null })
        {
            meta.CreatedAt = Shared(meta.CreatedAt, previous.Meta.CreatedAt);
            meta.UpdatedAt = Shared(meta.UpdatedAt, previous.Meta.UpdatedAt);
            status.Timestamp = Shared(status.Timestamp, previous.Status.Timestamp);
            status.AppliedAt = Shared(status.AppliedAt, previous.Status.AppliedAt);
            status.Message = Shared(status.Message, previous.Status.Message);
        }
    }

    // A list cannot be assigned, so the fields that usually change go into a copy of the old task.
    private static SwarmTask WithListsOf(SwarmTask old, SwarmTask task)
    {
        SwarmTask copy = old.SharingCopy();
        (copy.Meta, copy.Status, copy.NodeId, copy.DesiredState) = (task.Meta, task.Status, task.NodeId, task.DesiredState);
        return Shared(task, copy);
    }

    private static T Shared<T>(T own, T? stored)
        where T : class, IEquatable<T> => stored is not null && stored.Equals(own) ? stored : own;
}

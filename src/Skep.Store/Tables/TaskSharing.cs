using Docker.Swarmkit.V1;

namespace Skep.Store.Tables;

/// <summary>
/// The leader's tasks share their spec with their service. A task that is decoded from the log or a snapshot has a copy instead, which is
/// most of its memory.
/// </summary>
internal static class TaskSharing
{
    /// <summary>Replaces parts of a decoded task by equal ones that the store has already. Call it before the task is stored.</summary>
    public static void Share(SwarmTask task, StoreTables tables)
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
        }
        else if (tables.Get<Service>(task.ServiceId) is { } service)
        {
            task.ServiceId = service.Id;
            task.Spec = Shared(task.Spec, service.Spec?.Task);
            task.SpecVersion = Shared(task.SpecVersion, service.SpecVersion);
            task.ServiceAnnotations = Shared(task.ServiceAnnotations, service.Spec?.Annotations);
            task.Endpoint = Shared(task.Endpoint, service.Endpoint);
        }
    }

    private static T Shared<T>(T own, T? stored)
        where T : class, IEquatable<T> => stored is not null && stored.Equals(own) ? stored : own;
}

using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Store;

namespace Skep.Manager.Allocation;

/// <summary>
/// A result of the allocator for one object. It is written only if the object has not changed since the allocator read it.
/// </summary>
internal abstract record Allocation
{
    /// <summary>Writes the result.</summary>
    /// <returns>False if the object has changed meanwhile.</returns>
    public abstract bool TryWrite(WriteTransaction tx, Timestamp now);

    /// <summary>Whether the stored object still has the version that the allocator read.</summary>
    protected static bool IsCurrent<T>(WriteTransaction tx, T seen)
        where T : class, Skep.Api.IStoreObject =>
        tx.Get<T>(seen.Id) is { } stored && stored.Meta.Version.Index == seen.Meta.Version.Index;
}

/// <summary>The driver state, subnets and VXLAN ids of a network.</summary>
internal sealed record NetworkAllocation(Network Seen, Network Result) : Allocation
{
    public override bool TryWrite(WriteTransaction tx, Timestamp now)
    {
        if (!IsCurrent(tx, Seen))
        {
            return false;
        }
        tx.Update(Result.Clone());
        return true;
    }
}

/// <summary>The ports and virtual addresses of a service.</summary>
internal sealed record ServiceAllocation(Service Seen, Endpoint Endpoint) : Allocation
{
    public override bool TryWrite(WriteTransaction tx, Timestamp now)
    {
        if (!IsCurrent(tx, Seen)
            || !Endpoint.VirtualIps.All(v => tx.Get<Network>(v.NetworkId) is { } network && NetworkTable.IsAllocated(network)))
        {
            return false;
        }
        Service changed = Seen.Clone();
        changed.Endpoint = Endpoint;
        tx.Update(changed);
        return true;
    }
}

/// <summary>The addresses of a node on the networks that its tasks use.</summary>
internal sealed record NodeAllocation(Node Seen, IReadOnlyList<NetworkAttachment> Attachments) : Allocation
{
    public override bool TryWrite(WriteTransaction tx, Timestamp now)
    {
        if (!IsCurrent(tx, Seen))
        {
            return false;
        }
        Node changed = Seen.Clone();
        changed.Attachments.Clear();
        changed.Attachments.Add(Attachments);
        tx.Update(changed);
        return true;
    }
}

/// <summary>The addresses of a task, which moves from NEW to PENDING. A framework's task has its node, and becomes ASSIGNED.</summary>
internal sealed record TaskAllocation(SwarmTask Seen, IReadOnlyList<NetworkAttachment> Attachments) : Allocation
{
    /// <summary>SwarmKit's text for this state.</summary>
    public const string Message = "pending task scheduling";

    public override bool TryWrite(WriteTransaction tx, Timestamp now)
    {
        if (!IsCurrent(tx, Seen))
        {
            return false;
        }
        // The shallow copy shares lists with the original, so a change of a list needs a deep copy.
        bool listsChange = Attachments.Count > 0 || Seen.Networks.Count > 0;
        SwarmTask changed = Seen.SharingCopy();
        if (listsChange)
        {
            // Only a deep copy has lists of its own. The spec is most of a task, and stays that of its service.
            (changed.Spec, changed.ServiceAnnotations) = (null, null);
            changed = new(changed) { Spec = Seen.Spec, ServiceAnnotations = Seen.ServiceAnnotations };
        }
        if (Seen.ServiceId.Length > 0)
        {
            if (tx.Get<Service>(Seen.ServiceId) is not { } service || !PublishedPorts.AreAllocated(service))
            {
                return false;
            }
            changed.Endpoint = service.Endpoint;
        }
        if (listsChange)
        {
            changed.Networks.Clear();
        }
        foreach (NetworkAttachment attachment in Attachments)
        {
            // If the network was allocated in the same batch, its version is known only now.
            if (tx.Get<Network>(attachment.Network.Id) is not { } network || !NetworkTable.IsAllocated(network))
            {
                return false;
            }
            NetworkAttachment copy = attachment.Clone();
            copy.Network = network;
            changed.Networks.Add(copy);
        }
        changed.Status = FrameworkTasks.FrameworkOf(Seen) is null
            ? new() { State = TaskState.Pending, Message = Message, Timestamp = now }
            : new(Seen.Status) { State = TaskState.Assigned, Timestamp = now };
        tx.Update(changed);
        return true;
    }
}

/// <summary>A task that stays in NEW, with the reason. A framework's task is rejected.</summary>
internal sealed record TaskRefusal(SwarmTask Seen, string Why) : Allocation
{
    public override bool TryWrite(WriteTransaction tx, Timestamp now)
    {
        if (!IsCurrent(tx, Seen))
        {
            return false;
        }
        SwarmTask changed = Seen.Clone();
        changed.Status ??= new();
        changed.Status.State = FrameworkTasks.FrameworkOf(Seen) is null ? changed.Status.State : TaskState.Rejected;
        changed.Status.Err = Why;
        changed.Status.Timestamp = now;
        tx.Update(changed);
        return true;
    }
}

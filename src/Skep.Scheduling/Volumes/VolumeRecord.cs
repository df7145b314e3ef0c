using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.V1;

namespace Skep.Scheduling;

/// <summary>
/// Reads and changes the record of a volume. A volume usually has one copy. It has several that are not released only where services
/// already ran with the same name on different nodes: each keeps its own data. Pure; except for <see cref="Renew"/>, a change returns
/// another record, or the same one if there is nothing to change.
/// </summary>
public static class VolumeRecord
{
    // Together these keep a record far below the size of a transaction.
    private const int MaxCopies = 250;
    private const int MaxServices = 1_000;

    /// <summary>The copy that a service's tasks are tied to; null if they may start empty.</summary>
    public static StoredVolumeCopy? CopyFor(this StoredVolume volume, string service) =>
        volume.Copies.FirstOrDefault(c => !c.Released && c.Services.Contains(service))
        ?? volume.Copies.FirstOrDefault(static c => !c.Released);

    /// <summary>The copy on a node, or null.</summary>
    public static StoredVolumeCopy? CopyOn(this StoredVolume volume, string nodeId) =>
        volume.Copies.FirstOrDefault(c => c.NodeId == nodeId);

    /// <summary>Ties a service to the copy on a node. A copy that loses its last service is released.</summary>
    /// <param name="service">The name of the service; empty if none is known.</param>
    /// <param name="assignedTaskId">The task that is being assigned to the node; empty if the data is known to be there.</param>
    public static StoredVolume Tie(this StoredVolume volume, string service, Node node, Timestamp now, string assignedTaskId = "")
    {
        StoredVolumeCopy? known = volume.CopyOn(node.Id);
        if (known is { Released: false, OnlyTaskId: "" } && known.Services.Contains(service))
        {
            return volume;
        }
        StoredVolume changed = volume.Clone();
        if ((changed.CopyOn(node.Id) ?? Add(changed, node, now)) is not { } copy)
        {
            return volume;
        }
        foreach (StoredVolumeCopy other in changed.Copies)
        {
            if (other.Services.Remove(service) && other != copy && other is { Services.Count: 0, Released: false })
            {
                // If the service continues with a further replica's copy, the first one has the writes that it lacks.
                (other.Released, other.Since, other.SplitBy) = (true, now, copy.SplitBy);
            }
        }
        if (changed.Copies.Sum(static c => c.Services.Count) >= MaxServices)
        {
            changed.Copies.MaxBy(static c => c.Services.Count)!.Services.RemoveAt(0);
        }
        copy.Services.Add(service.Length > 0 ? [service] : (string[])[]);
        if (copy is { Released: true, Identity: { } earlier })
        {
            // Its disk says that it was superseded.
            changed.Renew(copy, earlier.Id, now);
        }
        copy.Since = copy.Released ? now : copy.Since;
        copy.AwaitsFirstTask |= known is null or { Released: true };
        (copy.Released, copy.OnlyTaskId, copy.SplitBy) = (false, known is null ? assignedTaskId : "", "");
        return changed;
    }

    /// <summary>Ties services to the copy on a node. The copy is pinned even if there are none.</summary>
    public static StoredVolume TieAll(this StoredVolume volume, IEnumerable<string> services, Node node, Timestamp now) =>
        services.DefaultIfEmpty("").Aggregate(volume, (record, service) => record.Tie(service, node, now));

    /// <summary>
    /// Declares that whatever a copy's disk has is the volume's latest data. It changes the record in place.
    /// </summary>
    /// <param name="after">A generation on that disk which the record may not know.</param>
    public static void Renew(this StoredVolume volume, StoredVolumeCopy copy, string id, Timestamp now, ulong after = 0)
    {
        // A restored record does not know the generations since its backup, and the time exceeds them too.
        ulong latest = Math.Max(after, volume.Copies.Max(static c => c.Identity?.Generation ?? 0));
        copy.Identity = new() { Id = id, Generation = Math.Max(latest + 1, (ulong)now.ToDateTimeOffset().ToUnixTimeMilliseconds()) };
        (copy.Fault, copy.FaultDetail) = (StoredVolumeCopy.Types.Fault.None, "");
        (copy.IsPending, copy.IsRestored, copy.IsDisplaced) = (true, false, false);
    }

    /// <summary>The identity for the disk of a released copy that has had one.</summary>
    public static VolumeIdentity SupersededIdentityOf(this StoredVolume volume, StoredVolumeCopy released)
    {
        StoredVolumeCopy? successor = volume.CopyFor("");
        return new()
        {
            Id = released.Identity.Id,
            Generation = Math.Max(successor?.Identity?.Generation ?? 0, released.Identity.Generation + 1),
            IsSuperseded = true,
            SupersededBy = successor?.NodeName ?? "",
        };
    }

    /// <summary>Records that a node has data under the volume's name to which no service is tied.</summary>
    public static StoredVolume WithReleasedCopy(this StoredVolume volume, Node node, Timestamp now)
    {
        if (volume.CopyOn(node.Id) is not null || volume.Copies.Count >= MaxCopies)
        {
            return volume;
        }
        StoredVolume changed = volume.Clone();
        Add(changed, node, now)!.Released = true;
        return changed;
    }

    /// <summary>Records that a service's replica writes to the copy on a node, if that copy is released.</summary>
    public static StoredVolume WithSplitCopy(this StoredVolume volume, string nodeId, string service)
    {
        if (volume.CopyOn(nodeId) is not { Released: true } copy || copy.SplitBy == service)
        {
            return volume;
        }
        StoredVolume changed = volume.Clone();
        changed.CopyOn(nodeId)!.SplitBy = service;
        return changed;
    }

    /// <summary>Releases the copy on a node.</summary>
    public static StoredVolume Release(this StoredVolume volume, string nodeId, Timestamp now)
    {
        StoredVolume changed = volume.Clone();
        StoredVolumeCopy copy = changed.CopyOn(nodeId)!;
        (copy.Released, copy.Since, copy.OnlyTaskId) = (true, now, "");
        return changed;
    }

    /// <summary>Forgets the copy on a node.</summary>
    public static StoredVolume Without(this StoredVolume volume, string nodeId) =>
        new() { Name = volume.Name, Hold = volume.Hold, Copies = { volume.Copies.Where(c => c.NodeId != nodeId) } };

    // In a full record, a released copy is evicted.
    private static StoredVolumeCopy? Add(StoredVolume volume, Node node, Timestamp now)
    {
        if (volume.Copies.Count >= MaxCopies)
        {
            if (volume.Copies.FirstOrDefault(static c => c.Released) is not { } oldest)
            {
                return null;
            }
            volume.Copies.Remove(oldest);
        }
        var copy = new StoredVolumeCopy { NodeId = node.Id, NodeName = UserText.Short(ObjectNames.Of(node)), Since = now };
        volume.Copies.Add(copy);
        return copy;
    }
}

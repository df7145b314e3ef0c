using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;
using Fault = Skep.V1.StoredVolumeCopy.Types.Fault;

namespace Skep.Manager.Pins;

/// <summary>
/// Compares a volume's record with what one node has on its disk. An identity is first pending in the record, then
/// written by the node, and binding once the node has reported it. So a crash at any point never makes sound data look
/// wrong. Pure.
/// </summary>
internal sealed class CopyReview(Node node, DiskVolume disk)
{
    /// <summary>The record as it should be; the same object if it is right.</summary>
    /// <param name="hasTaskStarted">Whether a task has started with the volume on this node.</param>
    /// <param name="newId">The ID for data that has none.</param>
    public StoredVolume Apply(StoredVolume volume, bool hasTaskStarted, string newId, Timestamp now)
    {
        StoredVolume reviewed = volume.Clone();
        StoredVolumeCopy? copy = reviewed.CopyOn(node.Id);
        if (copy is { Released: false, Incomplete: false })
        {
            copy.AwaitsFirstTask &= !(hasTaskStarted && disk.Exists);
            Identify(reviewed, copy, newId, now);
            (copy.Fault, copy.FaultDetail) = FindFault(copy, hasTaskStarted);
        }
        else if (FindOlderRestoredCopy(volume) is { } older)
        {
            reviewed = Displace(volume, older, now);
        }
        return reviewed.Equals(volume) ? volume : reviewed;
    }

    /// <summary>
    /// The identity that the node has to write, according to a record that is up to date; null for none.
    /// </summary>
    public VolumeIdentity? FindMark(StoredVolume volume)
    {
        if (disk is not { Exists: true, IsRemote: false, Error: "" }
            || volume.CopyOn(node.Id) is not { Incomplete: false, Identity: not null } copy)
        {
            return null;
        }
        if (!copy.Released)
        {
            return copy is { IsPending: true, Fault: Fault.None or Fault.ForeignWriter } ? copy.Identity : null;
        }

        // A disk that is ahead of the record is evidence, and stays as it is.
        VolumeIdentity superseded = volume.SupersededIdentityOf(copy);
        bool isBehind =
            disk.Identity is null || (!disk.Identity.IsSuperseded && disk.Identity.Generation < superseded.Generation);
        return isBehind ? superseded : null;
    }

    private void Identify(StoredVolume volume, StoredVolumeCopy copy, string newId, Timestamp now)
    {
        if (disk is not { Exists: true, IsRemote: false })
        {
            return;
        }
        if (disk.Identity is not { } found)
        {
            if (copy.Identity is null)
            {
                volume.Renew(copy, newId, now);
            }
        }
        else if (!found.IsSuperseded && (copy.Identity is null || found.Satisfies(copy.Identity)))
        {
            (copy.Identity, copy.IsPending) = (found, false);
        }
        else
        {
            // The generation on a superseded disk is its successor's, which can then be recognized.
            copy.Identity ??= new() { Id = found.Id, Generation = Math.Max(found.Generation, 1) - 1 };
        }
    }

    private (Fault Fault, string Detail) FindFault(StoredVolumeCopy copy, bool hasTaskStarted)
    {
        if (copy.Identity is null && !disk.Exists)
        {
            // Release 0.3.0 has recorded no identity, and knows a new volume only by its first task.
            bool isNew = copy.AwaitsFirstTask || (copy.OnlyTaskId.Length > 0 && !hasTaskStarted && !copy.IsRestored);
            return (isNew ? Fault.None : Fault.Missing, "");
        }
        if (copy.Identity is null || disk.IsRemote || disk.Identity.Satisfies(copy.Identity) || AcceptsPending(copy))
        {
            bool isBusy = copy.AwaitsFirstTask && disk.ForeignWriter.Length > 0;
            return isBusy ? (Fault.ForeignWriter, disk.ForeignWriter) : (Fault.None, "");
        }
        if (disk.Identity?.Id == copy.Identity.Id)
        {
            return (Fault.Outdated, disk.Identity.SupersededBy);
        }
        return disk.HasData ? (Fault.OtherData, disk.Error) : (Fault.Missing, "");
    }

    // A restored store can have a pending identity that the disk has long left behind.
    private bool AcceptsPending(StoredVolumeCopy copy) =>
        copy.IsPending && disk.Exists && (disk.Identity?.Generation ?? 0) <= copy.Identity.Generation && !MayBeRecreated(copy);

    // The engine creates an empty volume in place of a deleted one. A restored record does not know what was written in between.
    private bool MayBeRecreated(StoredVolumeCopy copy) =>
        disk is { HasData: false, Identity: null } && (copy.IsRestored || copy.Fault == Fault.Missing);

    // A higher generation is written only after the commit that has pinned the volume to its node, so it proves that
    // commit.
    private StoredVolumeCopy? FindOlderRestoredCopy(StoredVolume volume)
    {
        if (disk.Identity is not { IsSuperseded: false } found || volume.Hold?.OperationId.Length > 0)
        {
            return null;
        }
        return volume.Copies.FirstOrDefault(copy => copy is { Released: false, IsRestored: true, Identity: { } recorded }
            && recorded.Id == found.Id && recorded.Generation < found.Generation);
    }

    private StoredVolume Displace(StoredVolume volume, StoredVolumeCopy older, Timestamp now)
    {
        StoredVolume changed = volume.Release(older.NodeId, now).TieAll(older.Services, node, now);
        if (changed.CopyOn(node.Id) is not { } newer || changed.CopyOn(older.NodeId) is not { } displaced)
        {
            return volume;
        }

        // The backup may know this node from an earlier move that failed. Yet another node may be newer still.
        (newer.Identity, newer.IsRestored) = (disk.Identity, true);
        (newer.IsPending, newer.Incomplete, newer.AwaitsFirstTask) = (false, false, false);
        displaced.IsDisplaced = true;
        changed.Hold = null;
        return changed;
    }
}

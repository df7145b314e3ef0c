using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>
/// Tracks which members of a replicated database the restore of a stack has reached. Members that start with different data choose one
/// copy, and overwrite the others with it.
/// </summary>
internal static class RestoredReplicas
{
    /// <summary>The volumes of the members, also of slots that the backup does not have.</summary>
    /// <param name="restored">The names of the volumes that the restore writes.</param>
    public static IEnumerable<RestoredReplica> Of(IStoreView view, IEnumerable<ServiceSpec> services, ICollection<string> restored) =>
        from spec in services
        where SkepLabels.Requested(spec).HasReplicatedVolumes
        from mount in NamedVolumes.PerSlotMountsOf(spec)
        from volume in NamedVolumes.NamesInAllSlots(mount, spec.Annotations)
        where restored.Contains(volume) || StoredVolumes.Find(view, volume) is not null
        select new RestoredReplica { Volume = volume, Mount = $"{spec.Annotations.Name}:{mount.Target}" };

    /// <summary>Notes that an operation is about to replace a volume's data, or has replaced it.</summary>
    public static void NoteChange(WriteTransaction tx, VolumeOperation operation, bool isComplete)
    {
        foreach (IncompleteRestore restore in IncompleteRestores.All(tx))
        {
            if (restore.Replicas.FirstOrDefault(replica => replica.Volume == operation.Volumes[0]) is { } changed)
            {
                // A user's restore of one volume may be from any backup.
                bool isFromSnapshot = isComplete && StoredOperations.RestoreOf(tx, restore.Stack) is not null;
                changed.Origin = isFromSnapshot ? restore.Snapshot : operation.Id;
                IncompleteRestores.Put(tx, restore);
            }
        }
    }

    /// <summary>Why the members must not start as they are; null if all that have data have the same.</summary>
    public static string? WhyMixed(IStoreView view, IncompleteRestore restore)
    {
        IEnumerable<RestoredReplica>? mixed = restore.Replicas.Where(replica => HasData(view, replica.Volume))
            .GroupBy(static replica => replica.Mount)
            .FirstOrDefault(static replicas => replicas.DistinctBy(static replica => replica.Origin).Count() > 1);
        if (mixed is null)
        {
            return null;
        }
        IEnumerable<string> states = mixed.GroupBy(StateOf, static replica => replica.Volume)
            .Select(static volumes => $"{volumes.Key}: {UserText.List(volumes)}");
        return $"the members of stack {restore.Stack} have different data ({string.Join("; ", states)}), and one would overwrite the "
            + $"others. Repeat the restore with {IncompleteRestores.CommandFor(restore)}. Or run swarmctl volume release VOLUME for each "
            + "member that is to start empty and copy the others, and then abandon the restore";

        string StateOf(RestoredReplica replica) => replica.Origin switch
        {
            "" => "not restored",
            var origin when origin == restore.Snapshot => "restored",
            _ => "unknown",
        };
    }

    private static bool HasData(IStoreView view, string volume) =>
        StoredVolumes.Find(view, volume)?.Copies.Any(static copy => copy is { Released: false, Incomplete: false }) == true;
}

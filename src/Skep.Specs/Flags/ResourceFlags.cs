using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using static Skep.Specs.Notations.ResourceSyntax;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>Limits and reservations of CPU, memory and user-defined resources.</summary>
internal static class ResourceFlags
{
    /// <summary>
    /// The requirements after applying the flags. A value of 0 removes a requirement; the result is null if none is left.
    /// </summary>
    public static ResourceRequirements? Merge(GivenFlags flags, ResourceRequirements? present)
    {
        ResourceRequirements all = present?.Clone() ?? new();
        Resources limits = all.Limits ??= new();
        Resources reservations = all.Reservations ??= new();
        limits.MemoryBytes = flags.Value(F.MemoryLimit, ParseSize, limits.MemoryBytes);
        limits.NanoCpus = flags.Value(F.CpuLimit, ParseCpus, limits.NanoCpus);
        reservations.MemoryBytes = flags.Value(F.MemoryReservation, ParseSize, reservations.MemoryBytes);
        reservations.NanoCpus = flags.Value(F.CpuReservation, ParseCpus, reservations.NanoCpus);
        F.GenericResources.Merge(
            flags, reservations.Generic, flag => flags.Values(flag, ParseGeneric), g => PairList.NameOf(Format(g)), null,
            PairList.SplitNames);
        all.SwapBytes = flags.Value<long?>(
            F.MemorySwap, text => text switch { "" => null, "-1" => -1, _ => ParseSize(text) }, all.SwapBytes);
        all.MemorySwappiness = flags.Has(F.MemorySwappiness) ? flags.Number(F.MemorySwappiness, 0L) : all.MemorySwappiness;

        // Empty and missing resources mean the same; replacing one by the other must not count as a change.
        all.Limits = limits.Equals(present?.Limits ?? new()) ? present?.Limits : limits;
        all.Reservations = reservations.Equals(present?.Reservations ?? new()) ? present?.Reservations : reservations;
        return all.Equals(present ?? new()) ? present : all;
    }
}

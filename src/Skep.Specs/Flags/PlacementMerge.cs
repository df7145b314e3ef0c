using Docker.Swarmkit.V1;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The constraints and preferences that decide where tasks run.</summary>
internal static class PlacementMerge
{
    public static Placement? Merge(GivenFlags flags, Placement? present)
    {
        Placement placement = present ?? new();
        F.Constraint.Merge(
            flags,
            placement.Constraints,
            flag => flags.Values(flag, PlacementSyntax.ParseConstraint),
            PlacementSyntax.Normalize,
            parseRemoved: text => CsvLine.Split(text).Select(PlacementSyntax.Normalize));
        F.PlacementPref.Merge(
            flags, placement.Preferences, flag => flags.Values(flag, PlacementSyntax.ParsePreference), PlacementSyntax.Format);
        placement.MaxReplicas = flags.Number(F.ReplicasMaxPerNode, placement.MaxReplicas);
        return present is null && placement.Equals(new()) ? null : placement;
    }
}

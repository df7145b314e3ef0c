using Skep.V1;

namespace Skep.Specs;

/// <summary>The rule by which managers and agents recognize a volume's data.</summary>
public static class VolumeIdentities
{
    /// <summary>Whether a disk has the expected data: of the same volume, not older, and not superseded.</summary>
    /// <param name="found">The identity on the disk; null if it has none.</param>
    public static bool Satisfies(this VolumeIdentity? found, VolumeIdentity expected) =>
        found is { IsSuperseded: false } && found.Id == expected.Id && found.Generation >= expected.Generation;
}

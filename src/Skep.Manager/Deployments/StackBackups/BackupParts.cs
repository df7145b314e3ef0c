using Skep.Manager.Images;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Why;
using Skep.Store;

namespace Skep.Manager.StackBackups;

/// <summary>What backups and restores of stacks work with.</summary>
internal sealed record BackupParts(
    ClusterStore Store,
    StacksService Stacks,
    ClusterDigest Digest,
    VolumeOperator Operator,
    OpenVolumeSession Open,
    ImageArchive Images,
    TimeProvider Time)
{
    /// <summary>Of PBKDF2, and a part of the format. So many that a node cannot guess the passphrase from its key.</summary>
    public int KeyIterations { get; init; } = 600_000;
}

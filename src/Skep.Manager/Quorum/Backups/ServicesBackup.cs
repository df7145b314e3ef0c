using Skep.V1;

namespace Skep.Manager.Backups;

/// <summary>What a manager's services add to a backup of the cluster.</summary>
public sealed class ServicesBackup
{
    /// <summary>The parts that are small enough to be messages.</summary>
    public BackupContent Content { get; } = new();

    /// <summary>Writes coordination's tree; null if there is none.</summary>
    public Action<Stream>? WriteCoordination { get; set; }
}

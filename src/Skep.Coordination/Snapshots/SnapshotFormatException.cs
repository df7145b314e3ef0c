namespace Skep.Coordination.Snapshots;

/// <summary>The bytes are not a complete snapshot of a tree.</summary>
internal sealed class SnapshotFormatException(string message, Exception? inner = null) : Exception(message, inner);

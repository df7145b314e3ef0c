namespace Skep.Coordination.Migration.Files;

/// <summary>The bytes are not a ZooKeeper file, or the file is corrupt.</summary>
/// <param name="offset">Where in the file; for a compressed file, the offset in the compressed bytes.</param>
public sealed class ZooKeeperFormatException(long offset, string message) : Exception($"at offset {offset}: {message}")
{
    public long Offset => offset;
}

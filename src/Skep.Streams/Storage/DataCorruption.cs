namespace Skep.Streams.Storage;

/// <summary>Whether recovery lost records at the end of logs. If it may have, the broker must not lead based on its own data.</summary>
internal enum DataCorruption : sbyte
{
    None,

    /// <summary>
    /// The journal's last block is unreadable: either a power loss tore it before its sync, or it was corrupted afterwards.
    /// </summary>
    Possible,

    /// <summary>Something that was synced is corrupt or missing.</summary>
    Certain,
}

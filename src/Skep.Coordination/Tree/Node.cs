namespace Skep.Coordination.Tree;

/// <summary>
/// A znode in 96 bytes; its name and data are in <see cref="Blobs"/>. Nodes refer to each other by number, so that a page of them can be
/// copied as it is, and the garbage collector need not look into it.
/// </summary>
internal struct Node
{
    /// <summary>The owner value that marks a container.</summary>
    public const long Container = long.MinValue;

    /// <summary>These owner bits mark a TTL node; the lower 40 bits are the TTL in ms.</summary>
    public const long TtlMask = unchecked((long)0xff00000000000000);

    /// <summary>The longest time to live, in ms.</summary>
    public const long MaxTtlMs = 0xff_ffff_ffff;

    public long Czxid;
    public long Mzxid;
    public long Pzxid;
    public long CtimeMs;
    public long MtimeMs;
    public long Owner;
    public int Version;

    /// <summary>
    /// Children ever created: the counter of sequential names. What clients see is twice this minus the current number of children.
    /// </summary>
    public int Creations;
    public int Aversion;
    public int AclId;
    public int Parent;
    public int FirstChild;
    public int Next;
    public int Previous;
    public int ChildCount;

    /// <summary>Bytes of the name at the start of <see cref="Blob"/>; complemented where the data is null and not just empty.</summary>
    public int NameLength;

    /// <summary>The place of the name and data; none in a free slot.</summary>
    public BlobPlace Blob;

    public readonly int NameSizeBytes => NameLength < 0 ? ~NameLength : NameLength;

    /// <summary>The name's part of the blob.</summary>
    public readonly ReadOnlyMemory<byte> NameIn(ReadOnlyMemory<byte> blob) => blob[..NameSizeBytes];

    /// <summary>The data's part of the blob; null if there is none.</summary>
    public readonly ReadOnlyMemory<byte>? DataIn(ReadOnlyMemory<byte> blob) =>
        NameLength < 0 ? default(ReadOnlyMemory<byte>?) : blob[NameLength..];

    /// <summary>Whether it belongs to a session.</summary>
    public readonly bool IsEphemeral => Owner != 0 && Owner != Container && (Owner & TtlMask) != TtlMask;
}

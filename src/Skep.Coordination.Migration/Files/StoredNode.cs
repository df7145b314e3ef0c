using Skep.Jute;

namespace Skep.Coordination.Migration.Files;

/// <summary>A znode as ZooKeeper stores it; times in ms since 1970.</summary>
public sealed class StoredNode
{
    public const long ContainerOwner = long.MinValue;

    private const long TtlMask = unchecked((long)0xff00000000000000);

    public ReadOnlyMemory<byte>? Data { get; set; }

    public required IReadOnlyList<Acl> Acl { get; set; }

    public long Czxid { get; init; }

    public long Mzxid { get; set; }

    public long Pzxid { get; set; }

    public long CtimeMs { get; init; }

    public long MtimeMs { get; set; }

    public int Version { get; set; }

    /// <summary>
    /// How many children were ever created below the znode, which is the number for the next sequential name. Clients see twice this number
    /// minus the current children.
    /// </summary>
    public int Creations { get; set; }

    public int Aversion { get; set; }

    /// <summary>The session of an ephemeral znode, or a special number for a container or a TTL znode; 0 for other znodes.</summary>
    public long Owner { get; init; }

    public NodeKind Kind => KindOf(Owner);

    /// <summary>The time to live; 0 if the znode has none.</summary>
    public long TtlMs => TtlOf(Owner);

    public static NodeKind KindOf(long owner) => owner switch
    {
        0 => NodeKind.Persistent,
        ContainerOwner => NodeKind.Container,
        _ => (owner & TtlMask) == TtlMask ? NodeKind.Ttl : NodeKind.Ephemeral,
    };

    public static long TtlOf(long owner) => KindOf(owner) == NodeKind.Ttl ? owner & ~TtlMask : 0;

    public static long TtlOwner(long ttlMs) => TtlMask | ttlMs;
}

/// <summary>When the server removes a znode by itself.</summary>
public enum NodeKind
{
    /// <summary>Never.</summary>
    Persistent,

    /// <summary>When its session ends.</summary>
    Ephemeral,

    /// <summary>After its last child is removed.</summary>
    Container,

    /// <summary>When it has not changed for some time.</summary>
    Ttl,
}

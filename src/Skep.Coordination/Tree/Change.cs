namespace Skep.Coordination.Tree;

/// <summary>What happened to a znode: the numbers of ZooKeeper's events.</summary>
internal enum ChangeKind
{
    Created = 1,
    Deleted = 2,
    DataChanged = 3,
}

/// <summary>
/// One change of the tree, for watchers. It has the ACLs of the node and its parent, because only clients with read permission are
/// notified.
/// </summary>
internal readonly record struct Change(ChangeKind Kind, string Path, Jute.Acl[]? Acl = null, Jute.Acl[]? ParentAcl = null);

/// <summary>The caller: its session and identities, including its address.</summary>
internal readonly record struct Caller(long SessionId, IReadOnlyList<Jute.AclId> Identities)
{
    /// <summary>The session of the service itself, which no client has.</summary>
    public const long OwnId = 0;

    /// <summary>The service itself, which removes expired nodes.</summary>
    public static Caller Own { get; } = new(OwnId, [new Jute.AclId("super", "skep")]);
}

using Skep.Jute;

namespace Skep.Coordination.Migration.Files;

/// <summary>One transaction of a log. A failed transaction has no changes.</summary>
internal sealed record LoggedTransaction(long SessionId, long Zxid, long TimeMs, IReadOnlyList<LoggedChange> Changes);

/// <summary>What a change does.</summary>
internal enum ChangeKind { OpenSession, CloseSession, Create, Delete, SetData, SetAcl }

/// <summary>
/// One change. <see cref="Number"/> is the session's timeout in ms, the parent's counter after a creation (-1 if the log does not have it),
/// or the new version of the data or ACL.
/// </summary>
internal sealed record LoggedChange(ChangeKind Kind, string Path)
{
    public ReadOnlyMemory<byte>? Data { get; init; }

    public IReadOnlyList<Acl> Acl { get; init; } = [];

    public long Owner { get; init; }

    public int Number { get; init; }
}

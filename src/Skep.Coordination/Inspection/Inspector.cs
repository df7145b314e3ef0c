using Skep.Coordination.Auditing;
using Skep.Coordination.Serving;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Inspection;

/// <summary>
/// Shows a member's state to users without a session. It reads znodes as a client without any identity does, and holds the member's lock
/// only to copy. Thread-safe.
/// </summary>
public sealed class Inspector
{
    private static readonly Caller Anyone = new(Caller.OwnId, []);

    private readonly Member _member;

    internal Inspector(Member member) => _member = member;

    /// <summary>The member's statistics.</summary>
    public MemberSummary Summary() => _member.Look(static v => new MemberSummary(
        Ensemble.ClientAddresses(EnsembleNode.Read(v.Tree)),
        v.GroupStatus.LeaderId != 0,
        v.Tree.LastZxid,
        v.Tree.Count,
        v.Tree.Sessions.Sum(static s => s.Value.Ephemerals.Count),
        v.Tree.Sessions.Count,
        v.Tree.SizeBytes,
        v.Connections.Count,
        v.Watches.Count));

    /// <summary>The sessions at all members, in no order.</summary>
    public IReadOnlyList<SessionSummary> Sessions() => _member.Look(static v => v.Tree.Sessions
        .Select(static s => new SessionSummary(s.Key, s.Value.TimeoutMs, s.Value.Ephemerals.Count, Names([.. s.Value.Identities])))
        .ToList());

    /// <summary>A znode; null if there is none at the path.</summary>
    public ZnodeSummary? Znode(string path, int maxDataBytes) => _member.Look(v =>
    {
        ErrorCode error = v.Tree.GetData(Anyone, path, out GetDataResponse znode);
        if (error != ErrorCode.Ok)
        {
            return error == ErrorCode.NoAuth ? new ZnodeSummary(null, default, []) : null;
        }
        v.Tree.GetAcl(Anyone, path, out GetAclResponse acl);
        ReadOnlyMemory<byte> data = znode.Data.GetValueOrDefault();
        return new ZnodeSummary(znode.Stat, data[..Math.Min(data.Length, maxDataBytes)].ToArray(), AuditLines.Entries(acl.Acl));
    });

    /// <summary>The names of at most this many children of a znode, in no order; none if the znode is missing or not readable.</summary>
    public IReadOnlyList<string> Children(string path, int max) => _member.Look(v =>
    {
        v.Tree.GetChildren(Anyone, path, out GetChildren2Response outcome, max);
        return outcome.Children;
    });

    private static IEnumerable<string> Names(AclId[] identities) => identities.Select(static i => $"{i.Scheme}:{AuditLines.UserOf(i)}");
}

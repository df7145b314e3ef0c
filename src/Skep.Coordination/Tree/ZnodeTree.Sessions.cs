using System.Security.Cryptography;
using Skep.Jute;

namespace Skep.Coordination.Tree;

/// <summary>
/// A connection that opens or resumes a session: its token, its timeout, and its identities from its address and certificate.
/// </summary>
internal readonly record struct SessionClaim(long Token, int TimeoutMs, IReadOnlyList<AclId> Identities);

internal sealed partial class ZnodeTree
{
    public IReadOnlyDictionary<long, Session> Sessions => _sessions;

    /// <summary>Opens a session. An existing one is left unchanged, because the request was sent twice.</summary>
    /// <returns>False if the id belongs to another session.</returns>
    public bool OpenSession(long sessionId, byte[] password, SessionClaim claim, long zxid)
    {
        Begin(zxid);
        if (_sessions.TryGetValue(sessionId, out Session? there))
        {
            return there.Token == claim.Token;
        }
        Attach(_sessions[sessionId] = new Session(password), claim);
        return true;
    }

    /// <summary>Resumes a session on another connection.</summary>
    /// <returns>False if there is no such session, or the password is wrong.</returns>
    public bool AttachSession(long sessionId, ReadOnlySpan<byte> password, SessionClaim claim)
    {
        if (!_sessions.TryGetValue(sessionId, out Session? session) || !CryptographicOperations.FixedTimeEquals(password, session.Password))
        {
            return false;
        }
        if (session.Token != claim.Token)
        {
            Attach(session, claim);
        }
        return true;
    }

    private static void Attach(Session session, SessionClaim claim)
    {
        session.TimeoutMs = claim.TimeoutMs;
        session.Token = claim.Token;
        session.Epoch++;
        session.LastRequest = 0;
        session.Identities.Clear();
        session.Identities.AddRange(claim.Identities);
    }

    /// <summary>Ends a closed or expired session, and deletes its ephemeral nodes in path order.</summary>
    public void CloseSession(long sessionId, long zxid)
    {
        Begin(zxid);
        if (!_sessions.TryGetValue(sessionId, out Session? session))
        {
            return;
        }
        foreach ((string path, int id) in session.Ephemerals.Select(id => (PathOf(id), id))
            .OrderBy(e => e.Item1, StringComparer.Ordinal).ToArray())
        {
            Remove(id, path, zxid);
        }
        _sessions.Remove(sessionId);
    }

    /// <summary>Containers that had children and have none, and expired TTL nodes. The leader proposes deleteContainer for each.</summary>
    public IReadOnlyList<string> Passed(long nowMs, int max) =>
        [.. _passing.Where(id => HasPassed(_nodes[id], nowMs)).Take(max).Select(PathOf)];

    /// <summary>
    /// Whether such a node is still to be removed: since the leader proposed it, a client may have written to it, or recreated it.
    /// </summary>
    public bool HasPassed(string path, long nowMs) => Find(path) is var id && _passing.Contains(id) && HasPassed(_nodes[id], nowMs);

    private static bool HasPassed(in Node node, long nowMs) => node.ChildCount == 0
        && (node.Owner == Node.Container ? node.Creations > 0 : nowMs - node.MtimeMs > (node.Owner & Node.MaxTtlMs));
}

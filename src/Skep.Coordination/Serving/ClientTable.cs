using Skep.Coordination.Access;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>A member's connected clients, indexed by session, and their identities.</summary>
internal sealed class ClientTable(Replica replica)
{
    private readonly HashSet<Connection> _all = [];
    private readonly Dictionary<long, Connection> _bySession = [];

    // Indexed by the token that identifies a connection to the group until it has a session.
    private readonly Dictionary<long, Connection> _attaching = [];

    /// <summary>Every connection, with a session or without.</summary>
    public IReadOnlyCollection<Connection> All => _all;

    /// <summary>Whether a client here has a session.</summary>
    public bool HasSessions => _bySession.Count > 0;

    /// <summary>Whether a client here waits for its session.</summary>
    public bool HasAttaching => _attaching.Count > 0;

    public void Add(Connection connection) => _all.Add(connection);

    public void Remove(Connection connection) => _all.Remove(connection);

    /// <summary>The connection that has a session here; null if none has.</summary>
    public Connection? OfSession(long sessionId) => _bySession.GetValueOrDefault(sessionId);

    /// <summary>A connection has requested a session under its token.</summary>
    public void AddAttaching(Connection connection) => _attaching[connection.Token] = connection;

    /// <summary>Removes the connection that requested a session under a token; null if it is gone.</summary>
    public Connection? TakeAttaching(long token) => _attaching.Remove(token, out Connection? connection) ? connection : null;

    public void SetSession(Connection connection) => _bySession[connection.SessionId] = connection;

    /// <summary>A connection has ended, except for its unsent output. Returns whether it still had its session.</summary>
    public bool RemoveSession(Connection connection)
    {
        _attaching.Remove(connection.Token);
        return OfSession(connection.SessionId) == connection && _bySession.Remove(connection.SessionId);
    }

    /// <summary>Who a client is, as ACLs name it.</summary>
    public IReadOnlyList<AclId> IdentitiesOf(Connection connection) =>
        connection.IsReadOnly ? connection.OwnIdentities : IdentitiesOf(connection.SessionId);

    /// <summary>Who a session's client is, as ACLs name it.</summary>
    public IReadOnlyList<AclId> IdentitiesOf(long sessionId) =>
        replica.Tree.Sessions.TryGetValue(sessionId, out Session? session)
            ? session.Identities
            : OfSession(sessionId)?.Peer.Identities ?? [];

    /// <summary>Whether a session's client may read a node with this ACL.</summary>
    public bool MayRead(long sessionId, IReadOnlyList<Acl> acl) =>
        acl.Count == 0 || AccessRules.Allows(
            acl, Permissions.Read, OfSession(sessionId) is { } connection ? IdentitiesOf(connection) : []);
}

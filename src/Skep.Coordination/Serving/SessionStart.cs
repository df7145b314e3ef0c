using System.Buffers.Binary;
using System.Security.Cryptography;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Establishes sessions. Opening a session, or resuming it on a new connection at any member, goes through the group. A member that is
/// partitioned from the group grants local read-only sessions.
/// </summary>
internal sealed class SessionStart(
    MemberOptions options, Replica replica, ClientTable clients, ConnectionCloser closer, Outbox outbox)
{
    private const int PasswordBytes = 16;

    /// <summary>Handles a connect request, and responds immediately or once it is committed.</summary>
    /// <param name="isPartitioned">Whether this member is partitioned from the group.</param>
    public void Begin(Connection connection, ConnectRequest request, bool isPartitioned, long nowMs)
    {
        connection.ConnectRequest = request with { Password = null };
        connection.TimeoutMs = Math.Clamp(request.TimeoutMs, MemberOptions.MinTimeoutMs, MemberOptions.MaxTimeoutMs);
        if (request.ReadOnly == true && isPartitioned)
        {
            BeginReadOnly(connection, request);
            return;
        }
        connection.State = ConnectionState.Attaching;
        connection.Token = RandomNumber();
        connection.SentMs = nowMs;
        connection.ResendAfterMs = RequestPipeline.MinResendMs;
        clients.AddAttaching(connection);
        var claim = new SessionClaim(connection.Token, connection.TimeoutMs, connection.Peer.Identities);
        if (request.SessionId == 0)
        {
            byte[] password = new byte[PasswordBytes];
            options.Fill(password);
            connection.AttachWrite = Write.Open(RandomNumber(), password, claim);
        }
        else
        {
            connection.AttachWrite = Write.Attach(request.SessionId, request.Password.GetValueOrDefault(), claim);
        }
        outbox.AddWrite(connection.AttachWrite);
    }

    /// <summary>The group has granted a connection its session, or with null rejected it.</summary>
    /// <param name="session">The session's replicated state.</param>
    /// <returns>Whether the client has its session, and is served from here on.</returns>
    public bool Finish(Connection connection, long sessionId, Session? session)
    {
        connection.AttachWrite = null;
        connection.ResendAfterMs = 0;
        if (session is null)
        {
            // A timeout of 0 means that the session has expired.
            connection.TimeoutMs = 0;
            Respond(connection, new byte[PasswordBytes]);
            closer.Close(connection);
            return false;
        }
        if (connection.ConnectRequest.LastZxidSeen > replica.Tree.LastZxid)
        {
            closer.RejectOfAnotherCluster(connection, replica.Tree.LastZxid);
            return false;
        }
        connection.SessionId = sessionId;
        connection.Epoch = session.Epoch;
        connection.State = ConnectionState.Open;
        clients.SetSession(connection);
        Respond(connection, session.Password);
        return true;
    }

    // For a client that prefers stale reads to none. The session ends when this member finds a leader again.
    private void BeginReadOnly(Connection connection, ConnectRequest request)
    {
        bool isKnown = replica.Tree.Sessions.TryGetValue(request.SessionId, out Session? session)
            && CryptographicOperations.FixedTimeEquals(request.Password.GetValueOrDefault().Span, session.Password);

        // A client never reads an older tree than it has read: another member may have a later one for it.
        if (request.LastZxidSeen > replica.Tree.LastZxid
            || (request.SessionId != 0 && (!isKnown || clients.OfSession(request.SessionId) is not null)))
        {
            closer.Close(connection);
            return;
        }
        connection.IsReadOnly = true;
        connection.SessionId = isKnown ? request.SessionId : RandomNumber();
        connection.State = ConnectionState.Open;
        clients.SetSession(connection);
        Respond(connection, isKnown ? session!.Password : new byte[PasswordBytes]);
    }

    private void Respond(Connection connection, byte[] password)
    {
        bool? isReadOnly = connection.ConnectRequest.ReadOnly is null ? null : connection.IsReadOnly;
        connection.Send(JuteFrame.Make(output => JuteFrame.Put(output, new ConnectResponse(
            0, connection.TimeoutMs, connection.TimeoutMs == 0 ? 0 : connection.SessionId, password, isReadOnly))));
        connection.Stats.Send();
        outbox.Wake(connection);
    }

    private long RandomNumber()
    {
        Span<byte> bytes = stackalloc byte[8];
        long number = 0;
        while (number == 0)
        {
            options.Fill(bytes);
            number = BinaryPrimitives.ReadInt64BigEndian(bytes) & long.MaxValue;
        }

        // A node's owner is a session, unless the highest bits mark it as a container or TTL node.
        return number & ~Node.TtlMask;
    }
}

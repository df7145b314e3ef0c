using System.Buffers.Binary;
using System.Security.Cryptography;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Gives connections their sessions. The group agrees on each: a session is begun, or a new connection takes it up, at any member.
/// A member that is cut off from the group gives read-only sessions, which only it knows.
/// </summary>
internal sealed class SessionStart(
    MemberOptions options, Replica replica, ClientTable clients, ConnectionCloser closer, Outbox outbox)
{
    private const int PasswordBytes = 16;

    /// <summary>Answers a connection's first request, at once or when the group has agreed.</summary>
    /// <param name="asked">The request.</param>
    /// <param name="isCutOff">Whether this member is cut off from the group.</param>
    public void Begin(Connection connection, ConnectRequest asked, bool isCutOff, long nowMs)
    {
        connection.Asked = asked with { Password = null };
        connection.TimeoutMs = Math.Clamp(asked.TimeoutMs, MemberOptions.MinTimeoutMs, MemberOptions.MaxTimeoutMs);
        if (asked.ReadOnly == true && isCutOff)
        {
            BeginReadOnly(connection, asked);
            return;
        }
        connection.State = ConnectionState.Attaching;
        connection.Token = RandomNumber();
        connection.SentMs = nowMs;
        connection.ResendAfterMs = RequestPipeline.MinResendMs;
        clients.AddAttaching(connection);
        var claim = new SessionClaim(connection.Token, connection.TimeoutMs, connection.Peer.Identities);
        if (asked.SessionId == 0)
        {
            byte[] password = new byte[PasswordBytes];
            options.Fill(password);
            connection.AttachWrite = Write.Open(RandomNumber(), password, claim);
        }
        else
        {
            connection.AttachWrite = Write.Attach(asked.SessionId, asked.Password.GetValueOrDefault(), claim);
        }
        outbox.AddWrite(connection.AttachWrite);
    }

    /// <summary>The group has given a connection its session, or with null refused it.</summary>
    /// <param name="sessionId">The session.</param>
    /// <param name="session">What the group knows of it.</param>
    /// <returns>Whether the client has its session, and is served from here on.</returns>
    public bool Finish(Connection connection, long sessionId, Session? session)
    {
        connection.AttachWrite = null;
        connection.ResendAfterMs = 0;
        if (session is null)
        {
            // A time-out of 0 says that the session is over.
            connection.TimeoutMs = 0;
            Answer(connection, new byte[PasswordBytes]);
            closer.Close(connection);
            return false;
        }
        if (connection.Asked.LastZxidSeen > replica.Tree.LastZxid)
        {
            closer.TurnAwayOfAnotherCluster(connection, replica.Tree.LastZxid);
            return false;
        }
        connection.SessionId = sessionId;
        connection.Epoch = session.Epoch;
        connection.State = ConnectionState.Open;
        clients.SetSession(connection);
        Answer(connection, session.Password);
        return true;
    }

    // For a client that would rather read what may be out of date than nothing. The session ends when this member finds a leader again.
    private void BeginReadOnly(Connection connection, ConnectRequest asked)
    {
        bool isKnown = replica.Tree.Sessions.TryGetValue(asked.SessionId, out Session? session)
            && CryptographicOperations.FixedTimeEquals(asked.Password.GetValueOrDefault().Span, session.Password);

        // A client never reads an older tree than it has read: another member may have a later one for it.
        if (asked.LastZxidSeen > replica.Tree.LastZxid
            || (asked.SessionId != 0 && (!isKnown || clients.OfSession(asked.SessionId) is not null)))
        {
            closer.Close(connection);
            return;
        }
        connection.IsReadOnly = true;
        connection.SessionId = isKnown ? asked.SessionId : RandomNumber();
        connection.State = ConnectionState.Open;
        clients.SetSession(connection);
        Answer(connection, isKnown ? session!.Password : new byte[PasswordBytes]);
    }

    private void Answer(Connection connection, byte[] password)
    {
        bool? isReadOnly = connection.Asked.ReadOnly is null ? null : connection.IsReadOnly;
        connection.Send(JuteFrame.Make(output => JuteFrame.Put(output, new ConnectResponse(
            0, connection.TimeoutMs, connection.TimeoutMs == 0 ? 0 : connection.SessionId, password, isReadOnly))));
        connection.Figures.Send();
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

        // A node's owner is a session, unless the highest bits say that it is a container or has a time to live.
        return number & ~Node.TtlMask;
    }
}

using System.Buffers;
using System.Buffers.Binary;

namespace Skep.Coordination.Serving;

/// <summary>Closes connections. When it rejects a client, it logs the problem and the fix.</summary>
/// <param name="audit">Keeps their writes until the outcome is known.</param>
/// <param name="outbox">Wakes connections, and writes log messages.</param>
internal sealed class ConnectionCloser(
    MemberOptions options, ClientTable clients, Watches.WatchTable watches, AuditTrail audit, MemberStats stats, Outbox outbox)
{
    /// <summary>How long a client may take to get a session.</summary>
    public const int HandshakeMs = 15_000;

    /// <summary>A client is disconnected once this much output is unread.</summary>
    public const int MaxOutBytes = 32 * 1024 * 1024;

    /// <summary>The maximum length of a user name with its password. It is stored with the session, in every snapshot.</summary>
    public const int MaxProofLength = 64 * 1024;

    /// <summary>Logs why clients are rejected.</summary>
    public Refusals Refusals { get; } = new(options.Log, options.NowMs);

    /// <summary>Stops reading from a client, and closes its connection once all output is sent.</summary>
    public void Close(Connection connection)
    {
        if (connection.State < ConnectionState.Closing)
        {
            Forget(connection);
            connection.State = ConnectionState.Closing;
            outbox.Wake(connection);
        }
    }

    /// <summary>Drops a connection's pending requests and watches. Its session remains until its timeout.</summary>
    public void Forget(Connection connection)
    {
        audit.KeepWritesOf(connection);
        connection.DropPending();
        if (clients.RemoveSession(connection))
        {
            watches.RemoveSession(connection.SessionId);
        }
    }

    /// <summary>Closes a connection that sent a malformed frame.</summary>
    /// <param name="left">The bytes, from the beginning of the frame.</param>
    /// <param name="why">What was wrong with them.</param>
    public void RejectBadFrame(Connection connection, in ReadOnlySequence<byte> left, string why)
    {
        stats.BadFrames++;
        Span<byte> length = stackalloc byte[4];
        bool hasLength = left.Length >= length.Length;
        left.Slice(0, hasLength ? length.Length : 0).CopyTo(length);
        Spoken spoken = connection.State == ConnectionState.New && hasLength ? FirstByte.Detect(length[0]) : Spoken.Frames;
        (string wrong, string remedy) = spoken switch
        {
            Spoken.Tls =>
                ("it uses TLS, but this port is plaintext", "connect without TLS, or start swarmd with --coordination-tls"),
            Spoken.Http =>
                ("it sent HTTP, but this port serves ZooKeeper's protocol", "get metrics from swarmd's --listen-metrics address"),
            _ when BinaryPrimitives.ReadInt32BigEndian(length) is var bytes && bytes > options.MaxFrameBytes =>
                ($"its request has {bytes} bytes, and the limit is {options.MaxFrameBytes}",
                    "send smaller requests, or raise --coordination-max-buffer-bytes on all managers and "
                    + "jute.maxbuffer on the clients"),
            _ => (why, "use a client of ZooKeeper 3.4 or later"),
        };
        Reject(connection, wrong, remedy);
    }

    /// <summary>Closes the connection of a client that has seen a later zxid than this cluster has.</summary>
    public void RejectOfAnotherCluster(Connection connection, long lastZxid) => Reject(
        connection,
        $"it has seen zxid 0x{connection.ConnectRequest.LastZxidSeen:x}, but the last zxid here is 0x{lastZxid:x}: it was a client of "
        + "another cluster, or of this one before a backup was restored",
        "restart the client to open a new session");

    /// <summary>Closes a connection that has no session after <see cref="HandshakeMs"/>.</summary>
    public void RejectWithoutSession(Connection connection)
    {
        if (connection.State == ConnectionState.New)
        {
            Reject(connection, $"it did not request a session within {HandshakeMs / 1_000} s", "close unused connections");
        }
        else
        {
            Reject(
                connection,
                $"its session was not committed by a quorum of managers within {HandshakeMs / 1_000} s",
                "check that a majority of the managers are running and can reach each other");
        }
    }

    /// <summary>Closes the connection of a client that reads so little that more than <see cref="MaxOutBytes"/> wait for it.</summary>
    public void RejectNotReading(Connection connection) => Reject(
        connection,
        $"it has {MaxOutBytes / 1024 / 1024} MiB of unread responses and events",
        "check whether the client hangs, or set fewer watches");

    /// <summary>Closes a connection whose authentication attempt is not acceptable.</summary>
    public void RejectFailedAuth(Connection connection, string scheme)
    {
        stats.AuthFailures++;
        (string wrong, string remedy) = scheme != "digest"
            ? ("it uses an unknown authentication scheme", "use digest, SASL or a certificate")
            : connection.Peer.MayProveByPassword
            ? ($"its user name and password exceed {MaxProofLength} characters", "use a shorter password")
            : (
                "it sent a password over an unencrypted connection",
                "connect with TLS, or start swarmd with --coordination-insecure on a trusted network");
        Reject(connection, wrong, remedy);
    }

    /// <summary>Closes a connection whose SASL authentication failed.</summary>
    public void RejectFailedSasl(Connection connection, string why)
    {
        stats.AuthFailures++;
        Reject(
            connection,
            $"SASL authentication failed: {why}",
            "check its user name and password, and the --coordination-sasl-users file");
    }

    private void Reject(Connection connection, string wrong, string remedy)
    {
        ConnectionPeer peer = connection.Peer;
        outbox.AddNotice(_ => Refusals.Report(peer.Address, peer.Endpoint, wrong, remedy));
        Close(connection);
    }
}

using System.Buffers;
using System.Buffers.Binary;

namespace Skep.Coordination.Serving;

/// <summary>
/// Closes connections. A client that did something wrong is turned away: the log is told what was wrong, and how to mend it.
/// </summary>
/// <param name="options">The longest request that is taken.</param>
/// <param name="clients">Who is connected.</param>
/// <param name="watches">What they watch.</param>
/// <param name="audit">Keeps their writes until the outcome is known.</param>
/// <param name="figures">Counts faults.</param>
/// <param name="outbox">Wakes connections and tells the log.</param>
internal sealed class ConnectionCloser(
    MemberOptions options, ClientTable clients, Watches.WatchTable watches, AuditTrail audit, MemberFigures figures, Outbox outbox)
{
    /// <summary>How long a client may take to get a session.</summary>
    public const int HandshakeMs = 15_000;

    /// <summary>A client that reads nothing is turned away once so much waits for it.</summary>
    public const int MaxOutBytes = 32 * 1024 * 1024;

    /// <summary>The longest name with its password. It is kept with the session, in every snapshot.</summary>
    public const int MaxProofLength = 64 * 1024;

    /// <summary>Where the log is told why clients are turned away.</summary>
    public Refusals Refusals { get; } = new(options.Log, options.NowMs);

    /// <summary>Takes nothing more from a client, and ends its connection once everything was sent that it has been told.</summary>
    public void Close(Connection connection)
    {
        if (connection.State < ConnectionState.Closing)
        {
            Forget(connection);
            connection.State = ConnectionState.Closing;
            outbox.Wake(connection);
        }
    }

    /// <summary>Drops what a connection asked for and what it watches. Its session lives on until its time-out.</summary>
    public void Forget(Connection connection)
    {
        audit.KeepWritesOf(connection);
        connection.DropPending();
        if (clients.RemoveSession(connection))
        {
            watches.RemoveSession(connection.SessionId);
        }
    }

    /// <summary>Closes a connection whose bytes are no request.</summary>
    /// <param name="left">The bytes, from the beginning of the frame.</param>
    /// <param name="why">What was wrong with them.</param>
    public void TurnAwayBadFrame(Connection connection, in ReadOnlySequence<byte> left, string why)
    {
        figures.BadFrames++;
        Span<byte> length = stackalloc byte[4];
        bool hasLength = left.Length >= length.Length;
        left.Slice(0, hasLength ? length.Length : 0).CopyTo(length);
        Spoken spoken = connection.State == ConnectionState.New && hasLength ? FirstByte.Tells(length[0]) : Spoken.Frames;
        (string wrong, string remedy) = spoken switch
        {
            Spoken.Tls =>
                ("it speaks TLS, and this port is served without", "connect without TLS, or start swarmd with --coordination-tls"),
            Spoken.Http =>
                ("it speaks HTTP, and this port serves ZooKeeper's protocol", "ask for metrics where swarmd's --listen-metrics says"),
            _ when BinaryPrimitives.ReadInt32BigEndian(length) is var bytes && bytes > options.MaxFrameBytes =>
                ($"a request of {bytes} bytes came, and at most {options.MaxFrameBytes} are taken",
                    "send less at once, or start all managers with a higher --coordination-max-buffer-bytes and the clients with "
                    + "as much jute.maxbuffer"),
            _ => (why, "use a client of ZooKeeper 3.4 or later"),
        };
        TurnAway(connection, wrong, remedy);
    }

    /// <summary>Closes the connection of a client that has seen a later zxid than this cluster has.</summary>
    public void TurnAwayOfAnotherCluster(Connection connection, long lastZxid) => TurnAway(
        connection,
        $"it has seen zxid 0x{connection.Asked.LastZxidSeen:x}, and there is none above 0x{lastZxid:x} here: it was a client of "
        + "another cluster, or of this one before a backup was restored",
        "start the client anew, so that it asks for a new session");

    /// <summary>Closes a connection that has no session after <see cref="HandshakeMs"/>.</summary>
    public void TurnAwayWithoutSession(Connection connection)
    {
        if (connection.State == ConnectionState.New)
        {
            TurnAway(connection, $"it did not ask for a session within {HandshakeMs / 1_000} s", "close connections that are not used");
        }
        else
        {
            TurnAway(
                connection,
                $"no majority of the managers agreed to its session within {HandshakeMs / 1_000} s",
                "see that most managers run and reach each other");
        }
    }

    /// <summary>Closes the connection of a client that reads so little that more than <see cref="MaxOutBytes"/> wait for it.</summary>
    public void TurnAwayNotReading(Connection connection) => TurnAway(
        connection,
        $"{MaxOutBytes / 1024 / 1024} MiB wait for it that it does not read",
        "see whether the client hangs, or have it watch less");

    /// <summary>Closes the connection of a client that tried to prove who it is in a way that is not taken.</summary>
    public void TurnAwayUnproved(Connection connection, string scheme)
    {
        figures.ProofsFailed++;
        (string wrong, string remedy) = scheme != "digest"
            ? ("it wants to prove who it is by a scheme that is not known here", "use digest, SASL or a certificate")
            : connection.Peer.MayProveByPassword
            ? ($"a name with its password has {MaxProofLength} characters at most, and it sent more", "use a shorter password")
            : (
                "it sent a password over a connection that can be overheard",
                "connect by TLS, or start swarmd with --coordination-insecure where the network is trusted");
        TurnAway(connection, wrong, remedy);
    }

    /// <summary>Closes the connection of a client that did not prove by SASL who it is.</summary>
    public void TurnAwayBySasl(Connection connection, string why)
    {
        figures.ProofsFailed++;
        TurnAway(
            connection,
            $"it did not prove by SASL who it is: {why}",
            "see to the user and password that it has, and to the file of --coordination-sasl-users");
    }

    private void TurnAway(Connection connection, string wrong, string remedy)
    {
        ConnectionPeer peer = connection.Peer;
        outbox.AddNotice(_ => Refusals.Tell(peer.Address, peer.Endpoint, wrong, remedy));
        Close(connection);
    }
}

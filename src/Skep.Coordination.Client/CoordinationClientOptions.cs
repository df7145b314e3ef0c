using System.Net.Security;
using Microsoft.Extensions.Logging;

namespace Skep.Coordination.Client;

/// <summary>
/// Where and how a client connects. This is a record, so the result of <see cref="Parse"/> can be changed using <c>with</c>.
/// </summary>
public sealed record CoordinationClientOptions
{
    /// <summary>The port of a server in a connect string that names none.</summary>
    public const int DefaultPort = 2181;

    /// <summary>The servers as host:port. The client tries them in random order.</summary>
    public required IReadOnlyList<string> Servers { get; init; }

    /// <summary>
    /// A path that the client adds in front of every path it sends, and removes from every path it receives; empty for none.
    /// </summary>
    public string Chroot { get; init; } = "";

    /// <summary>
    /// The session timeout to request, in ms. The server may grant another (<see cref="CoordinationClient.SessionTimeoutMs"/>).
    /// </summary>
    public int SessionTimeoutMs { get; init; } = 30_000;

    /// <summary>
    /// How long <see cref="CoordinationClient.ConnectAsync(CoordinationClientOptions, CancellationToken)"/> tries to connect, for all
    /// servers together.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Whether the client may use a server that has lost its quorum and therefore is read-only.</summary>
    public bool ReadOnlyAllowed { get; init; }

    /// <summary>Credentials to authenticate with, sent first on every new connection.</summary>
    public IReadOnlyList<AuthInfo> Auth { get; init; } = [];

    /// <summary>
    /// The settings for TLS; null for a connection without it. If they name no target host, the certificate is checked against the server's
    /// name.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>
    /// Opens the connection to a host and port, for instance through a tunnel; null for a TCP socket. TLS runs on top of it.
    /// </summary>
    public Func<string, int, CancellationToken, Task<Stream>>? ConnectCallback { get; init; }

    /// <summary>Whether to repeat pending reads after a reconnect, at most eight times. Writes are never repeated.</summary>
    public bool RetryReads { get; init; } = true;

    /// <summary>
    /// Whether the client begins a new session when its session has expired. In between, its state is <see
    /// cref="ConnectionState.Expired"/>, and afterwards <see cref="CoordinationClient.SessionId"/> is different. The client sets its
    /// watches again. Ephemeral znodes are gone, and so is everything held by them, such as locks: each <see
    /// cref="Recipes.LockHandle.LostToken"/> is canceled. Waiting writes fail with <see cref="SessionExpiredException"/>.
    /// </summary>
    public bool RenewSession { get; init; }

    /// <summary>How many requests may wait or be in progress; further calls wait until one of them ends.</summary>
    public int MaxOutstandingRequests { get; init; } = 4096;

    /// <summary>
    /// The maximum size of a response, in bytes. A list of children may be much longer than a server's limit for requests, so the default
    /// is more than a server can send. The client allocates memory as the bytes arrive, not by the announced length.
    /// </summary>
    public int MaxFrameBytes { get; init; } = Array.MaxLength;

    /// <summary>The clock; tests can replace it.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Receives log messages about connections; null for none.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>Makes the order of servers and the random delays repeatable, for tests.</summary>
    public int? Seed { get; init; }

    /// <summary>Reads a connect string: <c>a:2181,b,[::1]:2181/chroot</c>.</summary>
    /// <exception cref="FormatException">The text is not a connect string; the message says why.</exception>
    public static CoordinationClientOptions Parse(string connectString) => ConnectString.Parse(connectString);
}

/// <summary>Credentials for the servers, for example the scheme <c>digest</c> with <c>name:password</c> in UTF-8.</summary>
public sealed record AuthInfo(string Scheme, ReadOnlyMemory<byte> Proof)
{
    /// <summary>Credentials with a user name and a password.</summary>
    public static AuthInfo Digest(string name, string password) => new("digest", System.Text.Encoding.UTF8.GetBytes($"{name}:{password}"));

    /// <summary>Returns only the scheme, because the rest is secret.</summary>
    public override string ToString() => Scheme;
}

using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Coordination;

/// <summary>How a member serves clients of ZooKeeper's protocol.</summary>
public sealed record CoordinationOptions
{
    /// <summary>This member of the group.</summary>
    public required ulong MemberId { get; init; }

    /// <summary>The client address; null serves no clients, but the member still takes part in the group.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>The host that is advertised to clients; null uses the address of <see cref="Listen"/>.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>
    /// Whether reads are never stale, as if each followed a <c>sync</c> (Chubby's rule); a session may choose for itself.
    /// </summary>
    public bool LinearizableReads { get; init; }

    /// <summary>Returns the TLS options for each connection, given the local address that it arrived on; null for plaintext.</summary>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>Whether a verified certificate belongs to a superuser.</summary>
    public Func<X509Certificate2, bool> IsSuperuser { get; init; } = static _ => false;

    /// <summary>A znode whose children only superusers may create, change or delete through this member; null for none.</summary>
    public string? ReservedParent { get; init; }

    /// <summary>Whether passwords are accepted on unencrypted connections.</summary>
    public bool AllowPasswordsInClear { get; init; }

    /// <summary>The passwords for SASL (DIGEST-MD5) authentication; null disables SASL.</summary>
    public IReadOnlyDictionary<string, string>? SaslUsers { get; init; }

    /// <summary>The audit log file for the writes of this member's clients; null for none.</summary>
    public string? AuditFile { get; init; }

    /// <summary>The enabled four-letter words.</summary>
    public IReadOnlySet<string> Words { get; init; } = DefaultWords;

    /// <summary>Connections that one address may have; 0 for no limit.</summary>
    public int MaxConnectionsPerAddress { get; init; } = 60;

    /// <summary>The maximum request size, in bytes (ZooKeeper's <c>jute.maxbuffer</c>); 1,024 to <see cref="BufferBytesLimit"/>.</summary>
    public int MaxBufferBytes { get; init; } = Jute.JuteFrame.DefaultMaxBytes;

    /// <summary>
    /// The upper limit of <see cref="MaxBufferBytes"/>: with its overhead, a request must fit into one 4 MiB entry of the managers' log.
    /// </summary>
    public const int BufferBytesLimit = (4 * 1024 * 1024) - 1024;

    /// <summary>The lower limit: a connect request must fit.</summary>
    public const int MinBufferBytes = 1024;

    /// <summary>Whether hard quotas refuse writes while this member leads (ZooKeeper's <c>enforceQuota</c>).</summary>
    public bool EnforceQuotas { get; init; }

    /// <summary>The default words: those that show a member's health and nothing about its clients.</summary>
    public static IReadOnlySet<string> DefaultWords { get; } = new HashSet<string> { "srvr", "ruok", "isro", "mntr" };

    /// <summary>All supported four-letter words.</summary>
    public static IReadOnlySet<string> AllWords => Serving.FourLetterWords.All;
}

using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Security;
using Skep.Coordination;
using Skep.Node.Addresses;

namespace Skep.Node.Services.Coordination;

/// <summary>Coordination's flags: declared here, checked, and made the options of the service.</summary>
internal static class CoordinationFlags
{
    private const string Sequential = "sequential";
    private const string Linearizable = "linearizable";

    /// <summary>Where clients are served.</summary>
    public static readonly Option<string> Address = Flag.Text(
        "--coordination", "Serve ZooKeeper clients while this node is a manager, at host:port, or at a port of 127.0.0.1");
    private static readonly Option<string> Reads = Flag.Text(
        "--coordination-reads",
        "Consistency of ZooKeeper clients' reads: sequential (the state of the manager that is asked) or linearizable (all changes "
        + "committed before the read)",
        "sequential");
    /// <summary>Whether clients are served by TLS with the cluster's certificates.</summary>
    public static readonly Option<bool> Tls = new("--coordination-tls")
    {
        Description =
            "Serve ZooKeeper clients over TLS, with this node's certificate of the cluster; a client may send a certificate, which must "
            + "be signed by the cluster's root CA",
    };
    private static readonly Option<string> Certificate = Flag.FilePath(
        "--coordination-tls-cert", "Serve ZooKeeper clients over TLS, with the certificate in this PEM file");
    private static readonly Option<string> Key = Flag.FilePath(
        "--coordination-tls-key", "PEM file with the private key of that certificate");
    private static readonly Option<string> Authority = Flag.FilePath(
        "--coordination-tls-ca", "PEM file with the root certificates to check clients' certificates against");
    private static readonly Option<bool> Insecure = new("--coordination-insecure")
    {
        Description =
            "Serve ZooKeeper clients without TLS on addresses other than the loopback, too: others on the network can "
            + "read passwords and data",
    };
    private static readonly Option<string> Words = Flag.Text(
        "--coordination-words", "Four-letter words that the server answers, separated by commas; * for all");
    private static readonly Option<int?> MaxConnectionsPerAddress = Flag.Count(
        "--coordination-max-connections-per-address", "Maximum number of ZooKeeper connections from one address; 0 for no limit");
    private static readonly Option<bool> EnforceQuotas = new("--coordination-enforce-quotas")
    {
        Description =
            "Refuse writes of ZooKeeper clients that exceed a hard quota, while this manager leads (ZooKeeper's enforceQuota); give "
            + "all managers the same",
    };
    private static readonly Option<int?> MaxBufferBytes = Flag.Count(
        "--coordination-max-buffer-bytes",
        "Longest request that a ZooKeeper client may send (ZooKeeper's jute.maxbuffer): 1024 to 4193280, 1048575 if not given; give "
        + "all managers the same");

    /// <summary>The file of the audit log.</summary>
    public static readonly Option<string> Audit = Flag.FilePath(
        "--coordination-audit",
        "File to log writes and attempted writes of ZooKeeper clients in, one line each, in the format of ZooKeeper's audit log");
    private static readonly Option<string> SaslUsers = Flag.FilePath(
        "--coordination-sasl-users",
        "File with the users that may authenticate by SASL (DIGEST-MD5), as name:password lines; give all managers the same");

    /// <summary>All flags, in the order in which the help text has them.</summary>
    public static IReadOnlyList<Option> All =>
    [
        Address, Reads, Tls, Certificate, Key, Authority, Insecure, Words, MaxConnectionsPerAddress, MaxBufferBytes, EnforceQuotas,
        SaslUsers, Audit,
    ];

    /// <summary>The address where clients are served; null if the flags ask for no coordination.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static IPEndPoint? Listen(ParseResult flags) => flags.GetValue(Address) is { } text ? Endpoint(text) : null;

    /// <summary>Whether clients are served over TLS.</summary>
    public static bool HasTls(ParseResult flags) => flags.GetValue(Tls) || flags.GetValue(Certificate) is not null;

    /// <summary>Reads the flags and the files that they name.</summary>
    /// <param name="flags">The command line.</param>
    /// <param name="member">This member of the group.</param>
    /// <param name="clusterTls">TLS by the cluster's own certificates; null where the flags are only checked.</param>
    /// <exception cref="NodeStartException">A flag is wrong, or does not go with another.</exception>
    public static CoordinationOptions Read(
        ParseResult flags, ulong member = 0, Func<IPAddress, SslServerAuthenticationOptions>? clusterTls = null)
    {
        bool linearizable = flags.GetValue(Reads) switch
        {
            Sequential => false,
            Linearizable => true,
            string other => throw new NodeStartException(
                $"--coordination-reads {other}: expected {Sequential} (a member answers from what it has) or {Linearizable} (it "
                + "asks the leader first)"),
            null => false,
        };
        CheckCompany(flags);
        Func<IPAddress, SslServerAuthenticationOptions>? own =
            PathIn(flags, Certificate) is { } certificate && PathIn(flags, Key) is { } key
                ? CertificateFiles.Load("--coordination", certificate, key, PathIn(flags, Authority))
                : null;
        IPEndPoint? listen = Listen(flags);
        if (listen is not null && !IPAddress.IsLoopback(listen.Address)
            && own is null && !flags.GetValue(Tls) && !flags.GetValue(Insecure))
        {
            throw new NodeStartException(
                $"--coordination {flags.GetValue(Address)}: without TLS it is served on the loopback only; add --coordination-tls, or "
                + "--coordination-tls-cert and --coordination-tls-key, or --coordination-insecure where the network is trusted");
        }
        var read = new CoordinationOptions
        {
            MemberId = member,
            Listen = listen,
            LinearizableReads = linearizable,
            Tls = own ?? (flags.GetValue(Tls) ? clusterTls : null),
            AllowPasswordsInClear = flags.GetValue(Insecure),
            EnforceQuotas = flags.GetValue(EnforceQuotas),
            AuditFile = flags.GetValue(Audit),
            SaslUsers = flags.GetValue(SaslUsers) is { } users ? SaslUsersFile.Read(users) : null,
        };
        return read with
        {
            Words = flags.GetValue(Words) is { } words ? ParseWords(words) : read.Words,
            MaxConnectionsPerAddress = flags.GetValue(MaxConnectionsPerAddress) ?? read.MaxConnectionsPerAddress,
            MaxBufferBytes = flags.GetValue(MaxBufferBytes) ?? read.MaxBufferBytes,
        };
    }

    private static void CheckCompany(ParseResult flags)
    {
        bool isCertificateGiven = flags.GetValue(Certificate) is not null, isKeyGiven = flags.GetValue(Key) is not null;
        (Option Flag, bool IsGiven)[] needing =
        [
            (Tls, flags.GetValue(Tls)),
            (Certificate, isCertificateGiven),
            (Key, isKeyGiven),
            (Authority, flags.GetValue(Authority) is not null),
            (Insecure, flags.GetValue(Insecure)),
            (Audit, flags.GetValue(Audit) is not null),
            (SaslUsers, flags.GetValue(SaslUsers) is not null),
        ];
        if (flags.GetValue(Address) is null && Array.Find(needing, static f => f.IsGiven).Flag is { } lone)
        {
            throw new NodeStartException(
                $"{lone.Name} needs --coordination: say where clients are served, for instance --coordination 2181");
        }
        if (isCertificateGiven != isKeyGiven)
        {
            throw new NodeStartException(
                "--coordination-tls-cert and --coordination-tls-key go together: give the certificate and its private key");
        }
        if (flags.GetValue(Authority) is not null && !isCertificateGiven)
        {
            throw new NodeStartException(
                "--coordination-tls-ca needs --coordination-tls-cert and --coordination-tls-key: with --coordination-tls clients' "
                + "certificates must lead to the cluster's own root");
        }
        if (flags.GetValue(Tls) && isCertificateGiven)
        {
            throw new NodeStartException(
                "--coordination-tls and --coordination-tls-cert do not go together: present the cluster's certificate or your own");
        }
        if (flags.GetValue(Audit) is { } audit
            && (Directory.Exists(audit) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(audit)))))
        {
            throw new NodeStartException($"--coordination-audit {audit}: expected a file in a folder that is there");
        }
        if (flags.GetValue(MaxBufferBytes) is { } bytes
            && bytes is < CoordinationOptions.MinBufferBytes or > CoordinationOptions.BufferBytesLimit)
        {
            throw new NodeStartException(
                $"--coordination-max-buffer-bytes {bytes}: expected {CoordinationOptions.MinBufferBytes} "
                + $"to {CoordinationOptions.BufferBytesLimit}: a request is kept in one piece of at most 4 MiB in the managers' log");
        }
    }

    private static string? PathIn(ParseResult flags, Option<string> flag) =>
        flags.GetValue(flag) is { } path ? Path.GetFullPath(path) : null;

    /// <summary>The names and addresses that the flags give this manager.</summary>
    public static IReadOnlyCollection<string> HostsOf(NodeOptions options, string advertisedHost)
    {
        string listen = options.ServiceFlags.GetValue(Address) ?? "";
        return ClusterTls.Hosts(advertisedHost, listen[..Math.Max(0, listen.LastIndexOf(':'))], options.Hostname);
    }

    private static IPEndPoint Endpoint(string text) => ListenAddress.ParseOrLoopback(text, Address.Name, usualPort: 2181);

    private static IReadOnlySet<string> ParseWords(string text)
    {
        const string All = "*";
        string[] words = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (Array.Find(words, static w => w != All && !CoordinationOptions.AllWords.Contains(w)) is { } wrong)
        {
            throw new NodeStartException(
                $"--coordination-words {text}: \"{wrong}\" is none of "
                + $"{string.Join(", ", CoordinationOptions.AllWords.Order(StringComparer.Ordinal))}, or * for all");
        }
        return words.Contains(All) ? CoordinationOptions.AllWords : words.ToHashSet(StringComparer.Ordinal);
    }
}

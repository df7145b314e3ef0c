using System.CommandLine;
using System.Globalization;
using System.Net;
using Skep.Api;
using Skep.Node.Addresses;

namespace Skep.Node.Services.Streams;

/// <summary>The flags of a node that is a broker: declared here, and checked.</summary>
internal static class StreamsFlags
{
    /// <summary>Where clients are served.</summary>
    public static readonly Option<string> Address = Flag.Text(
        "--streams", "Serve Kafka clients on this node, at host:port, or at a port of 127.0.0.1 for this machine's clients");

    /// <summary>Whether clients are served by TLS with the cluster's certificates.</summary>
    public static readonly Option<bool> Tls = new("--streams-tls")
    {
        Description =
            "Serve Kafka clients over TLS, with this node's certificate of the cluster; clients must expect the node's id as its name",
    };

    /// <summary>Where records are kept.</summary>
    public static readonly Option<string> Directory = Flag.FilePath(
        "--streams-dir", "Folder for the records of Kafka clients; streams in the state directory if not given");

    /// <summary>Where other brokers are served.</summary>
    public static readonly Option<string> Peers = Flag.Text(
        "--streams-peers",
        "Address at which other nodes copy records from this one, by TLS with the cluster's certificates",
        "0.0.0.0:4243");

    /// <summary>What clients are told.</summary>
    public static readonly Option<string> Advertise = Flag.Text(
        "--streams-advertise",
        "Host, or host:port, that Kafka clients are told for this node; this machine's address and the port of --streams if not given");

    /// <summary>The place of the machine.</summary>
    public static readonly Option<string> Rack = Flag.Text(
        "--streams-rack", "Place of this machine, such as a rack or zone: copies of a partition are spread over several");

    /// <summary>How fast partitions that move here are copied.</summary>
    public static readonly Option<string> MoveRate = Flag.Text(
        "--streams-move-rate",
        "Most bytes a second that this node copies of partitions that move to it, such as 50MiB; in-sync copies and clients have no bound",
        "50MiB");

    /// <summary>How fast the logs are verified in the background.</summary>
    public static readonly Option<string> ScrubRate = Flag.Text(
        "--streams-scrub-rate", "Bytes per second at which this node verifies its records in the background; 0 turns that off", "16MiB");

    /// <summary>When lost copies are replaced.</summary>
    public static readonly Option<string> ReplaceAfter = Flag.Text(
        "--streams-replace-after",
        "Time after which the managers make the copies of a node that does not answer anew on others; give it to every manager",
        "10m");
    private static readonly Option<string> Certificate = Flag.FilePath(
        "--streams-tls-cert", "Serve Kafka clients over TLS, with the certificate in this PEM file");
    private static readonly Option<string> Key = Flag.FilePath("--streams-tls-key", "PEM file with the private key of that certificate");
    private static readonly Option<string> Authority = Flag.FilePath(
        "--streams-tls-ca", "PEM file with the root certificates of clients; the name in a client's certificate is that of its user");
    private static readonly Option<bool> Login = new("--streams-login")
    {
        Description = "Close connections of Kafka clients that neither log in nor show a certificate with a user's name",
    };
    private static readonly Option<bool> Insecure = new("--streams-insecure")
    {
        Description =
            "Serve Kafka clients without TLS on addresses other than the loopback, too: others on the network can read and write records",
    };

    /// <summary>All flags, in the order in which the help text has them.</summary>
    public static IReadOnlyList<Option> All =>
        [Address, Tls, Certificate, Key, Authority, Login, Insecure, Advertise, Peers, Directory, Rack, MoveRate, ScrubRate, ReplaceAfter];

    /// <summary>The address where clients are served; null if this node is no broker.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static IPEndPoint? Listen(ParseResult flags) => flags.GetValue(Address) is { } text ? Endpoint(text) : null;

    /// <summary>Where this machine's programs reach the broker, host:port; null if this node is none.</summary>
    /// <exception cref="NodeStartException">The address is wrong.</exception>
    public static string? AddressHere(ParseResult flags) => Listen(flags) is not { } listen ? null
        : listen.Address.Equals(IPAddress.Any) ? $"{IPAddress.Loopback}:{listen.Port}"
        : listen.Address.Equals(IPAddress.IPv6Any) ? $"[{IPAddress.IPv6Loopback}]:{listen.Port}"
        : listen.ToString();

    /// <summary>The host and port that clients are told; null for each that is not given.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static (string? Host, int? Port) Advertised(ParseResult flags)
    {
        if (flags.GetValue(Advertise) is not { Length: > 0 } text)
        {
            return default;
        }

        // An IPv6 address needs brackets to have a port.
        int colon = text.LastIndexOf(':');
        bool hasPort = colon >= 0 && (colon == text.IndexOf(':', StringComparison.Ordinal) || text[..colon].EndsWith(']'));
        string host = hasPort ? text[..colon] : text;
        ushort port = 0;
        return Uri.CheckHostName(host) != UriHostNameType.Unknown
            && (!hasPort || (ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out port) && port > 0))
            ? (host, hasPort ? port : null)
            : throw new NodeStartException(
                $"--streams-advertise {text}: expected a host or host:port, for instance kafka.example.com:9092");
    }

    /// <summary>TLS with the user's own certificate; null where none is given.</summary>
    /// <exception cref="NodeStartException">A file is wrong.</exception>
    public static Func<IPAddress, System.Net.Security.SslServerAuthenticationOptions>? OwnTls(ParseResult flags) =>
        flags.GetValue(Certificate) is { } certificate && flags.GetValue(Key) is { } key
            ? CertificateFiles.Load("--streams", Path.GetFullPath(certificate), Path.GetFullPath(key), flags.GetValue(Authority))
            : null;

    /// <summary>Whether clients must say who they are.</summary>
    public static bool ClientsMustLogIn(ParseResult flags) => flags.GetValue(Login);

    /// <summary>The bytes a second at which partitions that move here are copied.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static long MoveBytesPerSecond(ParseResult flags) =>
        ByteSizes.TryParse(flags.GetValue(MoveRate)!, out long bytes) && bytes > 0
            ? bytes
            : throw new NodeStartException(
                $"--streams-move-rate {flags.GetValue(MoveRate)}: expected the bytes of a second, for instance 50MiB");

    /// <summary>The bytes per second at which the logs are verified.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static long ScrubBytesPerSecond(ParseResult flags) =>
        ByteSizes.TryParse(flags.GetValue(ScrubRate)!, out long bytes) && bytes >= 0
        ? bytes
        : throw new NodeStartException($"--streams-scrub-rate {flags.GetValue(ScrubRate)}: expected bytes per second, for instance 16MiB");

    /// <summary>The time after which lost copies are replaced.</summary>
    /// <exception cref="NodeStartException">It is wrong.</exception>
    public static TimeSpan TimeToReplace(ParseResult flags)
    {
        string text = flags.GetValue(ReplaceAfter)!;
        try
        {
            return GoDuration.Parse(text).ToTimeSpan() is { Ticks: > 0 } time ? time : throw new FormatException("it must be above zero");
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--streams-replace-after {text}: {e.Message}; expected a time, for instance 10m");
        }
    }

    /// <exception cref="NodeStartException">A flag is wrong, or does not go with another.</exception>
    public static void Check(ParseResult flags)
    {
        _ = TimeToReplace(flags);
        _ = MoveBytesPerSecond(flags);
        _ = ScrubBytesPerSecond(flags);
        _ = Advertised(flags);
        Option? lone = All.Except([Address, Peers, ReplaceAfter]).FirstOrDefault(f => flags.GetResult(f) is { Implicit: false });
        IPEndPoint? listen = Listen(flags);
        if (listen is null)
        {
            if (lone is not null)
            {
                throw new NodeStartException(
                    $"{lone.Name} needs --streams: say where Kafka clients are served, for instance --streams 9092");
            }

            return;
        }

        _ = ListenAddress.Parse(flags.GetValue(Peers)!, Peers.Name);
        if (flags.GetValue(Certificate) is null != flags.GetValue(Key) is null)
        {
            throw new NodeStartException("--streams-tls-cert and --streams-tls-key go together: give the certificate and its private key");
        }

        if (flags.GetValue(Tls) && flags.GetValue(Certificate) is not null)
        {
            throw new NodeStartException(
                "--streams-tls and --streams-tls-cert do not go together: present the cluster's certificate or your own");
        }

        if (!IPAddress.IsLoopback(listen.Address) && OwnTls(flags) is null && !flags.GetValue(Tls) && !flags.GetValue(Insecure))
        {
            throw new NodeStartException(
                $"--streams {flags.GetValue(Address)}: without TLS it is served on the loopback only; add --streams-tls, or "
                + "--streams-tls-cert and --streams-tls-key, or --streams-insecure where the network is trusted");
        }
    }

    private static IPEndPoint Endpoint(string text) => ListenAddress.ParseOrLoopback(text, Address.Name, usualPort: 9092);
}

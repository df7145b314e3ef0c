using System.CommandLine;
using System.Globalization;
using System.Net;
using Skep.Api;
using Skep.Node.Addresses;
using Skep.Streams.Metadata;

namespace Skep.Node.Services.Streams;

/// <summary>The flags of the Kafka-compatible service.</summary>
internal static class StreamsFlags
{
    public static readonly ListenerFlags Listener = ListenerFlags.WithExplicitTls(
        "--streams",
        9092,
        "Run a Kafka-compatible broker on this node, at PORT (on 127.0.0.1) or HOST:PORT",
        tlsHelp: "Use TLS with this node's certificate. Clients must expect the node ID as the server name",
        clientCaHelp: "PEM file with the CA certificates that verify client certificates. The certificate's name is the user name");

    public static readonly Option<bool> Login = Flag.Switch(
        "--streams-login", "Require clients to authenticate, with SASL or a client certificate", "--streams-require-auth");
    public static readonly Option<string> Advertise = Flag.Text(
        "--streams-advertise", "Host or host:port advertised to clients (default: this machine's address and the port of --streams)");
    public static readonly Option<string> Directory = Flag.FilePath(
        "--streams-dir", "Data directory of the broker (default: streams in the state directory)");
    public static readonly Option<string> Rack = Flag.Text(
        "--streams-rack", "Rack or zone of this broker. The replicas of a partition are spread across racks");

    private static readonly Option<string> Peers = Flag.Text(
        "--streams-peers", "Listen address for replication between brokers, over mutual TLS", "0.0.0.0:4243", "--streams-replication-addr");
    private static readonly Option<string> MoveRate = Flag.Text(
        "--streams-move-rate",
        "Maximum bytes per second for partitions that are reassigned to this broker. In-sync replicas and clients are not throttled",
        "50MiB");
    private static readonly Option<string> ScrubRate = Flag.Text(
        "--streams-scrub-rate", "Bytes per second at which stored records are verified in the background; 0 to disable", "16MiB");
    private static readonly Option<string> CompactionRate = Flag.Text(
        "--streams-compaction-rate", "Maximum bytes per second that log compaction reads and writes, together", "32MiB");
    private static readonly Option<string> ReplaceAfter = Flag.Text(
        "--streams-replace-after", "Re-replicate an unreachable broker's partitions after this time. Set it on all managers", "10m");

    public static readonly ServiceDefinition Service = new(
        "Streams (Kafka)", [.. Listener.All, Login, Advertise, Peers, Directory, Rack, MoveRate, ScrubRate, CompactionRate, ReplaceAfter],
        Check, Ports)
    {
        Labels = Labels,
        TaskEnvironment = static flags => Listener.Listen(flags) is { } listen ? [$"{StreamsLabel.Variable}={FromHere(listen)}"] : [],
        CreateOnNode = static node => Listener.Listen(node.Options.ServiceFlags) is { } listen ? new BrokerOnNode(node, listen) : null,
    };

    /// <summary>The listen address for other brokers.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static IPEndPoint ListenPeers(ParseResult flags) => ListenAddress.Parse(flags.GetValue(Peers)!, Peers.Name);

    /// <summary>The advertised host and port; each is null if it is not set.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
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
                $"--streams-advertise {text}: expected a host or host:port, for example kafka.example.com:9092");
    }

    /// <summary>The rate limit for partitions that are reassigned to this broker.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static long MoveBytesPerSecond(ParseResult flags) =>
        ByteSizes.TryParse(flags.GetValue(MoveRate)!, out long bytes) && bytes > 0
            ? bytes
            : throw new NodeStartException(
                $"--streams-move-rate {flags.GetValue(MoveRate)}: expected bytes per second, for example 50MiB");

    /// <summary>The bytes per second at which the logs are verified.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static long ScrubBytesPerSecond(ParseResult flags) =>
        ByteSizes.TryParse(flags.GetValue(ScrubRate)!, out long bytes) && bytes >= 0
        ? bytes
        : throw new NodeStartException($"--streams-scrub-rate {flags.GetValue(ScrubRate)}: expected bytes per second, for example 16MiB");

    public static long CompactionBytesPerSecond(ParseResult flags) =>
        ByteSizes.TryParse(flags.GetValue(CompactionRate)!, out long bytes) && bytes > 0
            ? bytes
            : throw new NodeStartException(
                $"--streams-compaction-rate {flags.GetValue(CompactionRate)}: expected bytes per second, for example 32MiB");

    /// <summary>The time after which lost replicas are replaced.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public static TimeSpan TimeToReplace(ParseResult flags)
    {
        string text = flags.GetValue(ReplaceAfter)!;
        try
        {
            return GoDuration.Parse(text).ToTimeSpan() is { Ticks: > 0 } time ? time : throw new FormatException("it must be positive");
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"--streams-replace-after {text}: {e.Message}; expected a duration, for example 10m");
        }
    }

    private static void Check(ParseResult flags)
    {
        _ = (TimeToReplace(flags), MoveBytesPerSecond(flags), ScrubBytesPerSecond(flags), CompactionBytesPerSecond(flags));
        _ = (Advertised(flags), Ports(flags));
        Listener.RejectTwoCertificates(flags);
        Listener.Check(flags, Service.Flags.Except([Peers, ReplaceAfter]));
    }

    private static ServicePort[] Ports(ParseResult flags) => Listener.Listen(flags) is null
        ? []
        : [.. Listener.Ports(flags, isForManagersOnly: false), new(Peers.Name, ListenPeers(flags), IsForManagersOnly: false)];

    // Managers need the feature level even if they are not brokers.
    private static IEnumerable<KeyValuePair<string, string>> Labels(NodeOptions node)
    {
        yield return new(StreamsLabel.Level, $"{StreamsLevel.Supported}");
        if (Listener.Listen(node.ServiceFlags) is not null)
        {
            yield return new(StreamsLabel.OfNode, "yes");
        }
    }

    private static string FromHere(IPEndPoint listen) =>
        listen.Address.Equals(IPAddress.IPv6Any) ? $"[{IPAddress.IPv6Loopback}]:{listen.Port}" : ListenAddress.FromHere(listen);
}

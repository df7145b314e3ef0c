using System.Net;
using System.Net.Security;

namespace Skep.Kafka.Client;

/// <summary>How a <see cref="KafkaClient"/> connects to brokers.</summary>
/// <param name="ClientId">The client ID in each request.</param>
/// <param name="Servers">The bootstrap servers, tried in this order.</param>
public sealed record KafkaClientOptions(string ClientId, IReadOnlyList<DnsEndPoint> Servers)
{
    /// <summary>Opens a stream to a host and port through a tunnel such as ssh; null for direct TCP connections.</summary>
    public Func<string, int, Stream>? Tunnel { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns new TLS options for each connection, or null for plaintext.</summary>
    public Func<SslClientAuthenticationOptions?> Tls { get; init; } = static () => null;

    public SaslLogin? Login { get; init; }

    /// <summary>Turns the reason why the first server was unreachable into the error message, which can add advice.</summary>
    public Func<string, string> DescribeUnreachable { get; init; } = static reason => $"no broker is reachable: {reason}";
}

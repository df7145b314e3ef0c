using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using Skep.Identity.Certificates;
using Skep.Linux;

namespace Skep.Identity.Tls;

/// <summary>Creates gRPC channels to a manager's remote port.</summary>
public static class ManagerChannel
{
    /// <summary>More than any message needs; the largest are task lists and snapshots.</summary>
    public const int MaxReceiveSizeBytes = 128 * 1024 * 1024;

    /// <summary>Certificates and root CAs are much smaller; a manager that is not trusted yet may not send more.</summary>
    private const int MaxCertificateReceiveSizeBytes = 1024 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Creates a channel that authenticates as this node. After a renewal, new connections use the new certificate; open streams continue
    /// with the old one.
    /// </summary>
    /// <param name="source">The identity of this node.</param>
    /// <param name="address">host:port of the manager.</param>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static GrpcChannel As(NodeIdentitySource source, string address)
    {
        EndPoint endpoint = ParseAddress(address);
        return Open(
            new IdentityFollowingHandler(source, id => Handler(ClientTls.As(id), endpoint)), RoleNames.Manager, MaxReceiveSizeBytes);
    }

    /// <summary>
    /// Creates an HTTP client that authenticates as this node, to forward requests; the expected name is that of managers.
    /// </summary>
    /// <param name="source">The identity of this node.</param>
    /// <param name="address">host:port of the manager.</param>
    /// <param name="pings">Whether a manager that does not respond for a few seconds ends all calls.</param>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static HttpMessageInvoker InvokerAs(NodeIdentitySource source, string address, bool pings = true)
    {
        EndPoint endpoint = ParseAddress(address);
        return new HttpMessageInvoker(new IdentityFollowingHandler(source, id => Handler(ClientTls.As(id), endpoint, pings)));
    }

    /// <summary>Creates a channel without a client certificate, to a manager that issues certificates.</summary>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static GrpcChannel Joining(RootCa root, string address) =>
        Open(Handler(ClientTls.Joining(root), ParseAddress(address)), RoleNames.Authority);

    /// <summary>Creates a channel with this certificate, to a manager that issues certificates.</summary>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static GrpcChannel Renewing(NodeIdentity identity, string address) =>
        Open(Handler(ClientTls.As(identity), ParseAddress(address)), RoleNames.Manager);

    /// <summary>Creates a channel to a server that is not checked. Nothing that it sends may be trusted without another check.</summary>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static GrpcChannel Unverified(string address)
    {
        EndPoint endpoint = ParseAddress(address);
        return Open(Handler(ClientTls.Unverified(), endpoint), endpoint is IPEndPoint { AddressFamily: AddressFamily.InterNetworkV6 } six
            ? $"[{six.Address}]:{six.Port}"
            : address);
    }

    /// <summary>Parses host:port; IPv6 addresses need brackets.</summary>
    /// <exception cref="FormatException">The text does not have this form.</exception>
    public static EndPoint ParseAddress(string address)
    {
        int colon = address.LastIndexOf(':');
        if (colon > 0
            && int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port is > 0 and <= IPEndPoint.MaxPort)
        {
            string host = address[..colon].TrimStart('[').TrimEnd(']');
            if (IPAddress.TryParse(host, out IPAddress? ip))
            {
                return new IPEndPoint(ip, port);
            }

            if (Uri.CheckHostName(host) == UriHostNameType.Dns)
            {
                return new DnsEndPoint(host, port);
            }
        }

        throw new FormatException($"invalid manager address \"{address}\": expected host:port, for example 10.0.0.1:4242");
    }

    private static AlpnTolerantHandler Handler(SslClientAuthenticationOptions tls, EndPoint endpoint, bool pings = false) => new(
        Sockets(tls, async (_, ct) => await ConnectAsync(endpoint, ct), pings),
        () => Sockets(
            tls, async (context, ct) => await SecureAsync(await ConnectAsync(endpoint, ct), tls, context.DnsEndPoint.Host, ct), pings));

    // Pings detect a manager that does not respond. They are sent only to Skep's managers: Go's servers disconnect clients that ping often,
    // and a node's heartbeats have the same effect there.
    private static SocketsHttpHandler Sockets(
        SslClientAuthenticationOptions tls,
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect,
        bool pings) => new()
        {
            KeepAlivePingDelay = pings ? PingDelay : Timeout.InfiniteTimeSpan,
            KeepAlivePingTimeout = PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            SslOptions = tls,
            ConnectTimeout = ConnectTimeout,
            UseProxy = false,
            EnableMultipleHttp2Connections = true,
            ConnectCallback = connect,
        };

    internal static async Task<NetworkStream> ConnectAsync(EndPoint endpoint, CancellationToken ct)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, ct);
            SilentPeers.Fail(socket);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<Stream> SecureAsync(Stream plain, SslClientAuthenticationOptions tls, string name, CancellationToken ct)
    {
        var secure = new SslStream(plain);
        try
        {
            await secure.AuthenticateAsClientAsync(ClientTls.WithName(tls, name), ct);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync();
            throw;
        }
    }

    // TLS requests and checks the name in the URI; the handler decides which address to connect to.
    private static GrpcChannel Open(
        HttpMessageHandler handler, string authority, int maxReceiveSizeBytes = MaxCertificateReceiveSizeBytes) =>
        GrpcChannel.ForAddress($"https://{authority}", new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = maxReceiveSizeBytes,
            MaxSendMessageSize = null,
        });
}

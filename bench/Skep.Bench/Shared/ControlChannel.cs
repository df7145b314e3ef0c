using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;

namespace Skep.Bench.Shared;

/// <summary>gRPC channels to a manager's control socket.</summary>
internal static class ControlChannel
{
    /// <param name="socket">The socket's path.</param>
    /// <param name="tls">Docker Swarm's socket needs it.</param>
    /// <param name="manyConnections">One connection carries up to 100 concurrent calls, and queues the rest.</param>
    public static GrpcChannel Open(string socket, bool tls = false, bool manyConnections = false)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            EnableMultipleHttp2Connections = manyConnections,
            ConnectCallback = async (_, ct) =>
            {
                var unix = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await unix.ConnectAsync(new UnixDomainSocketEndPoint(socket), ct);
                var stream = new NetworkStream(unix, ownsSocket: true);
                return tls ? await SecureAsync(stream) : stream;
            },
        };
        return GrpcChannel.ForAddress(
            "http://localhost", new() { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = null });
    }

    private static async Task<Stream> SecureAsync(Stream plain)
    {
#pragma warning disable CA5359 // the socket is in the benchmark's own directory
        var secure = new SslStream(plain, leaveInnerStreamOpen: false, static (_, _, _, _) => true);
#pragma warning restore CA5359
        await secure.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        });
        return secure;
    }
}

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Skep.Node.Listeners;

/// <summary>
/// Assumes HTTP/2 for connections without ALPN. A SwarmKit node omits it after renewing its certificate (source: moby/swarmkit
/// ca/transport.go, loadNewTLSConfig), and Kestrel would close the connection.
/// </summary>
internal static class AssumedHttp2
{
    private static readonly ReadOnlyMemory<byte> Http2 = "h2"u8.ToArray();

    /// <summary>Put after <c>UseHttps</c> on a listener that speaks nothing else.</summary>
    public static IConnectionBuilder UseAssumedHttp2(this IConnectionBuilder listener) => listener.Use(next => connection =>
    {
        if (connection.Features.Get<ITlsApplicationProtocolFeature>() is not { ApplicationProtocol.IsEmpty: false })
        {
            connection.Features.Set<ITlsApplicationProtocolFeature>(new Assumed());
        }

        return next(connection);
    });

    private sealed class Assumed : ITlsApplicationProtocolFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol => Http2;
    }
}

using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Skep.Router.Serving;

/// <summary>Lets the HTTP listener also serve HTTP/2 with prior knowledge, as gRPC clients without TLS use it.</summary>
/// <remarks>Kestrel chooses between the versions only by ALPN, so a connection that starts with the preface gets these features.</remarks>
internal sealed class CleartextHttp2 : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    public X509Certificate2? ClientCertificate { get; set; }

    public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    public static async Task DetectAsync(ConnectionContext connection, TimeSpan idleTimeout, ConnectionDelegate next)
    {
        PipeReader input = connection.Transport.Input;
        CancellationToken stopping =
            connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        using (var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping))
        {
            timeout.CancelAfter(idleTimeout);
            try
            {
                ReadResult first = await input.ReadAsync(timeout.Token);
                if (first.Buffer.FirstSpan.StartsWith("PRI "u8))
                {
                    var features = new CleartextHttp2();
                    connection.Features.Set<ITlsConnectionFeature>(features);
                    connection.Features.Set<ITlsApplicationProtocolFeature>(features);
                }
                input.AdvanceTo(first.Buffer.Start);
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                // The client has left or stayed silent, or the router stops.
                return;
            }
        }
        await next(connection);
    }

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
}

using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Identity.Keys;
using Skep.Node.Forwarding;
using Skep.Node.Listeners;

namespace Skep.Node.Locking;

/// <summary>
/// A locked manager without its unlock key. It serves only the control socket, which reports the lock and accepts the key.
/// </summary>
internal static class LockedNode
{
    public const string Refusal =
        "this manager is locked; unlock it with: swarmctl cluster unlock (another manager's `swarmctl cluster unlock-key "
        + "default` shows the key)";

    private const int MaxMessageBytes = 4 * 1024;
    private const int MaxConnections = 100;

    private static readonly TimeSpan DisconnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Serves until it receives the correct key.</summary>
    /// <param name="group">The group that may use it beside the owner; null for none.</param>
    /// <param name="open">Opens the key file with a key.</param>
    /// <returns>The unlocked key file.</returns>
    /// <exception cref="NodeStartException">The socket cannot be bound.</exception>
    public static async Task<NodeKeyFile> WaitAsync(
        string controlSocket, string? group, Func<byte[], NodeKeyFile> open, ILoggerFactory logs, TimeProvider time, CancellationToken ct)
    {
        var attempts = new UnlockAttempts(open, time);
        var service = new UnlockingService(attempts);
        using X509Certificate2 certificate = MakeCertificate(time);
        await using WebApplication app = await StartAsync(controlSocket, group, service, certificate, logs, time);
        try
        {
            NodeKeyFile unlocked = await attempts.Unlocked.WaitAsync(ct);

            // An HTTP/2 client sends a ping while it reads the response, and fails the call if the socket is closed by then.
            await service.CallerDisconnected.WaitAsync(DisconnectTimeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            return unlocked;
        }
        finally
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            await app.StopAsync(timeout.Token);
        }
    }

    private static async Task<WebApplication> StartAsync(
        string controlSocket, string? group, UnlockingService service, X509Certificate2 certificate, ILoggerFactory logs, TimeProvider time)
    {
        ControlSocketFile.Prepare(controlSocket);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(service);
        builder.Services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = MaxMessageBytes);
        builder.WebHost.UseSockets(static sockets => sockets.CreateBoundListenSocket = ControlSocketFile.BindOwnerOnly);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.AllowAlternateSchemes = true;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.Http2.HeaderTableSize = 0;
            kestrel.ListenUnixSocket(controlSocket, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.Use(ControlSocketConnection.Middleware(() => Tls(certificate), time));
            });
        });
        WebApplication app = builder.Build();
        app.Use(
            static next => http => http.Request.Path.StartsWithSegments("/skep.v1.Unlocking", StringComparison.Ordinal)
                ? next(http)
                : RefuseAsync(http));
        app.MapGrpcService<UnlockingService>();
        try
        {
            await app.StartAsync();
        }
        catch (Exception e) when (e is IOException or SocketException or AddressInUseException)
        {
            await app.DisposeAsync();
            throw new NodeStartException($"cannot listen on --listen-control-api {controlSocket}: {e.Message}", e);
        }
        ControlSocketFile.Restrict(controlSocket, group);
        return app;
    }

    private static Task RefuseAsync(HttpContext http)
    {
        GrpcRefusal.Write(http, StatusCode.FailedPrecondition, Refusal);
        return Task.CompletedTask;
    }

    private static SslServerAuthenticationOptions Tls(X509Certificate2 certificate) => new()
    {
        ServerCertificate = certificate,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ApplicationProtocols = [SslApplicationProtocol.Http2],
    };

    // The node's own certificate is locked. Clients of the control socket accept any, because they trust the file's permissions.
    private static X509Certificate2 MakeCertificate(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=locked", key, HashAlgorithmName.SHA256);
        DateTimeOffset now = time.GetUtcNow();
        return request.CreateSelfSigned(now.AddDays(-1), now.AddYears(10));
    }
}

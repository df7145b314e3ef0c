using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Skep.Linux;
using Skep.V1;

namespace Skep.Router.Balancing;

/// <summary>From best to worst.</summary>
internal enum TaskHealth
{
    Healthy,
    Unresponsive,
    Unreachable,
}

/// <summary>No connection to a task could be made, so nothing was sent.</summary>
internal sealed class TaskUnreachableException(string message, Exception inner) : IOException(message, inner);

/// <summary>Connects to tasks, and probes them.</summary>
internal static class TaskConnector
{
    // It names no resource, so most servers respond without calling the application. Any response counts, also an error.
    private static readonly byte[] Probe = "OPTIONS * HTTP/1.1\r\nHost: localhost\r\nUser-Agent: skep-router\r\nConnection: close\r\n\r\n"u8
        .ToArray();

    /// <summary>A pool of connections that changes nothing in requests and responses.</summary>
    /// <param name="verifiesServer">False for a task: the router reaches it by its ID, and its certificate is usually self-signed.</param>
    public static SocketsHttpHandler CreatePool(Func<DnsEndPoint, CancellationToken, ValueTask<Stream>> connect, bool verifiesServer) =>
        new()
        {
            ConnectCallback = async (context, ct) => await connect(context.DnsEndPoint, ct) is var stream
                && context.InitialRequestMessage is { Version.Major: 1, RequestUri.Scheme: "http" } ? new TaskStream(stream) : stream,
            SslOptions = verifiesServer ? new() { CertificateChainPolicy = WithoutDownloads() } : Unverified(),
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ActivityHeadersPropagator = null,
            EnableMultipleHttp2Connections = true,
            PooledConnectionIdleTimeout = RouterLimits.TaskIdleTimeout,
            MaxResponseDrainSize = 0,
            RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        };

    /// <exception cref="TaskUnreachableException">It failed or timed out.</exception>
    public static async ValueTask<Stream> ConnectAsync(RouterOptions options, RouteTaskEntry task, int port, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(RouterLimits.ConnectTimeout, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        Stream? stream = null;
        try
        {
            stream = await options.Connect(task, port, either.Token);
            if (stream is NetworkStream { Socket: { ProtocolType: ProtocolType.Tcp } socket })
            {
                socket.NoDelay = true;
                SilentPeers.Tolerate(socket);
            }
            return stream;
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            stream?.Dispose();
            throw new TaskUnreachableException(
                e switch
                {
                    OperationCanceledException => $"connecting timed out after {RouterLimits.ConnectTimeout.TotalSeconds} s",
                    SocketException { SocketErrorCode: SocketError.ConnectionRefused } =>
                        $"the connection was refused; check that the task listens on port {port}, and on 0.0.0.0",
                    _ => $"cannot connect: {e.Message}",
                },
                e);
        }
    }

    public static async Task<(TaskHealth Health, string Problem)> ProbeAsync(RouterOptions options, RouteTaskEntry task, TaskPort port)
    {
        const string Closes = "it closes connections without a response";
        try
        {
            await using Stream plain = await ConnectAsync(options, task, port.Number, CancellationToken.None);
            using var timeout = new CancellationTokenSource(RouterLimits.ProbeTimeout, options.Time);
            await using SslStream? tls = port.IsTls ? new(plain) : null;
            await (tls?.AuthenticateAsClientAsync(Unverified(), timeout.Token) ?? Task.CompletedTask);
            Stream stream = tls ?? plain;
            await stream.WriteAsync(Probe, timeout.Token);
            return await stream.ReadAsync(new byte[1024], timeout.Token) > 0 ? (TaskHealth.Healthy, "") : (TaskHealth.Unresponsive, Closes);
        }
        catch (TaskUnreachableException e)
        {
            return (TaskHealth.Unreachable, e.Message);
        }
        catch (OperationCanceledException)
        {
            return (TaskHealth.Unresponsive, "it accepts connections but does not respond; it may be frozen or overloaded");
        }
        catch (AuthenticationException)
        {
            // It has responded, and may need a server name that only requests have.
            return (TaskHealth.Healthy, "");
        }
        catch (IOException)
        {
            return (TaskHealth.Unresponsive, Closes);
        }
    }

    [SuppressMessage("Security", "CA5359", Justification = "A task is identified by the path to it.")]
    private static SslClientAuthenticationOptions Unverified() => new()
    {
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
        CertificateChainPolicy = WithoutDownloads(),
    };

    // A certificate's URLs must not make the router connect anywhere.
    private static X509ChainPolicy WithoutDownloads() =>
        new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
}

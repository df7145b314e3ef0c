using System.Net.Http;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Linux;

namespace Swarmctl.Connection;

/// <summary>
/// The connection to a manager's control socket. Skep's managers accept plaintext HTTP/2, which connects fastest. Docker's and SwarmKit's
/// accept only TLS; their certificates need no check, because access to the socket's file is the proof.
/// </summary>
internal sealed class ControlConnection : IDisposable
{
    private readonly ManagerHandler _http;

    /// <param name="stale">Called with the reason when a response may be stale.</param>
    public ControlConnection(string socket, Action<string> stale)
        : this(new ManagerAddress(socket), stale)
    {
    }

    /// <param name="stale">Called with the reason when a response may be stale.</param>
    public ControlConnection(ManagerAddress address, Action<string> stale)
    {
        Address = address;
        string socket = address.Socket;
        HttpMessageHandler http = ConsoleHandler.IsFor(socket) ? new ConsoleHandler(address) : new SocketsHttpHandler
        {
            ConnectCallback = (_, ct) => OpenAsync(socket, Retries, ct),
            UseProxy = false,
            // No clean-up of idle connections: its timer would need a thread, and the process ends long before.
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            // The default of 64 KiB would make a display or a copy wait after each of its frames.
            InitialHttp2StreamWindowSize = 1024 * 1024,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
        };
        _http = new ManagerHandler(http, stale);
        Invoker = _http.CreateInvoker();
        Control = new Control.ControlClient(Invoker);
    }

    public ManagerAddress Address { get; }

    public string Socket => Address.Socket;

    /// <summary>Whether the command retries an unreachable manager, so that ssh's errors should not be printed.</summary>
    public bool Retries { get; set; }

    public CallInvoker Invoker { get; }

    public Control.ControlClient Control { get; }

    /// <summary>The error message if the socket could not be reached; null if it was reached.</summary>
    public static string? Unreachable(RpcException e, string socket) => WhyUnreachable(e, socket) is not { } why ? null
        : SshConnection.IsFor(socket) || ConsoleHandler.IsFor(socket) ? $"cannot connect to {socket}: {why}"
        : $"cannot connect to {socket}: {why}. Is swarmd running, and does --socket or SWARM_SOCKET point to its control socket?";

    /// <summary>Why the socket could not be reached; null if it was reached.</summary>
    public static string? WhyUnreachable(RpcException e, string socket)
    {
        for (Exception? inner = e.Status.DebugException; inner is not null; inner = inner.InnerException)
        {
            if (inner is UnreachableException)
            {
                return inner.Message;
            }
            if (inner is SocketException s)
            {
                return WhyRefused(s, socket);
            }
        }
        return null;
    }

    /// <summary>What the error of a unix socket means for its user.</summary>
    public static string WhyRefused(SocketException e, string path) => e.SocketErrorCode switch
    {
        SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported => "no such file",
        SocketError.ConnectionRefused => "connection refused",
        SocketError.AccessDenied => "permission denied; use sudo, or an account in the socket's group",
        _ => File.Exists(path) ? e.Message : "no such file",
    };

    /// <summary>
    /// The id of the node whose manager listens on a control socket. Every manager, Docker's too, presents in the TLS handshake its node's
    /// certificate. Null if the id cannot be read from it.
    /// </summary>
    public static async Task<string?> NodeIdAsync(string path, CancellationToken ct)
    {
        if (ConsoleHandler.IsFor(path))
        {
            return null;
        }
        try
        {
            Stream stream = await ConnectAsync(path, isQuiet: false, ct);
            await using SslStream secured = await SecureAsync(stream, ct);
            using var certificate = new X509Certificate2(secured.RemoteCertificate!);
            return certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) is { Length: > 0 } id ? id : null;
        }
        catch (Exception e) when (e is SocketException or UnreachableException)
        {
            throw CallFailures.Unavailable(e.Message, e);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    private static async ValueTask<Stream> OpenAsync(string path, bool isQuiet, CancellationToken ct) => new OpeningStream(
        await ConnectAsync(path, isQuiet, ct),
        async again => await SecureAsync(await ConnectAsync(path, isQuiet, again), again));

    private static async Task<Stream> ConnectAsync(string path, bool isQuiet, CancellationToken ct)
    {
        if (SshConnection.IsFor(path))
        {
            return await SshConnection.ConnectAsync(path, isQuiet, ct);
        }
        Socket socket = await UnixSocket.ConnectAsync(path, ct);
        PromptSocket.TryMake(socket);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<SslStream> SecureAsync(Stream stream, CancellationToken ct)
    {
        var secured = new SslStream(stream);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ApplicationProtocols = [SslApplicationProtocol.Http2],
#pragma warning disable CA5359 // the peer is whoever owns the socket's file, whatever its certificate says
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        };
        try
        {
            await secured.AuthenticateAsClientAsync(options, ct);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }
}

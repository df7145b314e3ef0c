using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Grpc.Net.Client.Web;
using Swarmctl.Output;

namespace Swarmctl.Connection;

/// <summary>Sends calls to a manager's console in gRPC-Web, with a context's token or the one in <c>SWARM_TOKEN</c>.</summary>
internal sealed class ConsoleHandler : HttpMessageHandler
{
    private const string TokenVariable = "SWARM_TOKEN";
    private const string CaVariable = "SWARM_CA_FILE";
    private const int MaxErrorBytes = 4096;
    private const int MaxTokenChars = 4096;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(15);

    private readonly Uri _origin;
    private readonly string _token;

    // Not an inner handler: gRPC would find it, and open connections to the channel's address itself.
    private readonly HttpMessageInvoker _http;

    /// <exception cref="UserException">The URL, the token or the CA file is invalid.</exception>
    public ConsoleHandler(ManagerAddress address)
    {
        string url = address.Socket;
        _origin = Uri.TryCreate(url, UriKind.Absolute, out Uri? origin) && origin is { PathAndQuery: "/", UserInfo: "" }
            ? origin
            : throw new UserException("invalid --socket: expected the console's URL without a login or a path, as in https://HOST:8080");
        if (origin is { Scheme: "http", IsLoopback: false })
        {
            throw new UserException($"{url} would get the token unencrypted: use https://");
        }
        _token = ReadToken(address.TokenFile)?.Trim().TrimStart('\uFEFF') ?? "";
        if (_token.Length == 0 || !_token.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_'))
        {
            string place = address.TokenFile is { } file ? $"replace the content of {file} with" : $"set {TokenVariable} to";
            throw new UserException($"{url} needs a token: {place} what swarmctl token create has printed");
        }
        var sockets = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !origin.IsLoopback,
            ConnectTimeout = ConnectTimeout,
            SslOptions = TlsOptions(address.CaFile),
        };
        _http = new(new GrpcWebHandler(GrpcWebMode.GrpcWeb, sockets));
    }

    public static bool IsFor(string socket) =>
        socket.StartsWith("https://", StringComparison.OrdinalIgnoreCase)
        || socket.StartsWith("http://", StringComparison.OrdinalIgnoreCase);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // These calls read and write at the same time, which HTTP/1.1 does not allow.
        if (request.RequestUri!.AbsolutePath.Split('/') is [_, "skep.v1.TaskConnections" or "skep.v1.ConsoleTunnel", not "ListViewers"])
        {
            throw new HttpRequestException("this command does not work through a console's URL: use the control socket or ssh://");
        }
        (request.RequestUri, request.Version) = (new(_origin, request.RequestUri.AbsolutePath), HttpVersion.Version11);
        request.Headers.Authorization = new("Bearer", _token);
        HttpResponseMessage response = await ConnectAsync(request, cancellationToken);
        if (response.StatusCode == HttpStatusCode.OK)
        {
            return response;
        }
        using (response)
        {
            string detail = response.Content.Headers.ContentType?.MediaType == "application/json"
                ? await ErrorOfAsync(response, cancellationToken)
                : "expected the console of Skep 0.3 or later";
            throw new HttpRequestException($"{_origin} responded with HTTP status {(int)response.StatusCode}: {detail}");
        }
    }

    protected override void Dispose(bool disposing)
    {
        _http.Dispose();
        base.Dispose(disposing);
    }

    private static async Task<string> ErrorOfAsync(HttpResponseMessage response, CancellationToken ct)
    {
        await response.Content.LoadIntoBufferAsync(MaxErrorBytes, ct);
        return OneLine.Of(await response.Content.ReadAsStringAsync(ct));
    }

    private static string? ReadToken(string? path)
    {
        if (path is null)
        {
            return Environment.GetEnvironmentVariable(TokenVariable);
        }
        try
        {
            using StreamReader file = File.OpenText(path);
            char[] text = new char[MaxTokenChars];
            return new(text, 0, file.ReadBlock(text));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"cannot read the context's token: {e.Message}");
        }
    }

    private static SslClientAuthenticationOptions TlsOptions(string? caFile)
    {
        if ((caFile ?? Environment.GetEnvironmentVariable(CaVariable)) is not { Length: > 0 } path)
        {
            return new();
        }
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(path);
            return policy.CustomTrustStore.Count > 0 ? new() { CertificateChainPolicy = policy } : throw new IOException("expected PEM");
        }
        catch (Exception e) when (e is IOException or CryptographicException)
        {
            throw new UserException($"cannot read the certificates in {(caFile is null ? $"{CaVariable}=" : "")}{path}: {e.Message}");
        }
    }

    private async Task<HttpResponseMessage> ConnectAsync(HttpRequestMessage request, CancellationToken ct)
    {
        try
        {
            return await _http.SendAsync(request, ct);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw Unreachable($"{e.GetBaseException().Message}; to trust the cluster's CA, set {CaVariable} to its swarm-root-ca.crt");
        }
        catch (HttpRequestException e) when (e.GetBaseException() is System.Net.Sockets.SocketException cause)
        {
            throw Unreachable(cause.Message);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Unreachable("the connection timed out");
        }

        static HttpRequestException Unreachable(string why) => new(why, new UnreachableException(why));
    }
}

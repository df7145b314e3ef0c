using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.TestEngine;

namespace Skep.Acceptance.Sites;

/// <summary>
/// Sends HTTPS requests to one router until it is disposed, and never retries one. It alternates between a GET on a new HTTP/1.1
/// connection and a POST on a lasting HTTP/2 connection, and verifies each certificate.
/// </summary>
internal sealed class Visitor : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(20));
    private readonly HttpClient _http;
    private readonly Task _sending;
    private volatile string _page = "", _serial = "";
    private int _responses;

    public Visitor(NetworkStack from, IPAddress router, Uri url, string rootFile)
    {
        SocketsHttpHandler handler = HandlerFor(from, router, rootFile);
        handler.PlaintextStreamFilter = (context, _) =>
        {
            _serial = ((System.Net.Security.SslStream)context.PlaintextStream).RemoteCertificate!.GetSerialNumberString();
            return new(context.PlaintextStream);
        };
        _http = new(handler) { Timeout = TimeSpan.FromSeconds(30) };
        _sending = SendAsync(url);
    }

    public int Responses => Volatile.Read(ref _responses);

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>The body of the latest response.</summary>
    public string Page => _page;

    /// <summary>That of the latest connection's certificate, as in <see cref="Authority.Issued"/>.</summary>
    public string Serial => _serial.TrimStart('0').ToLowerInvariant();

    /// <summary>Connects to one router for every host, and trusts one root certificate.</summary>
    public static SocketsHttpHandler HandlerFor(NetworkStack from, IPAddress router, string rootFile) => new()
    {
        UseProxy = false,
        ConnectCallback = async (context, ct) => new NetworkStream(
            await from.ConnectAsync(new(router, context.DnsEndPoint.Port), SocketType.Stream, ct), ownsSocket: true),
        SslOptions = new()
        {
            AllowTlsResume = false,
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(rootFile) },
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            },
        },
    };

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _sending;
        _http.Dispose();
    }

    private async Task SendAsync(Uri url)
    {
        for (bool posts = false; await _timer.WaitForNextTickAsync(); posts = !posts)
        {
            using HttpRequestMessage request = posts
                ? new(HttpMethod.Post, url) { Version = HttpVersion.Version20, Content = new StringContent("order") }
                : new(HttpMethod.Get, url) { Headers = { ConnectionClose = true } };
            DateTime sent = DateTime.UtcNow;
            try
            {
                using HttpResponseMessage response = await _http.SendAsync(request);
                _page = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
                Interlocked.Increment(ref _responses);
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                _failures.Enqueue($"{sent:HH:mm:ss.fff} {request.Method} {e.GetBaseException().Message}");
            }
        }
    }
}

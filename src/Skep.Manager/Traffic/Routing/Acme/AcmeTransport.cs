using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

internal sealed record AcmeResponse(HttpStatusCode Status, byte[] Body, string? Nonce, string? Location, TimeSpan? RetryAfter)
{
    public JsonElement Json => AcmeJson.Parse(Body);
}

/// <summary>HTTPS requests to an authority, each bounded in time and size. It throws only <see cref="AcmeException"/>.</summary>
internal sealed class AcmeTransport(HttpMessageHandler handler, TimeProvider time) : IDisposable
{
    public const int MaxResponseBytes = 128 * 1024;

    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private const int MaxRedirects = 3;

    private readonly HttpClient _http = new(handler)
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = MaxResponseBytes,
        DefaultRequestHeaders = { { "User-Agent", "Skep" } },
    };

    /// <param name="roots">PEM certificates that verify the server; empty for the system's.</param>
    public static HttpMessageHandler CreateHandler(string roots)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = RequestTimeout,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        if (roots.Length > 0)
        {
            handler.SslOptions.CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPem(roots);
        }
        return handler;
    }

    /// <summary>The error that a response reports; null for a success.</summary>
    public static AcmeException? ErrorOf(AcmeResponse response)
    {
        int status = (int)response.Status;
        if (status is >= 200 and < 300)
        {
            return null;
        }
        var problem = AcmeProblem.Read(response.Json);
        AcmeFault fault = (status, problem?.Type) switch
        {
            (429, _) or (_, "rateLimited") => AcmeFault.RateLimited,
            ( >= 500 or 408, _) or (_, "badNonce") => AcmeFault.Unavailable,
            (_, null) => AcmeFault.Malformed,
            _ => AcmeFault.Refused,
        };
        return new(fault, problem?.Detail ?? $"HTTP status {status}")
        {
            Problem = problem,
            IsNotFound = problem is not null && status is 404 or 410,
            RetryAfter = response.RetryAfter,
        };
    }

    /// <summary>A GET or HEAD request. It follows redirects to https URLs.</summary>
    public async Task<AcmeResponse> ReadAsync(HttpMethod method, string url, CancellationToken ct)
    {
        for (int redirects = 0; ; redirects++)
        {
            using var request = new HttpRequestMessage(method, url);
            AcmeResponse response = await SendAsync(request, ct);
            if ((int)response.Status is not (301 or 302 or 303 or 307 or 308) || redirects == MaxRedirects)
            {
                return ErrorOf(response) is { } error ? throw error : response;
            }
            url = AcmeJson.HttpsUrl(response.Location, "a redirect");
        }
    }

    /// <summary>Returns error responses too. It follows no redirect, because the signature covers the URL.</summary>
    public async Task<AcmeResponse> PostAsync(string url, byte[] signed, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Content = new ByteArrayContent(signed) { Headers = { ContentType = new("application/jose+json") } },
        };
        return await SendAsync(request, ct);
    }

    public void Dispose() => _http.Dispose();

    private async Task<AcmeResponse> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, either.Token);
            HttpResponseHeaders headers = response.Headers;
            return new(
                response.StatusCode,
                await response.Content.ReadAsByteArrayAsync(either.Token),
                headers.TryGetValues("Replay-Nonce", out IEnumerable<string>? nonces) ? nonces.First() : null,
                headers.Location switch
                {
                    null => null,
                    { IsAbsoluteUri: true } location => location.OriginalString,
                    var location => Uri.TryCreate(request.RequestUri, location, out Uri? whole) ? whole.AbsoluteUri : null,
                },
                headers.RetryAfter?.Delta ?? (headers.RetryAfter?.Date - (headers.Date ?? time.GetUtcNow())));
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new AcmeException(AcmeFault.Unavailable, $"no response within {RequestTimeout.TotalSeconds} s", e);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw AcmeException.Malformed($"the response is too large: the limit is {MaxResponseBytes / 1024} KiB", e);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            bool isUntrusted = e.InnerException is System.Security.Authentication.AuthenticationException;
            throw new AcmeException(
                isUntrusted ? AcmeFault.Untrusted : AcmeFault.Unavailable, PrintableText.Of(e.GetBaseException().Message), e);
        }
    }
}

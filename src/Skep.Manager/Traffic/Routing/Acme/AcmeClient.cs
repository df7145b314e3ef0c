using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

/// <summary>
/// The requests of RFC 8555, for concurrent callers. It contacts the authority only when called, and fails with
/// <see cref="AcmeException"/>.
/// </summary>
internal sealed class AcmeClient(string directoryUrl, HttpMessageHandler handler, TimeProvider time) : IDisposable
{
    private const int MaxNonceAttempts = 10;
    private const int MaxSpareNonces = 16;
    private const int MaxNonceLength = 512;

    private static readonly TimeSpan DirectoryLifetime = TimeSpan.FromMinutes(10);

    private readonly AcmeTransport _transport = new(handler, time);
    private readonly ConcurrentStack<string> _nonces = new();
    private volatile Endpoints? _endpoints;

    /// <summary>Returns the URL of the key's account, which it creates if necessary. This agrees to the terms of service.</summary>
    /// <returns>The URL, and whether the account is new and therefore has the email address.</returns>
    public async Task<(string Url, bool IsNew)> RegisterAsync(string key, string email, CancellationToken ct)
    {
        byte[] payload = AcmeJson.Object(json =>
        {
            json.WriteBoolean("termsOfServiceAgreed", true);
            WriteContact(json, email);
        });
        AcmeResponse response = await PostAsync(new(key, ""), (await EndpointsAsync(ct)).NewAccount, payload, ct);
        return response.Json.Text("status") is "deactivated" or "revoked"
            ? throw new AcmeException(AcmeFault.Refused, "the account is deactivated") { Problem = new("unauthorized", "") }
            : (AcmeJson.HttpsUrl(response.Location, "the account"), response.Status == System.Net.HttpStatusCode.Created);
    }

    public Task SetEmailAsync(AcmeAccount account, string email, CancellationToken ct) =>
        PostAsync(account, account.Url, AcmeJson.Object(json => WriteContact(json, email)), ct);

    /// <summary>Returns the new order's URL.</summary>
    /// <param name="replaces">The ID of the certificate that it renews, which exempts it from some rate limits; or null.</param>
    public async Task<string> PlaceOrderAsync(AcmeAccount account, string host, string? replaces, CancellationToken ct)
    {
        Endpoints endpoints = await EndpointsAsync(ct);
        bool namesPredecessor = replaces is not null && endpoints.RenewalInfo is not null;
        byte[] payload = AcmeJson.Object(json =>
        {
            json.WriteStartArray("identifiers");
            json.WriteStartObject();
            json.WriteString("type", "dns");
            json.WriteString("value", host);
            json.WriteEndObject();
            json.WriteEndArray();
            if (namesPredecessor)
            {
                json.WriteString("replaces", replaces);
            }
        });
        try
        {
            return AcmeJson.HttpsUrl((await PostAsync(account, endpoints.NewOrder, payload, ct)).Location, "the order");
        }
        catch (AcmeException e) when (namesPredecessor && e.Fault == AcmeFault.Refused)
        {
            // An abandoned order has replaced the certificate already, or another account has ordered it.
            return await PlaceOrderAsync(account, host, replaces: null, ct);
        }
    }

    /// <summary>When the authority wants a certificate renewed (RFC 9773); null if it gives no such advice.</summary>
    public async Task<(DateTimeOffset Start, DateTimeOffset End)?> GetRenewalWindowAsync(string certificateId, CancellationToken ct)
    {
        if ((await EndpointsAsync(ct)).RenewalInfo is not { } url)
        {
            return null;
        }
        JsonElement window =
            (await _transport.ReadAsync(HttpMethod.Get, $"{url.TrimEnd('/')}/{certificateId}", ct)).Json.Member("suggestedWindow");
        return DateTimeOffset.TryParse(window.Text("start"), CultureInfo.InvariantCulture, out DateTimeOffset start)
            && DateTimeOffset.TryParse(window.Text("end"), CultureInfo.InvariantCulture, out DateTimeOffset end) && start <= end
            ? (start, end)
            : throw AcmeException.Malformed("the renewal information has no valid window");
    }

    public async Task<AcmeOrder> GetOrderAsync(AcmeAccount account, string url, CancellationToken ct) =>
        AcmeOrder.Read(await PostAsync(account, url, [], ct));

    public async Task<AcmeAuthorization> GetAuthorizationAsync(AcmeAccount account, string url, CancellationToken ct) =>
        AcmeAuthorization.Read(await PostAsync(account, url, [], ct));

    public Task RequestValidationAsync(AcmeAccount account, HttpChallenge challenge, CancellationToken ct) =>
        PostAsync(account, challenge.Url, [.. "{}"u8], ct);

    /// <param name="request">The certificate signing request, in DER.</param>
    public async Task<AcmeOrder> FinalizeAsync(AcmeAccount account, AcmeOrder order, byte[] request, CancellationToken ct)
    {
        byte[] payload = AcmeJson.Object(json => json.WriteString("csr", Base64Url.EncodeToString(request)));
        return AcmeOrder.Read(await PostAsync(account, order.Finalize, payload, ct));
    }

    /// <summary>Returns the chain in PEM, unverified.</summary>
    public async Task<byte[]> DownloadAsync(AcmeAccount account, string url, CancellationToken ct) =>
        (await PostAsync(account, url, [], ct)).Body;

    public void Dispose() => _transport.Dispose();

    private static void WriteContact(Utf8JsonWriter json, string email)
    {
        json.WriteStartArray("contact");
        if (email.Length > 0)
        {
            json.WriteStringValue($"mailto:{email}");
        }
        json.WriteEndArray();
    }

    private static string? NonceOf(AcmeResponse response) => response.Nonce is { Length: > 0 and <= MaxNonceLength } nonce ? nonce : null;

    private async Task<AcmeResponse> PostAsync(AcmeAccount account, string url, byte[] payload, CancellationToken ct)
    {
        _nonces.TryPop(out string? nonce);
        for (int attempt = 1; ; attempt++)
        {
            nonce ??= NonceOf(await _transport.ReadAsync(HttpMethod.Head, (await EndpointsAsync(ct)).NewNonce, ct))
                ?? throw AcmeException.Malformed("the response of newNonce has no Replay-Nonce header");
            AcmeResponse response = await _transport.PostAsync(url, account.Sign(url, nonce, payload), ct);
            AcmeException? error = AcmeTransport.ErrorOf(response);
            nonce = NonceOf(response);
            if (error?.Problem?.Type == "badNonce" && attempt < MaxNonceAttempts)
            {
                _nonces.Clear(); // they are older than the rejected one
                continue;
            }
            if (nonce is not null && _nonces.Count < MaxSpareNonces)
            {
                _nonces.Push(nonce);
            }
            return error is null ? response : throw error;
        }
    }

    private async Task<Endpoints> EndpointsAsync(CancellationToken ct)
    {
        if (_endpoints is { } known && time.GetElapsedTime(known.ReadAt) < DirectoryLifetime)
        {
            return known;
        }
        JsonElement json = (await _transport.ReadAsync(HttpMethod.Get, AcmeJson.HttpsUrl(directoryUrl, "the directory"), ct)).Json;
        return _endpoints = json.Text("newNonce") is null
            ? throw AcmeException.Malformed("the response is not an ACME directory")
            : new(json.Url("newNonce"), json.Url("newAccount"), json.Url("newOrder"), time.GetTimestamp())
            {
                RenewalInfo = json.Text("renewalInfo") is null ? null : json.Url("renewalInfo"),
            };
    }

    private sealed record Endpoints(string NewNonce, string NewAccount, string NewOrder, long ReadAt)
    {
        public string? RenewalInfo { get; init; }
    }
}

using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Manager.Tests.Routing.Certificates;

/// <summary>An ACME server in memory. It verifies nonces, signatures and challenges, and never reuses an order.</summary>
/// <param name="fetch">Returns what the routers respond for a host and a token.</param>
internal sealed class ScriptedAuthority(TimeProvider time, Func<string, string, string?> fetch) : HttpMessageHandler
{
    public const string Directory = "https://ca.invalid/directory";

    private readonly Lock _gate = new();
    private readonly HashSet<string> _nonces = [];
    private readonly List<Order> _orders = [];
    private int _lastAccount;

    /// <summary>By URL.</summary>
    public Dictionary<string, (JsonNode Jwk, string Contact)> Accounts { get; } = [];

    public List<(DateTimeOffset At, string Path)> Requests { get; } = [];

    public List<(DateTimeOffset At, string Host)> Issuances { get; } = [];

    public List<(DateTimeOffset At, string Host)> Validations { get; } = [];

    /// <summary>Responds in place of the server, by the request's path, unless it returns null.</summary>
    public Func<string, CancellationToken, Task<HttpResponseMessage>?> Intercept { get; set; } = static (_, _) => null;

    /// <summary>Called before a request has an effect, and again before its response.</summary>
    public Action Step { get; set; } = static () => { };

    public Func<bool> RejectsNonce { get; set; } = static () => false;

    public Func<string, TimeSpan> Delay { get; set; } = static _ => TimeSpan.FromSeconds(1);

    /// <summary>The type of problem with which validations fail.</summary>
    public string? ValidationError { get; set; }

    /// <summary>Whether a previous leader's request for a validation arrives just before the present one's.</summary>
    public bool GetsEarlierRequestFirst { get; set; }

    /// <summary>When it wants certificates renewed. With null, it has no renewal information.</summary>
    public DateTimeOffset? RenewAt { get; set; }

    /// <summary>The IDs of the certificates that orders have named as their predecessors.</summary>
    public List<string> Replaced { get; } = [];

    public Func<PublicKey, string, string>? Sign { get; set; }

    public static HttpResponseMessage Problem(int status, string type, string detail = "detail") =>
        Json(status, new { type = "urn:ietf:params:acme:error:" + type, detail });

    public static HttpResponseMessage Json(int status, object body, string? location = null) => new((HttpStatusCode)status)
    {
        Content = new StringContent(JsonSerializer.Serialize(body)),
        Headers = { Location = location is null ? null : new(location) },
    };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        Step();
        Uri url = request.RequestUri!;
        string body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(ct);
        lock (_gate)
        {
            Requests.Add((time.GetUtcNow(), url.AbsolutePath));
        }
        if (Intercept(url.AbsolutePath, ct) is { } instead)
        {
            return await instead;
        }
        lock (_gate)
        {
            string origin = url.GetLeftPart(UriPartial.Authority);
            HttpResponseMessage response = url.AbsolutePath switch
            {
                "/directory" => Json(200, new
                {
                    newNonce = $"{origin}/nonce",
                    newAccount = $"{origin}/new",
                    newOrder = $"{origin}/place",
                    renewalInfo = RenewAt is null ? null : $"{origin}/renewal",
                }),
                var path when path.StartsWith("/renewal/", StringComparison.Ordinal) =>
                    Json(200, new { suggestedWindow = new { start = RenewAt, end = RenewAt + TimeSpan.FromHours(1) } }),
                "/nonce" => new(HttpStatusCode.OK),
                _ => Verify(url, origin, JsonNode.Parse(body)!),
            };
            string nonce = RandomNumberGenerator.GetHexString(16);
            _nonces.Add(nonce);
            response.Headers.Add("Replay-Nonce", nonce);
            Step();
            return response;
        }
    }

    private static byte[] Decode(JsonNode? text) => Base64Url.DecodeFromChars((string)text!);

    private HttpResponseMessage Verify(Uri url, string origin, JsonNode jws)
    {
        JsonNode header = JsonNode.Parse(Decode(jws["protected"]))!;
        JsonNode? payload = Decode(jws["payload"]) is { Length: > 0 } bytes ? JsonNode.Parse(bytes) : null;
        Assert.Equal(url.AbsoluteUri, (string?)header["url"]);
        if (!_nonces.Remove((string)header["nonce"]!) || RejectsNonce())
        {
            return Problem(400, "badNonce");
        }
        string account = (string?)header["kid"] ?? "";
        if ((header["jwk"] ?? Accounts.GetValueOrDefault(account).Jwk) is not { } jwk)
        {
            return Problem(400, "accountDoesNotExist");
        }
        using var key = ECDsa.Create(
            new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = new() { X = Decode(jwk["x"]), Y = Decode(jwk["y"]) } });
        Assert.True(key.VerifyData(
            Encoding.ASCII.GetBytes($"{jws["protected"]}.{jws["payload"]}"), Decode(jws["signature"]), HashAlgorithmName.SHA256));
        switch (url.AbsolutePath.Split('/'))
        {
            case [_, "new"]:
                string? known = Accounts.FirstOrDefault(a => JsonNode.DeepEquals(a.Value.Jwk, jwk)).Key;
                account = known ?? $"{origin}/account/{++_lastAccount}";
                Accounts.TryAdd(account, (jwk, (string)payload!["contact"]![0]!));
                return Json(known is null ? 201 : 200, new { status = "valid" }, account);
            case [_, "account", _]:
                Accounts[account] = (jwk, (string)payload!["contact"]![0]!);
                return Json(200, new { status = "valid" });
            case [_, "place"] when Replaced.Contains((string?)payload!["replaces"] ?? ""):
                return Problem(409, "alreadyReplaced");
            case [_, "place"]:
                Replaced.AddRange((string?)payload!["replaces"] is { } predecessor ? [predecessor] : []);
                _orders.Add(new((string)payload!["identifiers"]![0]!["value"]!, $"{origin}/order/{_orders.Count}"));
                return Json(201, new { status = "pending" }, _orders[^1].Url);
            case [_, "order", var id, .. var part]:
                return Respond(_orders[int.Parse(id)], string.Concat(part), payload, jwk);
            default:
                return Problem(404, "malformed");
        }
    }

    private HttpResponseMessage Respond(Order order, string part, JsonNode? payload, JsonNode jwk)
    {
        DateTimeOffset now = time.GetUtcNow();
        string validation = order.ValidatedAt is null ? "pending" : now < order.ValidatedAt ? "processing"
            : order.Error is null ? "valid" : "invalid";
        switch (part)
        {
            case "authorization":
                object? error =
                    validation == "invalid" ? new { type = "urn:ietf:params:acme:error:" + order.Error, detail = "detail" } : null;
                object http = new { type = "http-01", url = order.Url + "/challenge", token = order.Token, status = validation, error };
                return Json(200, new { status = validation == "processing" ? "pending" : validation, challenges = (object[])[http] });
            case "challenge" when validation == "pending":
                string thumbprint = Base64Url.EncodeToString(SHA256.HashData(
                    Encoding.ASCII.GetBytes($$"""{"crv":"P-256","kty":"EC","x":"{{jwk["x"]}}","y":"{{jwk["y"]}}"}""")));
                order.Error = fetch(order.Host, order.Token) == $"{order.Token}.{thumbprint}" ? ValidationError : "unauthorized";
                order.ValidatedAt = now + Delay(order.Host);
                Validations.Add((now, order.Host));
                return GetsEarlierRequestFirst ? Problem(400, "malformed") : Json(200, new { status = "processing" });
            case "challenge":
                return Problem(400, "malformed");
            case "finalize" when validation != "valid" || order.Chain is not null:
                return Problem(403, "orderNotReady");
            case "finalize":
                PublicKey key = CertificateRequest.LoadSigningRequest(Decode(payload!["csr"]), HashAlgorithmName.SHA256).PublicKey;
                order.Chain = (Sign?.Invoke(key, order.Host) ?? TestCa.Sign(key, now, TimeSpan.FromDays(90), order.Host)) + TestCa.RootPem;
                order.IssuedAt = now + Delay(order.Host);
                Issuances.Add((now, order.Host));
                break;
            case "certificate":
                return new(HttpStatusCode.OK) { Content = new StringContent(order.Chain!) };
        }
        return Json(200, new
        {
            status = order.Chain is not null ? (now < order.IssuedAt ? "processing" : "valid")
                : validation switch { "valid" => "ready", "invalid" => "invalid", _ => "pending" },
            authorizations = (string[])[order.Url + "/authorization"],
            finalize = order.Url + "/finalize",
            certificate = order.Url + "/certificate",
        });
    }

    private sealed record Order(string Host, string Url)
    {
        public string Token { get; } = RandomNumberGenerator.GetHexString(32);

        public DateTimeOffset? ValidatedAt { get; set; }

        public string? Error { get; set; }

        public string? Chain { get; set; }

        public DateTimeOffset IssuedAt { get; set; }
    }
}

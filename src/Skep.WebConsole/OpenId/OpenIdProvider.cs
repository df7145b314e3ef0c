using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Skep.Access;
using Skep.V1;
using static Skep.WebConsole.OpenId.ProviderClaims;

namespace Skep.WebConsole.OpenId;

/// <summary>
/// An OpenID Connect client that uses the authorization code flow with PKCE. Logins are rare, so each one fetches the provider's endpoints
/// and keys, which also handles key rotation.
/// </summary>
internal sealed class OpenIdProvider(OpenIdOptions options, TimeProvider time) : IDisposable
{
    private const int LargestResponseBytes = 1024 * 1024;

    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(2);

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = LargestResponseBytes,
    };

    /// <summary>The URL at which a browser logs in.</summary>
    public async Task<string> LoginUrlAsync(LoginAttempt attempt, CancellationToken ct)
    {
        JsonElement provider = await DiscoverAsync(ct);

        // Okta and Dex send groups only for this scope, and providers without it reject it.
        bool asksForGroups = options.Roles.Count > 0 && Texts(provider, "scopes_supported").Contains("groups");
        return QueryHelpers.AddQueryString(Endpoint(provider, "authorization_endpoint").AbsoluteUri, new Dictionary<string, string?>
        {
            ["response_type"] = "code",
            ["scope"] = asksForGroups ? "openid email profile groups" : "openid email profile",
            ["client_id"] = options.ClientId,
            ["redirect_uri"] = attempt.RedirectUri,
            ["state"] = attempt.State,
            ["nonce"] = attempt.Nonce,
            ["code_challenge"] = attempt.Challenge,
            ["code_challenge_method"] = "S256",
        });
    }

    /// <summary>Exchanges the code that a browser brings back for the identity of its user.</summary>
    public async Task<MakeLinkRequest> IdentifyAsync(string code, LoginAttempt attempt, CancellationToken ct)
    {
        JsonElement provider = await DiscoverAsync(ct);
        JsonElement tokens = await RedeemAsync(provider, code, attempt, ct);
        var claims = new ProviderClaims(options, await ValidateAsync(provider, Text(tokens, "id_token") ?? "", attempt, ct));
        if (claims.NeedsInfo && Text(provider, "userinfo_endpoint") is not null && Text(tokens, "access_token") is { } access)
        {
            JsonElement info = await AskAsync(Endpoint(provider, "userinfo_endpoint"), ct, new("Bearer", access));
            claims = Text(info, "sub") == Text(claims.Token, "sub")
                ? claims with { Info = info }
                : throw Refusal.Denied("the userinfo subject does not match");
        }
        return claims.ToRequest();
    }

    public void Dispose() => _http.Dispose();

    private static Uri Endpoint(JsonElement provider, string name) => OpenIdOptions.IsSafe(Text(provider, name))
        ? new Uri(Text(provider, name)!)
        : throw Refusal.Denied($"the provider's discovery document has no https {name}");

    private async Task<JsonElement> DiscoverAsync(CancellationToken ct)
    {
        string issuer = options.Issuer.TrimEnd('/');
        JsonElement provider = await AskAsync(new Uri(issuer + "/.well-known/openid-configuration"), ct);
        return Text(provider, "issuer")?.TrimEnd('/') == issuer
            ? provider
            : throw Refusal.Denied($"the provider's issuer is '{Text(provider, "issuer")}': expected --console-openid-issuer {issuer}");
    }

    private async Task<JsonElement> RedeemAsync(JsonElement provider, string code, LoginAttempt attempt, CancellationToken ct)
    {
        var fields = new Dictionary<string, string>
        {
            ["grant_type"] = "authorization_code",
            ["code"] = code,
            ["redirect_uri"] = attempt.RedirectUri,
            ["code_verifier"] = attempt.Verifier,
        };
        AuthenticationHeaderValue? login = null;
        HashSet<string> methods = Texts(provider, "token_endpoint_auth_methods_supported");
        if (options.ClientSecret is not null && methods.Contains("client_secret_post") && !methods.Contains("client_secret_basic"))
        {
            (fields["client_id"], fields["client_secret"]) = (options.ClientId, options.ClientSecret);
        }
        else if (options.ClientSecret is { } secret)
        {
            string pair = $"{Uri.EscapeDataString(options.ClientId)}:{Uri.EscapeDataString(secret)}";
            login = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(pair)));
        }
        else
        {
            fields["client_id"] = options.ClientId;
        }
        using var form = new FormUrlEncodedContent(fields);
        return await AskAsync(Endpoint(provider, "token_endpoint"), ct, login, form);
    }

    private async Task<JsonElement> ValidateAsync(JsonElement provider, string token, LoginAttempt attempt, CancellationToken ct)
    {
        JsonElement keys = await AskAsync(Endpoint(provider, "jwks_uri"), ct);
        TokenValidationResult result = await new JsonWebTokenHandler().ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = Text(provider, "issuer"),
            IncludeTokenOnFailedValidation = true,
            ValidAudience = options.ClientId,
            IssuerSigningKeys = new JsonWebKeySet(keys.GetRawText()).GetSigningKeys(),
            LifetimeValidator = (_, expires, _, _) => expires > time.GetUtcNow().UtcDateTime - ClockSkew,
        });
        if (!result.IsValid)
        {
            throw Refusal.Denied(result.TokenOnFailedValidation is JsonWebToken { Alg: ['H', 'S', ..] }
                ? "the provider signs ID tokens with the client secret (HS256): give this application an RSA or EC signing key there"
                : $"the provider's ID token is not valid: {result.Exception?.Message}");
        }
        var claims = JsonElement.Parse(Base64UrlEncoder.Decode(((JsonWebToken)result.SecurityToken).EncodedPayload));
        return Text(claims, "nonce") == attempt.Nonce && (Text(claims, "azp") ?? options.ClientId) == options.ClientId
            ? claims
            : throw Refusal.Denied("the provider's ID token belongs to another login");
    }

    private async Task<JsonElement> AskAsync(
        Uri url, CancellationToken ct, AuthenticationHeaderValue? login = null, HttpContent? form = null)
    {
        using var request = new HttpRequestMessage(form is null ? HttpMethod.Get : HttpMethod.Post, url) { Content = form };
        request.Headers.Authorization = login;
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, ct);
            string body = await response.Content.ReadAsStringAsync(ct);
            return response.IsSuccessStatusCode
                ? JsonElement.Parse(body)
                : throw Refusal.Denied($"{url} returned {(int)response.StatusCode}: {body}");
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or TaskCanceledException && !ct.IsCancellationRequested)
        {
            throw Refusal.Denied($"{url} did not return JSON: {e.GetBaseException().Message}");
        }
    }
}

using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Skep.WebConsole.OpenId;

namespace Skep.WebConsole.Tests.Support;

/// <summary>A provider that can be made to send wrong tokens. The acceptance tests log in at a real one.</summary>
public abstract class ConsoleWithProvider : TestConsole
{
    private readonly ECDsaSecurityKey _key = NewKey();
    private WebApplication _provider = null!;
    private string _nonce = "";

    protected Dictionary<string, object> Claims { get; } =
        new() { ["aud"] = "skep", ["sub"] = "1", ["email"] = "Ann@example.com", ["email_verified"] = true };

    protected Dictionary<string, object> Info { get; } = new() { ["sub"] = "1" };

    protected SecurityKey? Signer { get; set; }

    protected string? State { get; set; }

    protected string AuthMethod { get; set; } = "client_secret_basic";

    public override async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _provider = builder.Build();
        _provider.MapGet("/.well-known/openid-configuration", () => new
        {
            issuer = OpenId!.Issuer,
            authorization_endpoint = OpenId.Issuer + "/authorize",
            token_endpoint = OpenId.Issuer + "/token",
            userinfo_endpoint = OpenId.Issuer + "/userinfo",
            token_endpoint_auth_methods_supported = new[] { AuthMethod },
            jwks_uri = OpenId.Issuer + "/keys",
        });
        JsonWebKey key = JsonWebKeyConverter.ConvertFromECDsaSecurityKey(_key);
        _provider.MapGet("/keys", () => new { keys = new[] { new { key.Kty, key.Crv, key.X, key.Y } } });
        _provider.MapGet("/authorize", (string redirect_uri, string state, string nonce) =>
        {
            _nonce = nonce;
            return Results.Redirect($"{redirect_uri}?code=1&state={State ?? state}");
        });
        _provider.MapGet("/userinfo", () => Info);
        _provider.MapPost("/token", async (HttpRequest request) =>
            (await request.ReadFormAsync()).ContainsKey("client_secret") == (AuthMethod == "client_secret_post")
                ? Results.Json(new { id_token = Token(), access_token = "access" })
                : Results.Unauthorized());
        await _provider.StartAsync();
        OpenId = Configure(new(_provider.Urls.Single(), "skep", "secret", "email"));
        (Signer, Claims["iss"]) = (_key, OpenId.Issuer);
        await base.InitializeAsync();
        await UserAsync("ann@example.com");
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await base.DisposeAsync();
        await _provider.DisposeAsync();
    }

    protected virtual OpenIdOptions Configure(OpenIdOptions options) => options;

    protected static ECDsaSecurityKey NewKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    private string Token() => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Claims = new Dictionary<string, object>(Claims) { ["nonce"] = Claims.GetValueOrDefault("nonce", _nonce) },
        SigningCredentials = Signer is null ? null : new(Signer, Signer is SymmetricSecurityKey ? "HS256" : "ES256"),
    });

    protected async Task<string> OutcomeAsync()
    {
        using HttpResponseMessage page = await Http.GetAsync("/login/openid");
        return Uri.UnescapeDataString(page.RequestMessage!.RequestUri!.Fragment);
    }
}

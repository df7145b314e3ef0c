using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Skep.WebConsole.Tests.Accounts;

/// <summary>A provider that can be made to send wrong tokens. The acceptance tests log in at a real one.</summary>
public sealed class Logging_in_by_OpenID_Connect : TestConsole
{
    private readonly ECDsaSecurityKey _key = NewKey();
    private readonly Dictionary<string, object> _claims =
        new() { ["aud"] = "skep", ["email"] = "Ann@example.com", ["email_verified"] = true };
    private WebApplication _provider = null!;
    private SecurityKey? _signer;
    private string? _state;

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
            jwks_uri = OpenId.Issuer + "/keys",
        });
        JsonWebKey key = JsonWebKeyConverter.ConvertFromECDsaSecurityKey(_key);
        _provider.MapGet("/keys", () => new { keys = new[] { new { key.Kty, key.Crv, key.X, key.Y } } });
        _provider.MapGet("/authorize", (string redirect_uri, string state, string nonce) =>
        {
            _claims.TryAdd("nonce", nonce);
            return Results.Redirect($"{redirect_uri}?code=1&state={_state ?? state}");
        });
        _provider.MapPost("/token", () => new { id_token = Token() });
        await _provider.StartAsync();
        OpenId = new(_provider.Urls.Single(), "skep", "secret", "email");
        (_signer, _claims["iss"]) = (_key, OpenId.Issuer);
        await base.InitializeAsync();
        await UserAsync("ann@example.com");
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task Gives_a_session_of_the_user_whom_the_provider_names()
    {
        Reply login = await LogInAsync(link: (await OutcomeAsync())["#link=".Length..]);

        Assert.Equal("ann@example.com", (string?)login.Body["session"]?["name"]);
    }

    [Theory]
    [InlineData("aud", "another client", "is not valid")]
    [InlineData("iss", "https://another.test", "is not valid")]
    [InlineData("exp", 1_000_000, "is not valid")]
    [InlineData("nonce", "replayed", "belongs to another login")]
    [InlineData("azp", "another client", "belongs to another login")]
    [InlineData("email_verified", false, "has not verified")]
    [InlineData("email", "", "sent no claim 'email'")]
    [InlineData("email", "bob@example.com", "bob@example.com has no role")]
    public async Task Refuses_a_token_with(string claim, object value, string reason)
    {
        _claims[claim] = value;

        Assert.Matches($"^#refused=.*{reason}", await OutcomeAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Refuses_a_token_that_the_provider_has_not_signed(bool hasSignature)
    {
        _signer = hasSignature ? NewKey() : null;

        Assert.Matches("^#refused=.*is not valid", await OutcomeAsync());
    }

    [Fact]
    public async Task Refuses_a_login_that_another_browser_began()
    {
        _state = "theirs";

        Assert.Matches("^#refused=.*was not started in this browser", await OutcomeAsync());
    }

    private static ECDsaSecurityKey NewKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    private string Token() => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Claims = _claims,
        SigningCredentials = _signer is null ? null : new(_signer, SecurityAlgorithms.EcdsaSha256),
    });

    private async Task<string> OutcomeAsync()
    {
        using HttpResponseMessage page = await Http.GetAsync("/login/openid");
        return Uri.UnescapeDataString(page.RequestMessage!.RequestUri!.Fragment);
    }
}

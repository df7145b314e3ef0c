using System.Text.Json;
using Skep.Access;
using Skep.V1;

namespace Skep.WebConsole.OpenId;

/// <summary>Turns a provider's claims into a login. Pure.</summary>
/// <param name="Token">The claims of the validated ID token.</param>
/// <param name="Info">Those of the userinfo endpoint, if it was asked.</param>
internal sealed record ProviderClaims(OpenIdOptions Options, JsonElement Token, JsonElement Info = default)
{
    private const string Email = "email";
    private const string Verified = "email_verified";

    /// <summary>Whether the ID token lacks a claim that is needed. Okta, for example, sends some only as userinfo.</summary>
    public bool NeedsInfo => Text(Token, Options.Claim) is null
        || (Options is { Claim: Email, TrustsEmail: false } && Text(Token, Verified) is null)
        || (Options.Roles.Count > 0 && Text(Token, Options.GroupsClaim) is null);

    public static string? Text(JsonElement json, string name) => Member(json, name).ToString() is { Length: > 0 } text ? text : null;

    /// <summary>The items of a list. Some providers send a single item without its list.</summary>
    public static HashSet<string> Texts(JsonElement json, string name) => Member(json, name) switch
    {
        { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select(static item => item.ToString())],
        { ValueKind: JsonValueKind.String } one => [one.ToString()],
        _ => [],
    };

    /// <exception cref="Grpc.Core.RpcException">The claims identify nobody.</exception>
    public MakeLinkRequest ToRequest()
    {
        string name = Text(Token, Options.Claim) ?? Text(Info, Options.Claim) ?? throw Refusal.Denied(
            $"the provider sent no claim '{Options.Claim}': select another with --console-openid-claim, such as preferred_username");
        bool isVerified = Options.Claim == Email && (Verifies(Token) || Verifies(Info));

        // At many providers anybody can enter any address.
        if (Options is { Claim: Email, TrustsEmail: false } && !isVerified)
        {
            throw Refusal.Denied(
                $"the provider has not verified the address {name}: if only its administrators set addresses, start swarmd with "
                + "--console-openid-trust-email");
        }
        if (Options.Roles.Count > 0 && Text(Member(Token, "_claim_names"), Options.GroupsClaim) is not null)
        {
            throw Refusal.Denied("the user has too many groups for a token: let the provider send only those assigned to this application");
        }
        HashSet<string> groups = [.. Texts(Token, Options.GroupsClaim), .. Texts(Info, Options.GroupsClaim)];
        var login = new ProviderLogin
        {
            Identity = new() { Issuer = Options.Issuer.TrimEnd('/'), Subject = Text(Token, "sub") ?? "" },
            Name = name,
            IsVerifiedEmail = isVerified,
            MapsGroups = Options.Roles.Count > 0,
            Grants = { GroupRole.GrantsOf(Options.Roles, groups) },
        };
        return login.MapsGroups || Options.TrustsEmail ? new() { Provider = login } : new() { Provider = login, User = name };

        bool Verifies(JsonElement claims) =>
            Text(claims, Email) == name && string.Equals(Text(claims, Verified), "true", StringComparison.OrdinalIgnoreCase);
    }

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement value) ? value : default;
}

namespace Skep.WebConsole.OpenId;

/// <summary>How the console is registered with a provider of OpenID Connect.</summary>
/// <param name="Issuer">The provider's URL.</param>
/// <param name="ClientId">The console's name there.</param>
/// <param name="ClientSecret">Its secret; null for a public client.</param>
/// <param name="Claim">The claim whose value is the name of a user of the cluster.</param>
public sealed record OpenIdOptions(string Issuer, string ClientId, string? ClientSecret, string Claim)
{
    /// <summary>Whether an address counts although the provider has not verified it.</summary>
    public bool TrustsEmail { get; init; }

    /// <summary>The claim that lists a user's groups.</summary>
    public string GroupsClaim { get; init; } = "groups";

    /// <summary>The roles of groups. With any, users are created at their first login.</summary>
    public IReadOnlyList<GroupRole> Roles { get; init; } = [];

    /// <summary>Whether secrets may be sent to a URL: it has TLS, or is on this machine.</summary>
    public static bool IsSafe(string? url) => Uri.TryCreate(url, UriKind.Absolute, out Uri? uri)
        && (uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && uri.IsLoopback));
}

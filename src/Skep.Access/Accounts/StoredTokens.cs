using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>The API tokens in the store, by the hash of their secret.</summary>
internal static class StoredTokens
{
    /// <summary>Tells a token from a session, and lets scanners find a leaked one.</summary>
    public const string Prefix = "skep_";

    public const int MaxPerUser = 50;

    public static StoredKind<StoredToken> Kind { get; } = new("skep.token.v1", StoredToken.Parser);

    /// <summary>
    /// A token as a session that is bound to no client; null if it does not exist. A leader of 0.2.0 leaves the tokens of a removed user,
    /// so the account must still be the same.
    /// </summary>
    public static LoginSession? SessionOf(IStoreView view, string secret, LoginClient client) =>
        Kind.Find(view, Tokens.Hash(secret)) is { Token: var token } stored && StoredAccounts.Find(view, token.User)?.Id == stored.AccountId
            ? new() { Name = token.User, TokenName = token.Name, Client = client, CreatedAt = token.CreatedAt, ExpiresAt = token.ExpiresAt }
            : null;
}

using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>What a request presents to identify its user.</summary>
/// <param name="Token">The secret of a session; empty if there is none.</param>
/// <param name="Client">Where the request comes from.</param>
public sealed record Credentials(string Token, LoginClient Client);

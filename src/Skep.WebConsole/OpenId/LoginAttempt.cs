using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Skep.Access.Accounts;

namespace Skep.WebConsole.OpenId;

/// <summary>
/// One browser's way to the provider and back. Its values derive from a secret in that browser's cookie, so managers keep nothing for it.
/// </summary>
/// <param name="Secret">The cookie's value.</param>
/// <param name="RedirectUri">Where the provider sends the browser back to.</param>
internal sealed record LoginAttempt(string Secret, string RedirectUri)
{
    public string State => Tokens.Hash("state " + Secret);

    public string Nonce => Tokens.Hash("nonce " + Secret);

    public string Verifier => Tokens.Hash("verifier " + Secret);

    public string Challenge => Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(Verifier)));
}

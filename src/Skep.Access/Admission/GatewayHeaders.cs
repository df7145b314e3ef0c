using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Skep.Access.Accounts;

namespace Skep.Access.Admission;

/// <summary>
/// The headers of a call that a gateway has authorized and audited. They name the user by the session's token, which the responding
/// manager looks up, so a caller cannot claim another user's name.
/// </summary>
public static class GatewayHeaders
{
    // Managers of 0.2.0 send it too, and as leaders write no entry for a call that has it.
    internal const string Audited = "skep-audited";
    internal const string Session = "skep-session";

    // Tells this process's gateway from other clients of the control socket. It never leaves the process.
    private static readonly string Secret = Tokens.New();

    /// <summary>Removes the headers from a request, unless this process's gateway or a forwarding manager has set them.</summary>
    public static void Screen(IHeaderDictionary headers, bool isForwardedByManager)
    {
        if (!isForwardedByManager && !(headers[Audited] is [{ } given] && IsSecret(given)))
        {
            headers.Remove(Audited);
            headers.Remove(Session);
        }
    }

    /// <summary>Prepares the headers of a screened request for the leader.</summary>
    public static void Forward(HttpRequestHeaders headers)
    {
        if (headers.Remove(Audited))
        {
            headers.Add(Audited, "yes");
        }
    }

    internal static Metadata For(Credentials credentials) => new() { { Audited, Secret }, { Session, credentials.Token } };

    private static bool IsSecret(string given) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(Secret));
}

using System.Net;
using System.Net.Sockets;

namespace Skep.Node.Preflight.Facts;

/// <summary>Resolves a name that does not exist.</summary>
internal static class NameProbe
{
    public const string Nobody = "skep-no-such-machine";

    public static async Task<IReadOnlyList<IPAddress>> ResolveAsync(CancellationToken ct)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(Nobody, ct);
        }
        catch (SocketException)
        {
            return [];
        }
    }
}

using System.Net;
using Skep.Specs;

namespace Swarmctl.Registries;

/// <summary>Where a registry is, and where its login may be sent. Pure.</summary>
internal static class RegistryAddress
{
    /// <summary>The addresses to try, in order. As for engines, only a registry on the loopback may use plain HTTP.</summary>
    /// <param name="domain">The registry's host, as in image names.</param>
    /// <exception cref="UriFormatException">The port is out of range.</exception>
    public static Uri[] Of(string domain)
    {
        var secure = new Uri($"https://{(domain == ImageReference.DefaultDomain ? "registry-1.docker.io" : domain)}/");
        return IsLoopback(secure) ? [secure, new($"http://{domain}/")] : [secure];
    }

    public static bool IsLoopback(Uri address) =>
        address.Host == "localhost" || (IPAddress.TryParse(address.Host, out IPAddress? ip) && IPAddress.IsLoopback(ip));

    /// <summary>Whether a login may go to the token server that a registry names: it never crosses a network in plain text.</summary>
    public static bool MayAuthenticateAt(Uri registry, Uri tokenServer) =>
        tokenServer.Scheme == Uri.UriSchemeHttps
        || (tokenServer.Scheme == Uri.UriSchemeHttp && IsLoopback(registry) && IsLoopback(tokenServer));
}

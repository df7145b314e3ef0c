using System.Net;
using Skep.Specs;

namespace Skep.Registries;

/// <summary>Where a registry is, and where its login may be sent. Pure.</summary>
public static class RegistryAddress
{
    /// <summary>What <see cref="DomainOf"/> accepts, for error messages.</summary>
    public const string Expected = "expected HOST[:PORT] as in image names, such as registry.example:5000 or docker.io";

    /// <summary>The domain of a registry as users and Docker's config files write it; null if the text is none.</summary>
    public static string? DomainOf(string text)
    {
        string host = text.Trim().ToLowerInvariant().Split("://", 2)[^1].TrimEnd('/');
        host = host.EndsWith("/v1", StringComparison.Ordinal) || host.EndsWith("/v2", StringComparison.Ordinal) ? host[..^3] : host;
        host = host is "index.docker.io" or "registry-1.docker.io" ? ImageReference.DefaultDomain : host;
        return ImageReference.TryParse(host + "/image", out ImageReference? image) && image.Domain == host && host != ClusterImage.Domain
            && Uri.TryCreate($"https://{host}/", UriKind.Absolute, out _)
            ? host
            : null;
    }

    /// <summary>The name under which Docker keeps the login of a domain.</summary>
    public static string ServerOf(string domain) => domain == ImageReference.DefaultDomain ? "https://index.docker.io/v1/" : domain;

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

using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Access;
using Skep.Api.Calls;

namespace Skep.WebConsole.Web;

/// <summary>Refuses requests that another site makes a browser send, and tells the browser what the page may do.</summary>
/// <param name="options">The console's names; null if only <c>swarmctl console</c> reaches it.</param>
/// <param name="otherConsoles">The other managers' consoles, whose pages fail over to this one when their manager fails.</param>
internal sealed class RequestGuard(ConsoleOptions? options, Func<IReadOnlyList<string>> otherConsoles)
{
    private readonly HashSet<string> _hosts = new(
        options is null ? ["localhost"] : ["localhost", new Uri(options.Url).IdnHost, .. options.Hosts], StringComparer.OrdinalIgnoreCase);

    /// <exception cref="Grpc.Core.RpcException">The request is for another host, or from another site.</exception>
    public void Check(HttpContext http)
    {
        IHeaderDictionary headers = http.Response.Headers;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers.Vary = "Origin, Accept-Encoding";
        headers["Referrer-Policy"] = "no-referrer";
        if (!IsOwnHost(http))
        {
            throw Refusal.Denied($"unknown host {http.Request.Host}: to allow it, start swarmd with --console-url");
        }
        string? origin = http.Request.Headers.Origin;
        if (origin is null || origin == $"{http.Request.Scheme}://{http.Request.Host}" || origin == options?.Url)
        {
            return;
        }
        if (!otherConsoles().Contains(origin)
            && !otherConsoles().Contains(origin.Replace("//localhost:", "//127.0.0.1:", StringComparison.Ordinal)))
        {
            throw Refusal.Denied($"cross-origin requests from {LogText.Printable(origin)} are not allowed");
        }
        headers.AccessControlAllowOrigin = origin;
        headers.AccessControlAllowHeaders = "Authorization, Content-Type";
        headers.AccessControlExposeHeaders = ResponseHeader.Stale;
        headers.AccessControlMaxAge = "600";
    }

    /// <summary>The page runs only scripts of the managers' consoles, talks only to them, and shows in no frame.</summary>
    public string ContentSecurityPolicy()
    {
        IReadOnlyList<string> others = otherConsoles();
        string consoles = string.Join(' ', ["'self'", .. others]);
        string sockets = string.Concat(others.Select(static url => " ws" + url["http".Length..]));
        return $"default-src 'none'; script-src {consoles}; style-src {consoles} 'unsafe-inline'; connect-src {consoles}{sockets}; "
            + "img-src 'self' data: blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    }

    // Any port is accepted, because users forward ports. A foreign name that resolves to this machine is not (DNS rebinding).
    private bool IsOwnHost(HttpContext http)
    {
        string host = http.Request.Host.Host.Trim('[', ']');
        return _hosts.Contains(host) || (IPAddress.TryParse(host, out IPAddress? address)
            && (IPAddress.IsLoopback(address) || address.MapToIPv6().Equals(http.Connection.LocalIpAddress?.MapToIPv6())))
            || (host.Length > 0 && host.Equals(options?.ClusterHost(), StringComparison.OrdinalIgnoreCase));
    }
}

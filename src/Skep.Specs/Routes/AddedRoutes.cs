using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>The routes that a request adds, and the hosts that they compete with. Authorization and admission must agree on both.</summary>
public static class AddedRoutes
{
    /// <summary>The routes in <c>skep.route</c> with a host and path that are new to the service; all if its stack changes.</summary>
    /// <param name="stored">The service to update; null for a new one.</param>
    public static IEnumerable<HttpRoute> Of(ServiceSpec spec, Service? stored)
    {
        if (SkepLabels.Requested(spec)[SkepLabels.Route] is null)
        {
            return [];
        }
        bool staysInStack = StackLabels.StackOf(spec.Annotations) == StackLabels.StackOf(stored?.Spec?.Annotations);
        IEnumerable<HttpRoute> had = stored is not null && staysInStack ? Own(ServiceRoutes.Of(stored, [], static _ => null)) : [];
        return Own(ServiceRoutes.Requested(spec, [], static _ => null))
            .ExceptBy(had.Select(static r => (r.Host, r.Path)), static r => (r.Host, r.Path));
    }

    /// <summary>The wildcard that matches a host; null if the host is a wildcard, or has one label or none.</summary>
    public static string? WildcardAbove(string host) =>
        !HostNames.IsWildcard(host) && host.IndexOf('.', StringComparison.Ordinal) is > 0 and int dot ? $"*{host[dot..]}" : null;

    /// <summary>A host, followed by the wildcard above it or by the known hosts below it.</summary>
    /// <param name="known">Lists hosts. It is called only for a wildcard.</param>
    public static IEnumerable<string> Overlapping(string host, Func<IEnumerable<string>> known) =>
        HostNames.IsWildcard(host) ? known().Where(other => WildcardAbove(other) == host).Order(StringComparer.Ordinal).Prepend(host)
        : WildcardAbove(host) is { } wildcard ? [host, wildcard]
        : [host];

    private static IEnumerable<HttpRoute> Own(ServiceRoutes routes) =>
        routes.Routes.Where(static r => !r.IsFromTraefik).Select(static r => r.Route);
}

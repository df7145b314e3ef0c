using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Manager.Routing.Claims;

/// <summary>A host that routers serve. It may be a wildcard.</summary>
/// <param name="HasHttps">Whether one of its routes is served on HTTPS.</param>
/// <param name="ServiceIds">The services that serve it, the one that has had it longest first.</param>
public sealed record ServedHost(string Host, bool HasHttps, IReadOnlyList<string> ServiceIds);

/// <summary>The hosts of the routes that hold their claims.</summary>
public static class ServedHosts
{
    /// <summary>All of them, by name. Routes without a host are left out.</summary>
    public static IReadOnlyList<ServedHost> Of(IStoreLists view)
    {
        var records = SharedKinds.Hosts.All(view).ToDictionary(StringComparer.Ordinal);
        if (records.Count == 0)
        {
            return [];
        }
        var services = view.List<Service>().ToDictionary(static s => s.Id, StringComparer.Ordinal);
        var rules = new ClaimRules(
            StoredSettings.Of(view), () => Teams.Of(view), services.GetValueOrDefault, records.GetValueOrDefault, () => records.Keys);
        return
        [
            .. from host in records.Keys.Where(static host => host.Length > 0).Order(StringComparer.Ordinal)
               from service in rules.HoldersOf(host)
               from declared in DeclaredRoutes.Of(service, rules.Settings)
               where declared.Route.Host == host && rules.Holds(service, Claim.Of(declared.Route))
               group (service.Id, declared.Route.Https) by host into routes
               select new ServedHost(routes.Key, routes.Any(static r => r.Https), [.. routes.Select(static r => r.Id).Distinct()]),
        ];
    }

    /// <summary>Whether a change can affect <see cref="Of"/>.</summary>
    public static bool MayChange(StoreChange change) =>
        change.Object is not Resource { Kind: SharedKinds.Account } && RouteIndex.DependsOn(change);
}

using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using ForwardAuth = Skep.V1.HttpMiddleware.Types.ForwardAuth;
using Reach = Skep.V1.HttpMiddleware.Types.ForwardAuth.Types.Reach;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Decides where the address of a forward authentication leads. Routers reach every task and their own machine, so an address in a
/// service's labels may lead only where that service's own containers could connect. Pure.
/// </summary>
internal sealed class AuthServers
{
    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly HashSet<string> _internalNetworks = new(StringComparer.Ordinal);
    private readonly Counts<string> _servicesByName = new();

    // The services with routes whose addresses were resolved by a name, or from the networks of the service with an ID.
    private readonly Counts<string> _usersOf = new();
    private readonly Counts<string> _keysOf = new();

    public AuthServers(IStoreLists view)
    {
        foreach (Network network in view.List<Network>())
        {
            Set(network, exists: true);
        }
        foreach (Service service in view.List<Service>())
        {
            Set(service, exists: true);
        }
    }

    /// <summary>Whether a network is internal does not change, and it exists before the services on it.</summary>
    public void Set(Network network, bool exists)
    {
        _internalNetworks.Remove(network.Id);
        if (exists && network.Spec?.Internal == true)
        {
            _internalNetworks.Add(network.Id);
        }
    }

    /// <returns>The IDs of the services whose routes may have changed.</returns>
    public List<string> Set(Service service, bool exists)
    {
        _services.Remove(service.Id, out Service? old);
        if (exists)
        {
            _services[service.Id] = service;
        }
        if (exists && DeclaredRoutes.AreSame(old, service) && SpecReferences.NetworksOf(old?.Spec).SequenceEqual(NetworksOf(service)))
        {
            return [];
        }
        (List<string> before, List<string> after) = (NamesOf(old), NamesOf(exists ? service : null));
        before.ForEach(name => _servicesByName.Remove(name, service.Id));
        after.ForEach(name => _servicesByName.Add(name, service.Id));
        List<string> users = [.. before.Concat(after).Append(service.Id).SelectMany(UsersOf)];
        foreach (string key in _keysOf.Of(service.Id).ToList())
        {
            _keysOf.Remove(service.Id, key);
            _usersOf.Remove(key, service.Id);
        }
        return users;
    }

    /// <summary>The IDs of the services whose routes depend on who has a name.</summary>
    public IReadOnlyCollection<string> UsersOf(string name) => _usersOf.Of(name);

    /// <summary>Completes the forward authentications of a service's route, or gives it a problem.</summary>
    public void Resolve(HttpRoute route, Service user, Teams teams, ClaimRules claims)
    {
        for (int i = 0; i < route.Middlewares.Count; i++)
        {
            if (route.Middlewares[i].ForwardAuth?.Clone() is not { } auth)
            {
                continue;
            }
            if (Resolve(auth, user, teams, claims) is { } problem)
            {
                route.Problem = problem;
                route.Middlewares.Clear();
                return;
            }
            route.Middlewares[i] = new() { ForwardAuth = auth };
        }
    }

    private static IEnumerable<NetworkAttachmentConfig> NetworksOf(Service service) => SpecReferences.NetworksOf(service.Spec);

    // Its name, with and without that of its stack.
    private static string[] OwnNamesOf(Service service)
    {
        (string name, string prefix) = (service.Spec?.Annotations?.Name ?? "", $"{DeclaredRoutes.StackOf(service)}_");
        return name.StartsWith(prefix, StringComparison.Ordinal) ? [name, name[prefix.Length..]] : [name];
    }

    private static List<string> NamesOf(Service? service) => service is null
        ? []
        : [.. OwnNamesOf(service).Concat(NetworksOf(service).SelectMany(static n => n.Aliases))
            .Select(static n => n.ToLowerInvariant()).Distinct()];

    private static bool HasFullName(Service service, string name) =>
        name.Equals(service.Spec.Annotations.Name, StringComparison.OrdinalIgnoreCase);

    // Whether the containers of one service reach another by a name.
    private static bool Reaches(Service from, Service to, string name) => from.Id == to.Id || NetworksOf(to).Any(network =>
        NetworksOf(from).Any(own => own.Target == network.Target)
        && (HasFullName(to, name) || network.Aliases.Contains(name, StringComparer.OrdinalIgnoreCase)));

    // Returns the problem, or null.
    private string? Resolve(ForwardAuth auth, Service user, Teams teams, ClaimRules claims)
    {
        string host = new Uri(auth.Address).Host.TrimEnd('.');
        string name = host.StartsWith("tasks.", StringComparison.Ordinal) ? host["tasks.".Length..] : host;
        Service definer = _services[auth.DefinedBy.Length > 0 ? auth.DefinedBy : user.Id];
        Watch(name, user);
        Watch(definer.Id, user);
        Watch(user.Id, user);
        Service[] reached =
        [
            .. _servicesByName.Of(name).Select(id => _services[id])
                .Where(server => auth.IsAdministrators ? HasFullName(server, name) && name != "localhost" : Reaches(definer, server, name)),
        ];
        string subject = $"its authentication server {UserText.Short(host)}";
        if (reached.Length == 0)
        {
            // The address may lead back to the cluster's routers, where any team can claim a host that is free.
            List<string> routed = [.. AddedRoutes.Overlapping(host, static () => [])];
            routed.ForEach(key => Watch(key, user));
            string? why = routed.SelectMany(claims.HoldersOf).All(holder => teams.Trusts(user, holder))
                ? ResolveOutside(auth, host, definer)
                : "is a host that another team serves: remove that team's route, or use another server";
            return why is null ? null : $"{subject} {why}";
        }

        // Whoever can change the server can let anyone in.
        Service[] nearest =
        [
            .. reached.Where(server => teams.Trusts(user, server))
                .GroupBy(server => (server.Id == definer.Id, DeclaredRoutes.StackOf(server) == DeclaredRoutes.StackOf(definer)))
                .MaxBy(static group => group.Key) ?? Enumerable.Empty<Service>(),
        ];
        switch (nearest)
        {
            case [var only]:
                (auth.Reach, auth.ServiceId) = (Reach.Service, only.Id);
                return null;
            case []:
                return $"{subject} is a service that another team can change: use one without a label that a role is bound to";
            default:
                return $"{subject} is the name of {nearest.Length} services: use the full name of one";
        }
    }

    private string? ResolveOutside(ForwardAuth auth, string host, Service definer)
    {
        bool isOutside = host.Contains('.') || IPAddress.TryParse(host, out _);
        if (auth.IsAdministrators)
        {
            auth.Reach = Reach.Anywhere;
            return isOutside || host == "localhost" ? null : "is not the full name of a service: deploy it, or correct the middleware";
        }
        if (!isOutside)
        {
            return "is not a service on a network of the service that defines the middleware: deploy it, or connect both to one network";
        }
        if (SkepLabels.Of(definer)[SkepLabels.NetworkOf] is { } owner)
        {
            return $"is outside the cluster: define the middleware on {owner}, whose network the service shares";
        }
        auth.Reach = Reach.Outside;
        return NetworksOf(definer).Any() && NetworksOf(definer).All(network => _internalNetworks.Contains(network.Target))
            ? "is outside the cluster, but the service that defines the middleware is only on internal networks: add another network"
            : null;
    }

    private void Watch(string key, Service user)
    {
        if (_usersOf[key, user.Id] == 0)
        {
            _usersOf.Add(key, user.Id);
            _keysOf.Add(user.Id, key);
        }
    }
}

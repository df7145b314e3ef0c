using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// The routes of all services and the claims on their hosts. It follows the store one change at a time, and knows which services and hosts
/// a change may affect. Pure.
/// </summary>
internal sealed class RouteIndex
{
    private static readonly ServiceRoutes NoRoutes = new([], []);

    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredHost> _records;
    private readonly Dictionary<string, StoredAccount> _accounts;
    private readonly Counts<string> _servicesOfHost = new();
    private readonly Counts<string> _hostsBelow = new();
    private readonly SharedMiddlewares _middlewares = new();
    private readonly ImagePorts _imagePorts = new();
    private readonly AuthServers _authServers;
    private HashSet<string> _changedServices = new(StringComparer.Ordinal);
    private HashSet<string> _changedHosts = new(StringComparer.Ordinal);
    private Teams _teams;

    public RouteIndex(IStoreLists view)
    {
        _records = SharedKinds.Hosts.All(view).ToDictionary(StringComparer.Ordinal);
        _accounts = SharedKinds.Accounts.All(view).ToDictionary(StringComparer.Ordinal);
        _teams = new(_accounts.Values);
        _authServers = new(view);
        Rules = RulesFor(StoredSettings.Of(view));
        _changedHosts.UnionWith(_records.Keys);
        foreach (Service service in view.List<Service>())
        {
            SetService(service.Id, service);
        }
        bool needsTasks = _services.Values.Any(static service => ImagePort.IsNeeded(service.Spec.Annotations, service.Spec.Task));
        foreach (SwarmTask task in needsTasks ? view.List<SwarmTask>() : [])
        {
            _imagePorts.Set(task, exists: true);
        }
    }

    public ClaimRules Rules { get; private set; }

    public RoutingSettings Settings => Rules.Settings;

    /// <summary>The services whose labels may declare routes, by ID.</summary>
    public IReadOnlyDictionary<string, Service> Services => _services;

    /// <summary>Whether <see cref="TakeChangedHosts"/> would return any.</summary>
    public bool HasChangedHosts => _changedHosts.Count > 0;

    /// <summary>Whether a change can affect routes, claims or middlewares.</summary>
    public static bool DependsOn(StoreChange change) => change.Object switch
    {
        Service service => (IsRelevant(service) || IsRelevant(change.Old as Service))
            && (change.Kind != StoreChangeKind.Update || !DeclaredRoutes.AreSame(service, change.Old as Service)),
        Resource resource => resource.Kind is SharedKinds.Host or SharedKinds.Account || SharedKinds.Routing.KeyOf(resource) is not null,
        _ => false,
    };

    /// <summary>The services that have a route for a host, with or without its claim.</summary>
    public IEnumerable<Service> ServicesOf(string host) => _servicesOfHost.Of(host).Select(id => _services[id]);

    /// <summary>The routes of a service, with the middlewares that it may use of other services.</summary>
    public ServiceRoutes RoutesOf(string serviceId)
    {
        if (!_services.TryGetValue(serviceId, out Service? service))
        {
            return NoRoutes;
        }
        var routes = ServiceRoutes.Of(service, Settings, name => _middlewares.Find(name, service, _teams));
        foreach (DeclaredRoute declared in routes.Routes)
        {
            if (declared.NeedsImagePort && _imagePorts.Of(serviceId) is { } port)
            {
                (declared.Route.Port, declared.Route.Problem) = (port, "");
            }
            _authServers.Resolve(declared.Route, service, _teams, Rules);
        }
        return routes;
    }

    /// <summary>Whether routers get one of a service's routes.</summary>
    public bool HoldsClaim(string serviceId, HttpRoute route) => Rules.Holds(_services[serviceId], Claim.Of(route));

    /// <summary>Whether the record of a host has claims that have ended, or lacks those of a service that may have them.</summary>
    public bool IsOutOfDate(string host, Service? service) =>
        !Rules.Settle(host, service).Equals(_records.GetValueOrDefault(host) ?? new());

    /// <summary>Whether the record of a host names a service, even in a claim that has ended.</summary>
    public bool IsRecorded(string host, Service service) =>
        _records.GetValueOrDefault(host)?.Claims.Any(c => c.ServiceId == service.Id) == true;

    /// <summary>The IDs of the services whose routes may have changed since the last call.</summary>
    public IReadOnlyCollection<string> TakeChanged() => Take(ref _changedServices);

    /// <summary>The hosts whose records may have become out of date since the last call.</summary>
    public IReadOnlyCollection<string> TakeChangedHosts() => Take(ref _changedHosts);

    /// <summary>Adds, replaces or removes any object.</summary>
    public void Set(IStoreObject stored, bool exists)
    {
        switch (stored)
        {
            case Service service:
                _changedServices.UnionWith(_authServers.Set(service, exists));
                if (!DeclaredRoutes.AreSame(_services.GetValueOrDefault(service.Id), exists ? service : null))
                {
                    SetService(service.Id, exists ? service : null);
                }
                break;
            case SwarmTask task:
                bool hasPortChanged = _imagePorts.Set(task, exists);
                _changedServices.UnionWith(hasPortChanged ? [task.ServiceId] : []);
                break;
            case Network network:
                _authServers.Set(network, exists);
                break;
            case Resource resource when SharedKinds.Hosts.Read(resource) is var (host, record):
                NoteChange(host); // for the services that lose a claim
                Put(_records, host, exists ? record : null);
                NoteChange(host);
                break;
            case Resource resource when SharedKinds.Accounts.Read(resource) is var (name, account):
                Put(_accounts, name, exists ? account : null);
                if (new Teams(_accounts.Values) is var teams && !teams.IsSameAs(_teams))
                {
                    _teams = teams;
                    Reindex(Settings);
                }
                break;
            case Resource resource when StoredSettings.Read(resource) is { } settings:
                Reindex(exists ? settings : new());
                break;
        }
    }

    private static bool IsRelevant(Service? service) => ServiceRoutes.MayHave(service?.Spec);

    private static string[] Take(ref HashSet<string> changed)
    {
        string[] taken = [.. changed];
        changed = taken.Length == 0 ? changed : new(StringComparer.Ordinal);
        return taken;
    }

    private static void Put<T>(Dictionary<string, T> all, string key, T? value)
        where T : class
    {
        all.Remove(key);
        if (value is not null)
        {
            all[key] = value;
        }
    }

    private ClaimRules RulesFor(RoutingSettings settings) =>
        new(settings, () => _teams, id => _services.GetValueOrDefault(id), host => _records.GetValueOrDefault(host), () => _records.Keys);

    private IEnumerable<string> HostsOf(Service? service) =>
        DeclaredRoutes.ClaimsOf(service, Settings).Select(static claim => claim.Host).Distinct();

    private void Reindex(RoutingSettings settings)
    {
        Service[] all = [.. _services.Values];
        Array.ForEach(all, service => SetService(service.Id, null));
        Rules = RulesFor(settings);
        Array.ForEach(all, service => SetService(service.Id, service));
    }

    private void SetService(string id, Service? service)
    {
        service = IsRelevant(service) ? service : null;
        Service? old = _services.GetValueOrDefault(id);
        if (old is null && service is null)
        {
            return;
        }
        Put(_services, id, service);
        _changedServices.Add(id);
        _changedServices.UnionWith(_middlewares.Replace(old, service, Settings));
        foreach (string host in HostsOf(old))
        {
            _servicesOfHost.Remove(host, id);
            if (AddedRoutes.WildcardAbove(host) is { } wildcard)
            {
                _hostsBelow.Remove(wildcard, host);
            }
            NoteChange(host);
        }
        foreach (string host in HostsOf(service))
        {
            _servicesOfHost.Add(host, id);
            if (AddedRoutes.WildcardAbove(host) is { } wildcard)
            {
                _hostsBelow.Add(wildcard, host);
            }
            NoteChange(host);
        }
    }

    // Services may wait for the host itself, for the wildcard above it, or for a host below it.
    private void NoteChange(string host)
    {
        _changedServices.UnionWith(_records.GetValueOrDefault(host)?.Claims.Select(static c => c.ServiceId) ?? []);
        _changedServices.UnionWith(_authServers.UsersOf(host));
        _changedHosts.Add(host);
        _changedHosts.UnionWith(_hostsBelow.Of(host));
        if (AddedRoutes.WildcardAbove(host) is { } wildcard && _servicesOfHost.Of(wildcard).Count > 0)
        {
            _changedHosts.Add(wildcard);
        }
    }
}

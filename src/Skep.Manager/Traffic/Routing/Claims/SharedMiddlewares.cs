using Docker.Swarmkit.V1;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Finds the middlewares that services define for others. A service may use a definition only if every user who can change it can also
/// change the service, so no team can plant or alter another's login. Of those definitions, the ones in its own stack come first.
/// </summary>
internal sealed class SharedMiddlewares
{
    private readonly Dictionary<string, (Service Service, IReadOnlyDictionary<string, SharedMiddleware> Defined)> _definers = [];
    private readonly Counts<Scope> _definersIn = new();
    private readonly Counts<Scope> _usersIn = new();
    private readonly Dictionary<string, HashSet<Scope>> _searchedBy = new(StringComparer.Ordinal);

    /// <summary>The middleware that a service gets for a name; null if no service defines it.</summary>
    public SharedMiddleware? Find(string name, Service user, Teams teams)
    {
        foreach (Scope scope in ScopesOf(name, user))
        {
            HashSet<Scope> searched = _searchedBy.GetValueOrDefault(user.Id) ?? (_searchedBy[user.Id] = []);
            if (searched.Add(scope))
            {
                _usersIn.Add(scope, user.Id);
            }
            string[] trusted =
                [.. _definersIn.Of(scope).Order(StringComparer.Ordinal).Where(id => teams.Trusts(user, _definers[id].Service))];
            SharedMiddleware[] found = Array.ConvertAll(trusted, id => _definers[id].Defined[name]);
            if (found is [var first, ..])
            {
                return found.All(other => other.Problem == first.Problem && other.Steps.SequenceEqual(first.Steps))
                    ? first with { Steps = [.. first.Steps.Select(step => DefinedBy(trusted[0], step))] }
                    : new([], "several services define it differently: make the definitions equal, or define it on this service");
            }
        }
        return _definersIn.Of(ScopesOf(name, user)[^1]).Count == 0 ? null
            : new([], "it is defined only on services that another team can change: define it on this service, or on one without a "
                + "label that a role is bound to");
    }

    /// <summary>Replaces one version of a service by the next. Either may be null.</summary>
    /// <returns>The IDs of the services that have searched for one of its middlewares.</returns>
    public List<string> Replace(Service? old, Service? next, RoutingSettings settings)
    {
        List<Scope> changed = [];
        if (old is not null && _searchedBy.Remove(old.Id, out HashSet<Scope>? searched))
        {
            searched.ToList().ForEach(scope => _usersIn.Remove(scope, old.Id));
        }
        if (old is not null && _definers.Remove(old.Id, out (Service, IReadOnlyDictionary<string, SharedMiddleware> Defined) before))
        {
            changed.AddRange(before.Defined.Keys.SelectMany(name => ScopesOf(name, old)));
            changed.ForEach(scope => _definersIn.Remove(scope, old.Id));
        }
        if (next is not null && ServiceRoutes.MiddlewaresOf(next.Spec, settings) is { Count: > 0 } defined)
        {
            _definers[next.Id] = (next, defined);
            foreach (Scope scope in defined.Keys.SelectMany(name => ScopesOf(name, next)))
            {
                _definersIn.Add(scope, next.Id);
                changed.Add(scope);
            }
        }
        return [.. changed.Distinct().SelectMany(_usersIn.Of)];
    }

    // The name in an address means what it means to the service that has written it.
    private static HttpMiddleware DefinedBy(string serviceId, HttpMiddleware step) =>
        step.ForwardAuth is { IsAdministrators: false } auth ? new() { ForwardAuth = new(auth) { DefinedBy = serviceId } } : step;

    private static Scope[] ScopesOf(string name, Service service) =>
        [new(name.ToUpperInvariant(), DeclaredRoutes.StackOf(service)), new(name.ToUpperInvariant(), null)];

    // A name in one stack, or with null in the whole cluster.
    private readonly record struct Scope(string Name, string? Stack);
}

using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// The routes in the labels of stored services, without the middlewares of other services: enough for their hosts and paths. Each version
/// of a service is parsed once, for all readers.
/// </summary>
internal static class DeclaredRoutes
{
    private static readonly ConditionalWeakTable<Service, Parsed> Cache = [];
    private static readonly Parsed None = new(new(), [], []);

    public static IReadOnlyList<DeclaredRoute> Of(Service? service, RoutingSettings settings) => Parse(service, settings).Routes;

    public static IReadOnlySet<Claim> ClaimsOf(Service? service, RoutingSettings settings) => Parse(service, settings).Claims;

    /// <summary>The service's stack; empty if it has none.</summary>
    public static string StackOf(Service service) => StackLabels.StackOf(service.Spec?.Annotations) ?? "";

    /// <summary>Whether a deployment has stopped the service, as in a rename. It then only waits for its removal.</summary>
    public static bool IsStoppedForSuccessor(Service service) =>
        service.Spec?.Annotations?.Labels.ContainsKey(StackLabels.StoppedFor) == true;

    /// <summary>Whether two versions of a service have the same labels in effect.</summary>
    public static bool AreSame(Service? one, Service? other) =>
        Equals(one?.Spec?.Annotations, other?.Spec?.Annotations) && LabelLevel.Of(one?.SpecVersion) == LabelLevel.Of(other?.SpecVersion)
        && NeedsImagePort(one) == NeedsImagePort(other);

    private static bool NeedsImagePort(Service? service) => ImagePort.IsNeeded(service?.Spec?.Annotations, service?.Spec?.Task);

    private static Parsed Parse(Service? service, RoutingSettings settings)
    {
        if (service is null)
        {
            return None;
        }
        if (Cache.TryGetValue(service, out Parsed? known) && known.Settings.EntryPoints.Equals(settings.EntryPoints)
            && known.Settings.ExposesByDefault == settings.ExposesByDefault)
        {
            return known;
        }
        if (!ServiceRoutes.MayHave(service.Spec))
        {
            return None;
        }
        var relevant = new RoutingSettings { EntryPoints = { settings.EntryPoints }, ExposesByDefault = settings.ExposesByDefault };
        IReadOnlyList<DeclaredRoute> routes = ServiceRoutes.Of(service, relevant, static _ => null).Routes;
        var parsed = new Parsed(relevant, routes, [.. routes.Select(static r => Claim.Of(r.Route))]);
        Cache.AddOrUpdate(service, parsed);
        return parsed;
    }

    private sealed record Parsed(RoutingSettings Settings, IReadOnlyList<DeclaredRoute> Routes, HashSet<Claim> Claims);
}

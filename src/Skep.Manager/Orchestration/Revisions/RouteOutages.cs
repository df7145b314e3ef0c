using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>The services whose tasks run, but cannot be reached on a routed port.</summary>
internal static class RouteOutages
{
    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredRouteOutage> Stored { get; } = new("skep.route-outage.v1", StoredRouteOutage.Parser);

    public static string Describe(StoredRouteOutage outage) => $"No task is reachable on the routed port {outage.Port}";

    public static Reason Explain(StoredRouteOutage outage) => new()
    {
        Kind = Reason.Types.Kind.Route,
        Summary = $"no task is reachable on the routed port {outage.Port}",
        Mend = $"Check that the application listens on 0.0.0.0:{outage.Port}, and the network between routers and tasks.",
    };
}

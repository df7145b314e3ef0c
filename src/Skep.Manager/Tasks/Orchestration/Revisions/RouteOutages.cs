using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration.Revisions;

/// <summary>The services whose tasks run, but cannot be reached on a routed port, or respond with errors.</summary>
internal static class RouteOutages
{
    /// <summary>With this many errors, the service counts as down.</summary>
    public const int SeverePercent = 50;

    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredRouteOutage> Stored { get; } = new("skep.route-outage.v1", StoredRouteOutage.Parser);

    public static bool IsSevere(StoredRouteOutage outage) => outage.Port > 0 || outage.ErrorPercent >= SeverePercent;

    public static string Describe(StoredRouteOutage outage) => outage.Port > 0
        ? $"No task is reachable on the routed port {outage.Port}"
        : $"{outage.ErrorPercent}% of requests get a 5xx response";

    public static Reason Explain(StoredRouteOutage outage, string service) => new()
    {
        Kind = Reason.Types.Kind.Route,
        Summary = outage.Port > 0 ? $"no task is reachable on the routed port {outage.Port}" : Describe(outage),
        Mend = outage.Port > 0
            ? $"Check that the application listens on 0.0.0.0:{outage.Port}, and the network between routers and tasks."
            : $"See the application's errors: swarmctl service logs {service}",
    };
}

using System.Diagnostics.Metrics;
using Skep.Manager.Routing.Routers;

namespace Skep.Node.Metrics;

/// <summary>The leader's metrics on the HTTP routers.</summary>
internal static class RouterHubMetrics
{
    public static void AddTo(Meter meter, RouterHub hub)
    {
        meter.CreateObservableGauge("skep.routers.connected", () => hub.Connected.Count, description: "Routers connected to the leader");
        meter.CreateObservableGauge(
            "skep.routers.lagging", () => hub.LaggingCount, description: "Routers that have not applied an update within 5 s");
    }
}

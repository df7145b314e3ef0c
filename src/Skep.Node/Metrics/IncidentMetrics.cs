using System.Diagnostics.Metrics;
using Skep.Manager.Alerts;

namespace Skep.Node.Metrics;

/// <summary>Open incidents and undelivered alerts, on the leader.</summary>
internal static class IncidentMetrics
{
    public static Meter Start(AlertsService alerts, Func<bool> isLeading)
    {
        var meter = new Meter(NodeMetrics.MeterName);
        meter.CreateObservableGauge(
            "skep.incidents.open", () => isLeading() ? alerts.Incidents.Count(static i => i.EndedAt is null) : 0, description: "Incidents");
        meter.CreateObservableGauge(
            "skep.alerts.failing_receivers",
            () => alerts.Receivers.Count(static r => r.Error.Length > 0),
            description: "Receivers that do not accept their alerts");
        return meter;
    }
}

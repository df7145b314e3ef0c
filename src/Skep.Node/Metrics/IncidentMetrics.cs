using System.Diagnostics.Metrics;
using Skep.Manager;
using Skep.Manager.Alerts;

namespace Skep.Node.Metrics;

/// <summary>Problems, open incidents and undelivered alerts, on the leader.</summary>
internal static class IncidentMetrics
{
    public static Meter Start(ManagerParts manager, Func<bool> isLeading)
    {
        AlertsService alerts = manager.Status.Alerts;
        var meter = new Meter(NodeMetrics.MeterName);
        meter.CreateObservableGauge(
            "skep.incidents.open",
            () => isLeading() ? alerts.Incidents.Count(static i => i.EndedAt is null) : 0,
            description: "Incidents that have not ended");
        meter.CreateObservableGauge(
            "skep.alerts.failing_receivers",
            () => alerts.Receivers.Count(static r => r.Error.Length > 0),
            description: "Receivers that do not accept their alerts");
        meter.CreateObservableGauge("skep.problems", CountProblems, description: "What is wrong now, by kind and severity");
        return meter;

        IEnumerable<Measurement<int>> CountProblems() =>
            from count in isLeading() ? manager.CountProblems() : []
            let severity = count.Key.Severity == V1.ProblemSeverity.Critical ? "critical" : "warning"
            select new Measurement<int>(count.Value, new("kind", count.Key.Kind), new("severity", severity));
    }
}

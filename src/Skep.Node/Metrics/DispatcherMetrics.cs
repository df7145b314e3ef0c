using System.Diagnostics.Metrics;
using Skep.Manager.Dispatch;

namespace Skep.Node.Metrics;

/// <summary>The leader's metrics on its contact with the nodes.</summary>
internal static class DispatcherMetrics
{
    public static void AddTo(Meter meter, NodeDispatcher dispatcher)
    {
        meter.CreateObservableGauge(
            "skep.dispatcher.silent_nodes",
            () => dispatcher.HeldNodes,
            description: "Nodes that became unreachable together and whose tasks are not rescheduled");
        meter.CreateObservableCounter(
            "skep.dispatcher.paused", () => dispatcher.PausedTime.TotalSeconds, "s", "Time the leader could not receive heartbeats");
        meter.CreateObservableCounter(
            "skep.dispatcher.refused_registrations",
            () => dispatcher.RefusedRegistrations,
            description: "Registrations refused because too many were in progress");
    }
}

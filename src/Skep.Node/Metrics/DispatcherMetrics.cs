using System.Diagnostics.Metrics;
using Skep.Manager.Dispatch;

namespace Skep.Node.Metrics;

/// <summary>What a leader measures of its contact with the nodes.</summary>
internal static class DispatcherMetrics
{
    public static void AddTo(Meter meter, NodeDispatcher dispatcher)
    {
        meter.CreateObservableGauge(
            "skep.dispatcher.silent_nodes",
            () => dispatcher.HeldNodes,
            description: "Nodes that fell silent together and keep their tasks");
        meter.CreateObservableCounter(
            "skep.dispatcher.paused", () => dispatcher.PausedTime.TotalSeconds, "s", "Time in which the leader could not listen to nodes");
        meter.CreateObservableCounter(
            "skep.dispatcher.refused_registrations",
            () => dispatcher.RefusedRegistrations,
            description: "Registrations refused because too many were in progress");
    }
}

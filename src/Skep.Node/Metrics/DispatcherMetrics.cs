using System.Diagnostics.Metrics;
using Skep.Manager.Dispatch;
using Skep.Node.Proxy;

namespace Skep.Node.Metrics;

/// <summary>A manager's metrics on its contact with the nodes.</summary>
internal static class DispatcherMetrics
{
    public static void AddTo(Meter meter, NodeDispatcher dispatcher, SessionProxy proxy)
    {
        meter.CreateObservableGauge(
            "skep.dispatcher.sessions", () => proxy.SessionCount, description: "Agents that this manager serves from its own store");
        meter.CreateObservableGauge(
            "skep.dispatcher.bypassed",
            () => proxy.IsBypassed ? 1 : 0,
            description: "1 if this manager forwards its agents' calls, because it lags or the leader runs an earlier version");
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

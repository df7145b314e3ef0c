using System.Diagnostics.Metrics;
using Skep.Networking;
using Skep.Networking.Model;

namespace Skep.Node.Metrics;

/// <summary>The metrics of a node's networking.</summary>
internal static class NetworkMetrics
{
    public static void Add(Meter meter, Func<NetworkStatistics> read)
    {
        meter.CreateObservableGauge(
            "skep.network.problems", () => Problems(read().Problems), description: "Current problems of the node's networking, by kind");
        meter.CreateObservableCounter(
            "skep.network.repairs", () => read().Repairs, description: "Repairs of links and rules that something else had changed");
        meter.CreateObservableGauge(
            "skep.network.table_index", () => (long)read().TableIndex, description: "The store's index in the node's endpoint table");
        meter.CreateObservableGauge(
            "skep.network.table_entries", () => (long)read().TableEntries, description: "Entries in the node's endpoint table");
    }

    private static IEnumerable<Measurement<long>> Problems(IReadOnlyList<NetworkProblem> problems) => Enum.GetValues<NetworkProblemKind>()
        .Select(kind => Count(problems.Count(problem => problem.Kind == kind), "kind", kind.ToString().ToLowerInvariant()));

    private static Measurement<long> Count(long value, string key, string name) => new(value, new KeyValuePair<string, object?>(key, name));
}

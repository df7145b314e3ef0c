using Google.Protobuf.WellKnownTypes;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>Sums a router's samples into one call's reports: at its start, at intervals, and when problems change.</summary>
internal sealed class ReportBatch
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // What the leader keeps. They also keep a report below gRPC's limit for a message.
    private const int MaxRoutes = 10_000, MaxFailingTasks = 1_000, MaxProblems = 20;

    private readonly Dictionary<(string ServiceId, string Route), RouterReport.Types.Traffic> _traffic = [];
    private RouterReport? _sentStatus;
    private TimeSpan _period;

    /// <returns>The report to send; null if none is due.</returns>
    public RouterReport? Add(RouterReport report)
    {
        _period += report.Period?.ToTimeSpan() ?? TimeSpan.Zero;
        foreach (RouterReport.Types.Traffic traffic in report.Traffic)
        {
            Add(traffic);
        }
        var status = new RouterReport
        {
            HttpAddress = report.HttpAddress,
            HttpsAddress = report.HttpsAddress,
            IsDown = report.IsDown,
            FailingTasks = { report.FailingTasks.Take(MaxFailingTasks) },
            FailingRoutes = { report.FailingRoutes },
            Problems = { report.Problems.Take(MaxProblems) },
        };
        if (_period < Interval && status.Equals(_sentStatus))
        {
            return null;
        }
        var due = new RouterReport(status) { Period = Duration.FromTimeSpan(_period), Traffic = { _traffic.Values } };
        (_sentStatus, _period) = (status, TimeSpan.Zero);
        _traffic.Clear();
        return due;
    }

    private void Add(RouterReport.Types.Traffic traffic)
    {
        if (_traffic.TryGetValue((traffic.ServiceId, traffic.Route), out RouterReport.Types.Traffic? sum))
        {
            sum.Requests += traffic.Requests;
            sum.Errors += traffic.Errors;
            sum.Latencies.Add(traffic.Latencies.Skip(sum.Latencies.Count).Select(static _ => 0UL).ToList());
            for (int i = 0; i < traffic.Latencies.Count; i++)
            {
                sum.Latencies[i] += traffic.Latencies[i];
            }
        }
        else if (_traffic.Count < MaxRoutes)
        {
            _traffic[(traffic.ServiceId, traffic.Route)] = traffic;
        }
    }
}

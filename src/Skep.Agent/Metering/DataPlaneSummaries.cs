using Google.Protobuf;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Metering;

/// <summary>Truncates a data plane's statistics to fit in a report.</summary>
internal static class DataPlaneSummaries
{
    // For the summary's own fields.
    private const int ReservedBytes = 128;

    // The tag of a repeated message and its length.
    private const int FramingBytes = 4;

    /// <param name="stats">The current statistics.</param>
    /// <param name="before">The statistics of the previous report, if any.</param>
    /// <param name="elapsed">The time between both.</param>
    public static DataPlaneSummary Of(DataPlaneStats stats, DataPlaneStats? before, TimeSpan elapsed)
    {
        DataPlaneStats kept = stats.Clone();
        kept.FirstSeen?.Last.Clear();
        Truncate(kept);
        var summary = new DataPlaneSummary
        {
            Stats = kept,
            OmittedServices = (uint)(stats.Services.Count - kept.Services.Count),
            OmittedBackends = (uint)(stats.Services.Sum(static s => s.Backends.Count) - kept.Services.Sum(static s => s.Backends.Count)),
        };
        if (before is not null && Equals(before.StartedAt, stats.StartedAt) && elapsed > TimeSpan.Zero)
        {
            double Rate(Func<DataPlaneStats, double> count) => Math.Max(0, count(stats) - count(before)) / elapsed.TotalSeconds;
            summary.ReceiveRate = Rate(static s => s.Ports.Sum(static p => (double)p.Received));
            summary.TransmitRate = Rate(static s => s.Ports.Sum(static p => (double)p.Sent));
            summary.DropRate = Rate(static s => s.Drops.Sum(static d => (double)d.Packets));
        }

        return summary;
    }

    private static void Truncate(DataPlaneStats stats)
    {
        int room = UsageLimits.MaxDataPlaneBytes - ReservedBytes;
        if (stats.CalculateSize() <= room)
        {
            return;
        }

        // A service without backends is listed as one null, and is as urgent as a backend that is down.
        List<(ServiceStats Service, BackendStats? Backend)> byUrgency =
        [
            .. stats.Services.SelectMany(static s => s.Backends.DefaultIfEmpty().Select(b => (Service: s, Backend: b)))
                .OrderBy(static pair => pair.Backend is { State: not BackendStats.Types.State.Down }),
        ];
        byUrgency.ForEach(static pair => pair.Service.Backends.Clear());
        stats.Services.Clear();
        room -= stats.CalculateSize();
        foreach ((ServiceStats service, BackendStats? backend) in byUrgency)
        {
            bool isFirst = service.Backends.Count == 0;
            room -= Size(backend) + (isFirst ? Size(service) : 0);
            if (room < 0)
            {
                return;
            }

            if (isFirst)
            {
                stats.Services.Add(service);
            }

            if (backend is not null)
            {
                service.Backends.Add(backend);
            }
        }
    }

    private static int Size(IMessage? message) => message is null ? 0 : message.CalculateSize() + FramingBytes;
}

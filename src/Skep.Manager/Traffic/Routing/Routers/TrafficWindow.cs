using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>The traffic that routers reported in the last minute, in bounded memory however often they report.</summary>
internal sealed class TrafficWindow
{
    /// <summary>The routes that one router can report in one slot. Further ones are ignored.</summary>
    public const int MaxRoutes = 10_000;

    private const int MaxRouteChars = 512;

    private static readonly TimeSpan Length = TimeSpan.FromMinutes(1);

    // The interval of reports.
    private static readonly TimeSpan SlotLength = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, List<Slot>> _routers = new(StringComparer.Ordinal);

    public void Add(string nodeId, RouterReport report, TimeSpan now)
    {
        if (!_routers.TryGetValue(nodeId, out List<Slot>? slots))
        {
            _routers[nodeId] = slots = [];
        }
        if (slots.Count == 0 || now.Ticks / SlotLength.Ticks != slots[^1].ReportedAt.Ticks / SlotLength.Ticks)
        {
            slots.Add(new());
        }
        Slot slot = slots[^1];
        slot.ReportedAt = now;
        slot.Seconds += report.Period is { } period ? Math.Max(0, period.Seconds + (period.Nanos / 1e9)) : 0;
        foreach (RouterReport.Types.Traffic traffic in report.Traffic)
        {
            slot.CountsOf(traffic.ServiceId, traffic.Route)?.Add(traffic);
        }
    }

    public void Expire(TimeSpan now)
    {
        foreach ((string nodeId, List<Slot> slots) in _routers)
        {
            slots.RemoveAll(slot => now - slot.ReportedAt >= Length);
            if (slots.Count == 0)
            {
                _routers.Remove(nodeId);
            }
        }
    }

    public RouteTraffic Of(string serviceId, string route, TimeSpan now)
    {
        var sum = new RouteTraffic();
        double[] latencies = new double[RouteLatency.BucketCount];
        foreach (List<Slot> slots in _routers.Values)
        {
            double seconds = SecondsOf(slots, now);
            foreach (Counts counts in slots.Select(slot => slot.Routes.GetValueOrDefault((serviceId, route))).OfType<Counts>())
            {
                sum.RequestsPerSecond += counts.Requests / seconds;
                sum.ErrorsPerSecond += counts.Errors / seconds;
                for (int i = 0; i < latencies.Length; i++)
                {
                    latencies[i] += counts.Latencies[i];
                }
            }
        }
        (sum.P50Seconds, sum.P99Seconds) = (Percentile(latencies, 0.5), Percentile(latencies, 0.99));
        return sum;
    }

    /// <summary>The traffic by the ID of a service.</summary>
    /// <param name="routers">The IDs of the nodes that should report.</param>
    /// <param name="isOneDown">Whether another router is down. It may be the one that gets all requests of a service.</param>
    public Func<string, ServiceTraffic> ByService(IReadOnlyCollection<string> routers, bool isOneDown, TimeSpan now)
    {
        bool HasReported(string id) => _routers.GetValueOrDefault(id) is [_, .., var last] && now - last.ReportedAt < 2 * SlotLength;
        bool haveReported = routers.Count > 0 && routers.All(HasReported);
        var none = new ServiceTraffic(IsComplete: haveReported && !isOneDown);
        Dictionary<string, ServiceTraffic> sums = [];
        foreach ((string nodeId, List<Slot> slots) in _routers)
        {
            // The last requests of a router that is down say nothing about the present.
            bool isCurrent = haveReported && routers.Contains(nodeId);

            // A router's first report after a pause can have the requests of a long time.
            double seconds = Math.Max(SecondsOf(slots, now), Length.TotalSeconds / 2);
            foreach (((string serviceId, _), Counts counts) in slots.SelectMany(static slot => slot.Routes))
            {
                ServiceTraffic sum = sums.GetValueOrDefault(serviceId, none);
                sums[serviceId] = sum with
                {
                    Requests = sum.Requests + counts.Requests,
                    Errors = sum.Errors + counts.Errors,
                    PerSecond = sum.PerSecond + (counts.Requests / seconds),
                    IsComplete = sum.IsComplete || (isCurrent && counts.Requests > 0),
                };
            }
        }
        return serviceId => sums.GetValueOrDefault(serviceId, none);
    }

    // The time since a report was due counts as time without requests.
    private static double SecondsOf(List<Slot> slots, TimeSpan now) =>
        Math.Max(1, slots.Sum(static slot => slot.Seconds) + Math.Max(0, (now - slots[^1].ReportedAt - SlotLength).TotalSeconds));

    // Interpolates within a bucket, as Prometheus does. The last bucket has no upper bound, and yields its lower one.
    private static double Percentile(double[] buckets, double fraction)
    {
        ReadOnlySpan<double> bounds = RouteLatency.Bounds;
        double rank = buckets.Sum() * fraction;
        if (rank == 0)
        {
            return 0;
        }
        for (int i = 0; i < bounds.Length; i++)
        {
            if (rank <= buckets[i])
            {
                double lower = i == 0 ? 0 : bounds[i - 1];
                return lower + ((bounds[i] - lower) * rank / buckets[i]);
            }
            rank -= buckets[i];
        }
        return bounds[^1];
    }

    private sealed class Slot
    {
        public TimeSpan ReportedAt { get; set; }

        /// <summary>The time that its reports cover.</summary>
        public double Seconds { get; set; }

        public Dictionary<(string ServiceId, string Route), Counts> Routes { get; } = [];

        /// <returns>Null beyond the limits.</returns>
        public Counts? CountsOf(string serviceId, string route)
        {
            if (!Routes.TryGetValue((serviceId, route), out Counts? counts)
                && Routes.Count < MaxRoutes && serviceId.Length <= ReportLimits.MaxIdChars && route.Length <= MaxRouteChars)
            {
                Routes[(serviceId, route)] = counts = new();
            }
            return counts;
        }
    }

    // In floating point, so that no report can overflow them.
    private sealed class Counts
    {
        public double Requests { get; private set; }

        public double Errors { get; private set; }

        public double[] Latencies { get; } = new double[RouteLatency.BucketCount];

        public void Add(RouterReport.Types.Traffic traffic)
        {
            Requests += traffic.Requests;
            Errors += traffic.Errors;
            for (int i = 0; i < Math.Min(traffic.Latencies.Count, Latencies.Length); i++)
            {
                Latencies[i] += traffic.Latencies[i];
            }
        }
    }
}

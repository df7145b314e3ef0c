using System.Diagnostics.Metrics;
using Skep.Api;
using Skep.V1;
using By = Skep.V1.UsageTopRequest.Types.By;

namespace Skep.Node.Metrics;

/// <summary>The resource usage of services and nodes. Tasks have no metrics, because each restart would create new time series.</summary>
internal static class UsageMetrics
{
    public const string Prefix = "skep.usage.";

    private static readonly Gauge[] OfBoth =
    [
        new("cpu_cores", null, "Busy CPU cores", static r => UsageSample.Of(r.Used).Cpu),
        new("memory", "By", "Memory in use", static r => UsageSample.Of(r.Used).Memory),
        new("disk_read", "By/s", "Read from disks", static r => UsageSample.Of(r.Used).Read),
        new("disk_write", "By/s", "Written to disks", static r => UsageSample.Of(r.Used).Written),
        new("network_receive", "By/s", "Received from the network", static r => UsageSample.Of(r.Used).Received),
        new("network_transmit", "By/s", "Sent to the network", static r => UsageSample.Of(r.Used).Transmitted),
        new("cpu_reserved_cores", null, "CPU cores that running tasks reserve", static r => r.Reserved.CpuCores),
        new("memory_reserved", "By", "Memory that running tasks reserve", static r => r.Reserved.MemoryBytes),
        new("cpu_limit_cores", null, "CPU limit in cores", static r => IfSet(r.Limit.CpuCores)),
        new("memory_limit", "By", "Memory limit", static r => IfSet(r.Limit.MemoryBytes)),
        new("tasks", null, "Running tasks", static r => r.Tasks),
    ];

    private static readonly Gauge DiskAvailable =
        new("disk_available", "By", "Free space for the state directory", static r => r.DiskSpace?.AvailableBytes ?? double.NaN);

    public static RenewedMeter Start(Func<By, IReadOnlyList<UsageRow>> rows, TimeProvider time) => new(
        (places, meter) =>
        {
            Func<List<UsageRow>> Rows(By by) => places.Limit(() => rows(by), static row => (row.Id, row.Name));
            Add(meter, "service", Rows(By.Service), OfBoth, static row => [new("service", row.Name)]);

            // Two nodes may have the same name.
            Add(meter, "node", Rows(By.Node), [.. OfBoth, DiskAvailable], static row => [new("node", row.Name), new("node_id", row.Id)]);
        },
        time);

    private static double IfSet(double limit) => limit > 0 ? limit : double.NaN;

    private static void Add(
        Meter meter, string subject, Func<List<UsageRow>> rows, Gauge[] gauges, Func<UsageRow, KeyValuePair<string, object?>[]> labels)
    {
        foreach (Gauge gauge in gauges)
        {
            meter.CreateObservableGauge(
                $"{Prefix}{subject}.{gauge.Name}",
                () => rows().Select(row => new Measurement<double>(gauge.Read(row), labels(row))).Where(static m => !double.IsNaN(m.Value)),
                gauge.Unit,
                gauge.Description);
        }
    }

    private sealed record Gauge(string Name, string? Unit, string Description, Func<UsageRow, double> Read);
}

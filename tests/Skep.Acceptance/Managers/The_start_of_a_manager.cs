using Skep.Acceptance.Faults.Silence;

namespace Skep.Acceptance.Managers;

public sealed class The_start_of_a_manager
{
    // A native binary allocates about 95 MB with the metrics exporter. Generic types that it constructs at run time show here.
    private const int MaxAllocatedMegabytes = 110;

    [Fact]
    public async Task Allocates_a_bounded_amount()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, 0, "--listen-metrics", $"127.0.0.1:{Ports.Free()}");

        double bytes = await SmallCluster.MetricAsync(c.Manager, "dotnet_gc_heap_(?:total_)?allocated_bytes_total");

        Assert.InRange(bytes / 1e6, 1, MaxAllocatedMegabytes);
    }
}

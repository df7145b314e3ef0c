using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Executors.Docker;
using Skep.V1;

namespace Skep.Agent.Tests.Executors.Docker;

public sealed class DiskInspectionsTests
{
    [Fact]
    public async Task A_volume_that_hangs_is_reported_takes_one_thread_and_delays_no_other()
    {
        var time = new FakeTimeProvider();
        var inspections = new DiskInspections(time);
        var mount = new TaskCompletionSource<DiskVolume>();
        Task<DiskVolume?> first = inspections.RunAsync("nfs", () => mount.Task.Result, CancellationToken.None);

        time.Advance(DiskInspections.Timeout);

        Assert.Null(await first);
        Assert.Null(await inspections.RunAsync("nfs", static () => new DiskVolume(), CancellationToken.None));
        Assert.NotNull(await inspections.RunAsync("local", static () => new DiskVolume(), CancellationToken.None));
        mount.SetResult(new());
    }
}

using Skep.Agent.Metering;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Tests.Metering;

public sealed class The_summary_of_a_data_plane
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(1, 20_000)]
    [InlineData(10_000, 2)]
    public void Fits_a_report_and_keeps_the_backends_that_are_down(int services, int backends)
    {
        var stats = new DataPlaneStats();
        stats.Services.AddRange(Enumerable.Range(0, services).Select(i => new ServiceStats
        {
            Name = $"service-{i}",
            Backends = { Enumerable.Range(0, backends).Select(static port => new BackendStats { Address = "::1", Port = (uint)port }) },
        }));
        BackendStats down = stats.Services[^1].Backends[^1];
        down.State = BackendStats.Types.State.Down;

        DataPlaneSummary summary = DataPlaneSummaries.Of(stats, stats, Period);

        Assert.InRange(summary.CalculateSize(), UsageLimits.MaxDataPlaneBytes / 2, UsageLimits.MaxDataPlaneBytes);
        Assert.Equal(down, summary.Stats.Services[0].Backends[0]);
        Assert.Equal(services * backends, summary.OmittedBackends + summary.Stats.Services.Sum(static s => s.Backends.Count));
    }

    [Fact]
    public void Has_rates_unless_the_data_plane_started_again()
    {
        static DataPlaneStats Stats(long startedAt, ulong received) =>
            new() { StartedAt = new() { Seconds = startedAt }, Ports = { new DataPlanePort { Received = received } } };

        Assert.Equal(40, DataPlaneSummaries.Of(Stats(1, 500), Stats(1, 100), Period).ReceiveRate);
        Assert.False(DataPlaneSummaries.Of(Stats(2, 500), Stats(1, 100), Period).HasReceiveRate);
    }

    [Fact]
    public void Lacks_the_addresses_of_clients()
    {
        var stats = new DataPlaneStats { FirstSeen = new() { Count = 1, Last = { new FirstSeenClient { Address = "192.0.2.9" } } } };
        Assert.Equal(new FirstSeenClients { Count = 1 }, DataPlaneSummaries.Of(stats, null, Period).Stats.FirstSeen);
    }

    [Fact]
    public async Task Says_that_a_socket_does_not_respond_and_is_absent_without_one()
    {
        string socket = Path.GetTempFileName();
        using var probe = new DataPlaneProbe(socket, TimeProvider.System);
        DataPlaneSummary? dead = await probe.ReadAsync(CancellationToken.None);
        File.Delete(socket);

        Assert.StartsWith($"the data plane at {socket} is not responding: ", dead?.Error, StringComparison.Ordinal);
        Assert.Null(await probe.ReadAsync(CancellationToken.None));
    }
}

using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Metering;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Metering;

public sealed class A_month_of_usage : IDisposable
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-usage-").FullName;
    private readonly KeptLog _log = new(LogLevel.Warning);

    private string FilePath => Path.Combine(_directory, "usage-history");

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Has_the_requests_of_a_stack_for_30_days_and_survives_a_restart()
    {
        UsageSeries before = await RecordAndStopAsync(days: 40);

        Assert.Equal((7_200u, 360), (before.StepSeconds, before.Times.Count));
        Assert.Equal((10, 40, 2), (Math.Round(before.RequestRate[0]), Math.Round(before.RequestRate[^1]), Math.Round(before.ErrorRate[0])));
        Assert.Equal(before, await RestartAsync());
        Assert.InRange(new FileInfo(FilePath).Length, 1, 14 * 1024);
    }

    [Fact]
    public async Task Starts_anew_with_a_warning_if_its_file_is_damaged()
    {
        await RecordAndStopAsync(days: 1);
        byte[] bytes = await File.ReadAllBytesAsync(FilePath);
        bytes[bytes.Length / 2] ^= 0xff;
        await File.WriteAllBytesAsync(FilePath, bytes);

        Assert.Empty((await RestartAsync()).Times);
        Assert.Single(_log.Of(1410));
    }

    private static UsageSeries MonthOf(KeptUsage usage) => usage.History.Series(
        new() { Of = UsageSeriesRequest.Types.Of.Stack, Id = "shop", Range = UsageSeriesRequest.Types.Range.Month });

    private async Task<UsageSeries> RecordAndStopAsync(int days)
    {
        var annotations = new Annotations { Name = "web", Labels = { [StackLabels.Namespace] = "shop", ["skep.route"] = "shop.test:80" } };
        await _store.UpdateAsync(tx => tx.Create(new Service { Id = "web", Spec = new() { Annotations = annotations } }));
        var history = new SharedHistory(_store, _clock);
        var usage = new KeptUsage(_store, _clock, history);
        await using var file = new UsageFile(FilePath, history, new FakeTimeProvider(), _log);
        file.Start();
        for (int hour = 1; hour <= 24 * days; hour++)
        {
            _clock.Advance(TimeSpan.FromHours(1));
            usage.TakeSample(_ => (hour / 24, 2));
        }
        return MonthOf(usage);
    }

    private async Task<UsageSeries> RestartAsync()
    {
        var history = new SharedHistory(_store, _clock);
        await using var file = new UsageFile(FilePath, history, _clock, _log);
        return MonthOf(new(_store, _clock, history));
    }
}

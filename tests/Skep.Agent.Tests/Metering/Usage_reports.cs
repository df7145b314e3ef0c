using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Metering;
using Skep.V1;

namespace Skep.Agent.Tests.Metering;

public sealed class Usage_reports
{
    [Theory(Timeout = 60_000)]
    [InlineData(StatusCode.Unavailable, "", 0.1, 0.2)]
    [InlineData(StatusCode.Unimplemented, "", 10, 10)]
    [InlineData(StatusCode.PermissionDenied, "", 10, 10)]
    [InlineData(StatusCode.Unimplemented, "unknown service skep.v1.Usage", 3600, 3600)]
    public async Task Continue_after_a_failure_but_seldom_if_the_manager_lacks_the_call(
        StatusCode code, string text, double min, double max)
    {
        var clock = new WatchedClock();
        using var session = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        Task running = new UsageReports(static () => [], ".", null, clock, NullLogger.Instance)
            .RunAsync(new RefusingManager(new(code, text)), new Random(1), session.Token);

        clock.Advance(await clock.Pauses.Reader.ReadAsync(session.Token));
        TimeSpan backoff = await clock.Pauses.Reader.ReadAsync(session.Token);
        clock.Advance(backoff);

        Assert.InRange(backoff.TotalSeconds, min, max);
        Assert.Equal(TimeSpan.FromSeconds(10), await clock.Pauses.Reader.ReadAsync(session.Token));

        await session.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private sealed class RefusingManager(Status answer) : Usage.UsageClient
    {
        public override AsyncUnaryCall<UsageReportResponse> ReportAsync(UsageReport request, CallOptions options) =>
            throw new RpcException(answer);
    }

    private sealed class WatchedClock : FakeTimeProvider
    {
        public Channel<TimeSpan> Pauses { get; } = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            Pauses.Writer.TryWrite(dueTime);
            return timer;
        }
    }
}

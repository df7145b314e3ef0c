using System.Diagnostics.Metrics;
using Skep.Api;
using Skep.Router.Monitoring;

namespace Skep.Router.Tests;

public sealed class MonitoringTests
{
    [Fact]
    public async Task Traffic_is_counted_in_the_metrics_and_in_one_report()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(handler: http =>
        {
            http.Response.StatusCode = http.Request.Path == "/" ? 200 : 500;
            router.Clock.Advance(TimeSpan.FromMilliseconds(20));
            return Task.CompletedTask;
        });
        List<(double, string)> durations = [];
        using MeterListener listener = router.Observed.Listen("request.duration", (seconds, tags) => durations.Add((seconds, tags)));
        await router.GetAsync();
        await router.GetAsync("/broken");
        router.SetRoutes(RouteOf(), RouteOf("other.test"));

        RouterReport report = router.Router.TakeReport();
        RouterReport.Types.Traffic traffic = Assert.Single(report.Traffic);
        Assert.Equal(("s1", "shop.test/", 2UL, 1UL), (traffic.ServiceId, traffic.Route, traffic.Requests, traffic.Errors));
        Assert.Equal(2UL, traffic.Latencies[RouteLatency.Bounds.IndexOf(0.025)]);
        Assert.Equal(TimeSpan.FromMilliseconds(40), report.Period.ToTimeSpan());
        Assert.Empty(router.Router.TakeReport().Traffic);
        Assert.Equal(new() { ["web shop.test/ 2xx"] = 1, ["web shop.test/ 5xx"] = 1 }, router.Observed.Series("requests"));
        Assert.Equal(1, router.Observed.Value("errors", "web shop.test/"));
        Assert.Equal([(0.02, "web shop.test/"), (0.02, "web shop.test/")], durations);
    }

    [Fact]
    public async Task A_response_that_the_task_breaks_off_is_an_error_for_the_client_and_the_metric()
    {
        var received = new TaskCompletionSource();
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(handler: async http =>
        {
            await http.Response.WriteAsync("start");
            await received.Task;
            http.Abort();
        });
        using HttpClient client = router.CreateClient();
        await using Stream body = await client.GetStreamAsync("/");
        received.SetResult();
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null));
        await Poll.UntilAsync(() => router.Observed.Value("errors", "web shop.test/") == 1);
        Assert.Contains("task web.a", Assert.Single(router.Observed.Lines));
    }

    [Fact]
    public void Routes_beyond_the_limit_share_one_series()
    {
        using var observed = new Observations();
        var metrics = new RouterMetrics(observed.Meter, new RouterLog(observed.Log, new TestClock()));
        for (int i = 0; i < RouterMetrics.MaxRoutes + 5; i++)
        {
            metrics.SeriesOf("web", $"{i}").AddRequest(200);
        }
        Assert.Equal(RouterMetrics.MaxRoutes + 1, observed.Series("requests").Count);
        Assert.Equal(5, observed.Value("requests", "(other) (other) 2xx"));
    }

    [Fact]
    public void The_log_is_limited_per_minute_and_counts_what_it_omits()
    {
        using var observed = new Observations();
        var clock = new TestClock();
        var log = new RouterLog(observed.Log, clock);
        for (int i = 0; i < RouterLog.MessagesPerMinute + 7; i++)
        {
            log.Problem("early");
        }
        clock.Advance(TimeSpan.FromMinutes(1));
        log.Problem("late");
        Assert.Equal(
            ["Warning: The router omitted 7 messages about problems", "Warning: Router problem: late"],
            observed.Lines.Skip(RouterLog.MessagesPerMinute));
    }
}

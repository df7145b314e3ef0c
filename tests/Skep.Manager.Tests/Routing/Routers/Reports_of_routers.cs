using Skep.Api;
using Skep.Manager.Routing.Routers;
using Skep.V1;
using Traffic = Skep.V1.RouterReport.Types.Traffic;

namespace Skep.Manager.Tests.Routing.Routers;

public sealed class Reports_of_routers
{
    private readonly TrafficWindow _window = new();

    [Fact]
    public void Add_up_to_rates_and_percentiles()
    {
        // 100 requests between 1 and 2.5 ms, and 100 between 0.5 and 1 s.
        _window.Add("a", Report(10, new Traffic { Requests = 100, Errors = 5, Latencies = { Buckets(2, 100) } }), At(10));
        _window.Add("a", Report(10), At(20));
        _window.Add("b", Report(10, new Traffic { Requests = 100, Latencies = { Buckets(10, 100) } }), At(20));

        RouteTraffic sum = _window.Of("", "", At(21));

        Assert.Equal((15, 0.25), (sum.RequestsPerSecond, sum.ErrorsPerSecond));
        Assert.Equal((0.0025, 0.99), (Math.Round(sum.P50Seconds, 6), Math.Round(sum.P99Seconds, 6)));
        Assert.Equal(new(), _window.Of("another", "", At(21)));
    }

    [Fact]
    public void Fade_when_a_router_stops_reporting_and_expire_after_a_minute()
    {
        _window.Add("a", Report(10, new Traffic { Requests = 100 }), At(10));
        Assert.Equal(2.5, _window.Of("", "", At(50)).RequestsPerSecond);

        _window.Expire(At(70));

        Assert.Equal(new(), _window.Of("", "", At(70)));
    }

    [Theory]
    [InlineData("down", false)]
    [InlineData("up", true)]
    public void Are_complete_without_a_router_only_if_another_gets_requests(string busy, bool isComplete)
    {
        _window.Add("up", Report(10), At(10));
        _window.Add(busy, Report(10, new Traffic { Requests = 100 }), At(10));
        _window.Add("up", Report(10), At(20));

        Assert.Equal(isComplete, _window.ByService(["up"], isOneDown: true, At(25))("").IsComplete);
    }

    [Fact]
    public void Yield_finite_results_whatever_their_numbers()
    {
        var huge = new Traffic { Requests = ulong.MaxValue, Latencies = { Enumerable.Repeat(ulong.MaxValue, 1000) } };
        _window.Add("a", Report(long.MinValue, huge, huge), At(1));

        RouteTraffic sum = _window.Of("", "", At(1));

        Assert.Equal((2.0 * ulong.MaxValue, RouteLatency.Bounds[^1]), (sum.RequestsPerSecond, sum.P99Seconds));
    }

    [Fact]
    public void Have_a_limited_number_of_routes()
    {
        for (int i = 0; i <= TrafficWindow.MaxRoutes; i++)
        {
            _window.Add("a", Report(0, new Traffic { Route = $"{i}", Requests = 1 }), At(1));
        }

        Assert.Equal(1, _window.Of("", $"{TrafficWindow.MaxRoutes - 1}", At(1)).RequestsPerSecond);
        Assert.Equal(0, _window.Of("", $"{TrafficWindow.MaxRoutes}", At(1)).RequestsPerSecond);
    }

    [Fact]
    public void Are_truncated_and_lose_their_control_characters()
    {
        string text = "a\u001b[2J\n" + new string('x', 2_000);
        var task = new RouterReport.Types.FailingTask { TaskId = text, Problem = text };

        RouterReport kept = ReportLimits.StatusOf(new()
        {
            HttpAddress = text,
            HttpsAddress = "[::]:443",
            Problems = { Enumerable.Repeat(text, 100) },
            FailingTasks = { Enumerable.Repeat(task, 5_000) },
        });

        Assert.Equal(("", "[::]:443"), (kept.HttpAddress, kept.HttpsAddress));
        Assert.Equal((ReportLimits.MaxProblems, ReportLimits.MaxFailingTasks), (kept.Problems.Count, kept.FailingTasks.Count));
        Assert.Equal("a [2J ".PadRight(ReportLimits.MaxTextChars, 'x'), kept.Problems[0]);
        Assert.Equal((kept.Problems[0], ReportLimits.MaxIdChars), (kept.FailingTasks[0].Problem, kept.FailingTasks[0].TaskId.Length));
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private static IEnumerable<ulong> Buckets(int index, ulong count) => Enumerable.Repeat(0UL, index).Append(count);

    private static RouterReport Report(long seconds, params Traffic[] traffic) =>
        new() { Period = new() { Seconds = seconds }, Traffic = { traffic } };
}

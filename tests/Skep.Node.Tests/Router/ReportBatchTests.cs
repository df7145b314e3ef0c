using Skep.Node.Services.Router;
using Skep.V1;
using RouteTraffic = Skep.V1.RouterReport.Types.Traffic;

namespace Skep.Node.Tests.Router;

public sealed class ReportBatchTests
{
    private readonly ReportBatch _batch = new();

    [Fact]
    public void The_first_sample_is_sent_at_once_and_the_next_ones_as_a_sum()
    {
        Assert.NotNull(_batch.Add(new()));
        Assert.Null(_batch.Add(Sample(4, 1)));

        RouterReport sum = _batch.Add(Sample(6, 1, 2))!;

        Assert.Equal(10, sum.Period.Seconds);
        Assert.Equal(new() { Route = "r", Requests = 6, Errors = 2, Latencies = { 2, 2 } }, Assert.Single(sum.Traffic));
        Assert.Null(_batch.Add(Sample(1, 1)));
    }

    [Fact]
    public void A_change_of_problems_is_sent_at_once()
    {
        _batch.Add(new());

        Assert.NotNull(_batch.Add(new() { FailingTasks = { new RouterReport.Types.FailingTask { TaskId = "t" } } }));
        Assert.Null(_batch.Add(new() { FailingTasks = { new RouterReport.Types.FailingTask { TaskId = "t" } } }));
        Assert.NotNull(_batch.Add(new()));
    }

    private static RouterReport Sample(int seconds, params ulong[] latencies) => new()
    {
        Period = new() { Seconds = seconds },
        Traffic = { new RouteTraffic { Route = "r", Requests = 3, Errors = 1, Latencies = { latencies } } },
    };
}

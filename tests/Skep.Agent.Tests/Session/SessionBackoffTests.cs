using Skep.Agent.Session;

namespace Skep.Agent.Tests.Session;

public sealed class SessionBackoffTests
{
    [Fact]
    public void The_bound_grows_as_SwarmKits_does_to_8_seconds()
    {
        var backoff = new SessionBackoff(new Random(1));
        Assert.Equal(TimeSpan.Zero, backoff.NextDelay());
        IEnumerable<double> bounds = Enumerable.Range(0, 8).Select(_ =>
        {
            backoff.Failed(haveAllFailed: true);
            return backoff.Bound.TotalMilliseconds;
        });
        Assert.Equal([100, 300, 700, 1500, 3100, 6300, 8000, 8000], bounds);
    }

    [Fact]
    public void The_wait_is_a_random_part_of_the_bound()
    {
        var backoff = new SessionBackoff(new Random(1));
        backoff.Failed(haveAllFailed: true);
        backoff.Failed(haveAllFailed: true);
        var delays = Enumerable.Range(0, 100).Select(_ => backoff.NextDelay()).ToList();
        Assert.All(delays, d => Assert.InRange(d, TimeSpan.Zero, backoff.Bound));
        Assert.True(delays.Distinct().Count() > 50);
    }

    [Theory]
    [InlineData(2, 59, 300)]
    [InlineData(8, 59, 1500)]
    [InlineData(8, 60, 0)]
    public void Only_a_session_that_lasted_a_minute_resets_the_failures(int failures, int seconds, int boundMs)
    {
        var backoff = new SessionBackoff(new Random(1));
        for (int i = 0; i < failures; i++)
        {
            backoff.Failed(haveAllFailed: true);
        }
        backoff.SessionEnded(TimeSpan.FromSeconds(seconds));
        Assert.Equal(boundMs, backoff.Bound.TotalMilliseconds);
    }
}

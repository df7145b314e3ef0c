using Skep.Coordination.Replication;

namespace Skep.Coordination.Tests;

public sealed class Clients_that_ask_again_at_once
{
    private readonly BatchDelay _delay = new();

    [Fact]
    public void Are_waited_for_until_all_are_back()
    {
        _delay.Expect(decided: 3, waiting: 2, nowMs: 10);
        Assert.True(_delay.Await(here: 2, nowMs: 10));
        Assert.True(_delay.Await(here: 4, nowMs: 11));
        Assert.False(_delay.Await(here: 5, nowMs: 11));
        Assert.False(_delay.IsAwaiting);
    }

    [Fact]
    public void Are_not_waited_for_by_a_single_one_that_is_back()
    {
        _delay.Expect(decided: 1, waiting: 0, nowMs: 10);
        Assert.False(_delay.Await(here: 1, nowMs: 10));
    }

    [Fact]
    public void Are_not_waited_for_long_after_their_responses()
    {
        _delay.Expect(decided: 3, waiting: 0, nowMs: 10);
        Assert.False(_delay.Await(here: 1, nowMs: 10 + BatchDelay.TimeoutMs));
    }

    [Fact]
    public void Are_not_waited_for_by_many()
    {
        _delay.Expect(decided: 500, waiting: 100, nowMs: 10);
        Assert.False(_delay.Await(here: 64, nowMs: 10));
    }

    [Fact]
    public void Are_waited_for_the_more_seldom_the_more_often_they_stayed_away()
    {
        int awaited = 0;
        for (int command = 0; command < 10_000; command++)
        {
            awaited += IsAwaited(isBack: false) ? 1 : 0;
        }
        Assert.InRange(awaited, 10, 25);

        // Trust returns, too: what it was before it is again after as many good ones.
        int untilTrusted = 0;
        for (int inARow = 0; inARow < 20; untilTrusted++)
        {
            inARow = IsAwaited(isBack: true) ? inARow + 1 : 0;
        }
        Assert.InRange(untilTrusted, 20, 4_000);
    }

    private bool IsAwaited(bool isBack)
    {
        _delay.Expect(decided: 2, waiting: 0, nowMs: 10);
        bool isAwaited = _delay.Await(here: 1, nowMs: 10);
        if (isAwaited && !isBack)
        {
            _delay.EndWait();
        }
        if (isAwaited)
        {
            Assert.False(_delay.Await(here: isBack ? 2 : 1, nowMs: 10));
        }
        return isAwaited;
    }
}

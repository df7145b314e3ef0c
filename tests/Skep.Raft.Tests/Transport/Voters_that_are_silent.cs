using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

public sealed class Voters_that_are_silent
{
    private const ulong Peer = 2;
    private const int Timeout = SilentVoters.TimeoutMs;

    private readonly SilentVoters _silent = new();

    [Fact]
    public void Are_those_that_were_asked_for_five_seconds_and_sent_nothing()
    {
        AskEachSecond(0, Timeout - 1000);
        Assert.False(_silent.Has(Peer, Timeout - 1000));

        _silent.Requested(Peer, Timeout);
        Assert.True(_silent.Has(Peer, Timeout));
        Assert.False(_silent.Has(Peer + 1, Timeout));
    }

    [Fact]
    public void Count_again_with_their_first_message()
    {
        AskEachSecond(0, Timeout);
        _silent.Heard(Peer);
        _silent.Requested(Peer, Timeout + 1);

        Assert.False(_silent.Has(Peer, Timeout + 1));
    }

    [Fact]
    public void Count_again_when_the_election_is_over_and_restart_for_the_next_one()
    {
        AskEachSecond(0, Timeout);
        Assert.False(_silent.Has(Peer, 2 * Timeout));

        _silent.Requested(Peer, 2 * Timeout);
        Assert.False(_silent.Has(Peer, 2 * Timeout));
    }

    private void AskEachSecond(long fromMs, long toMs)
    {
        for (long nowMs = fromMs; nowMs <= toMs; nowMs += 1000)
        {
            _silent.Requested(Peer, nowMs);
        }
    }
}

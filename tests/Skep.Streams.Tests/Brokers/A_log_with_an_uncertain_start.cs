using Skep.Streams.Brokers;

namespace Skep.Streams.Tests.Brokers;

/// <summary>A salvage has found only the later of two records.</summary>
public sealed class A_log_with_an_uncertain_start
{
    private readonly ReplicatedPartition _partition = new(3);

    public A_log_with_an_uncertain_start()
    {
        _partition.Send(Batches.Of("a"));
        _partition.Send(Batches.Of("b"));
        _partition.Settle();
        _partition.LogOf(3).Delete(before: 1);
    }

    [Fact]
    public void Joins_the_in_sync_replicas_only_after_it_is_copied_again()
    {
        _partition.Miss(3);
        _partition.LogOf(3).IsStartUncertain = true;

        _partition.Return(3);
        _partition.Wait(2);
        Assert.Equal([1, 2], _partition.State.InSync);

        _partition.Settle();
        _partition.Wait(2);
        Assert.Equal([1, 2, 3], _partition.State.InSync);
        Assert.Equal((0, 2), (_partition[3].Start, _partition[3].End));
    }

    [Fact]
    public void Is_not_discarded_once_others_have_relied_on_it()
    {
        // A crash before the next checkpoint brings the doubt back.
        _partition.LogOf(3).IsStartUncertain = true;
        _partition[3].Forget();
        _partition.Return(3);

        _partition.Miss(3);
        _partition.Return(3);
        _partition.Wait(2);

        Assert.Equal(2, _partition[3].End);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Is_reported_only_for_the_time_in_which_it_follows_a_leader(bool follows)
    {
        _partition.Send(Batches.Of("c"));
        _partition.Settle();
        if (!follows)
        {
            _partition.Freeze(3);
            _partition[3].Forget();
        }

        _partition.Wait(61);

        Assert.Equal(follows ? new FirstRecords(0, 1, Holder: 1) : null, _partition[3].MissingFirstRecords);
    }
}

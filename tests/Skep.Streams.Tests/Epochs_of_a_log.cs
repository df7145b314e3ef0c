using Skep.Streams.Replication;

namespace Skep.Streams.Tests;

/// <summary>Where the logs of two replicas part.</summary>
public sealed class Epochs_of_a_log
{
    private readonly EpochHistory _epochs = new();

    public Epochs_of_a_log()
    {
        _epochs.Add(1, 0);
        _epochs.Add(3, 10);
        _epochs.Add(4, 15);
    }

    [Theory]
    [InlineData(0, EpochHistory.None, 0)]
    [InlineData(1, 1, 10)]
    [InlineData(2, 1, 10)]
    [InlineData(3, 3, 15)]
    [InlineData(9, 4, 20)]
    public void End_where_the_next_one_begins(int asked, int epoch, long end) =>
        Assert.Equal((epoch, end), _epochs.EndOf(asked, logEnd: 20));

    [Fact]
    public void Are_forgotten_with_their_records()
    {
        _epochs.Truncate(15);

        Assert.Equal(3, _epochs.Before(15));
        Assert.Equal((3, 15L), _epochs.EndOf(4, logEnd: 15));
    }

    [Fact]
    public void Leave_no_trace_without_a_record()
    {
        _epochs.Add(7, 20);
        _epochs.Add(5, 20);

        Assert.Equal(5, _epochs.Before(21));
    }
}

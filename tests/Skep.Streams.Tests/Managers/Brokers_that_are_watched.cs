using Skep.Streams.Managers;
using Skep.Streams.Tests.Metadata;

namespace Skep.Streams.Tests.Managers;

/// <summary>When the managers give a broker up.</summary>
public sealed class Brokers_that_are_watched
{
    private readonly ManagersAtWork _managers = new();
    private readonly BrokerWatch _watch = new();
    private readonly object _connection = new();
    private TimeSpan _now = TimeSpan.FromHours(1);
    private bool _seemGone = true;

    public Brokers_that_are_watched()
    {
        _managers.StartBrokers(2);
        Hear(1);
        Hear(2);
    }

    [Fact]
    public void Are_given_up_when_they_are_silent()
    {
        Pass(BrokerWatch.MaxSilence);
        Hear(2);
        Assert.Empty(Missing());
        Pass(TimeSpan.FromMilliseconds(1));

        Assert.Equal([(1, _managers.EpochOf(1))], Missing());
    }

    [Fact]
    public void Are_given_up_soon_after_their_connection_has_ended()
    {
        _watch.Lose(1, _managers.EpochOf(1), _connection, _now);
        Pass(BrokerWatch.MaxAbsence);
        Assert.Empty(Missing());
        Pass(TimeSpan.FromMilliseconds(1));

        Assert.Equal([1], Missing().Select(static m => m.Broker));
    }

    [Fact]
    public void Have_more_time_when_only_their_way_to_the_managers_may_have_ended()
    {
        _seemGone = false;
        _watch.Lose(1, _managers.EpochOf(1), _connection, _now);
        Pass(BrokerWatch.MaxSilence);
        Hear(2);
        Assert.Empty(Missing());
        Pass(TimeSpan.FromMilliseconds(1));

        Assert.Equal([1], Missing().Select(static m => m.Broker));
    }

    [Fact]
    public void Stay_when_they_come_back_in_time()
    {
        _watch.Lose(1, _managers.EpochOf(1), _connection, _now);
        Pass(TimeSpan.FromMilliseconds(100));
        Connect(1);
        Pass(TimeSpan.FromSeconds(1));

        Assert.Empty(Missing());
    }

    [Fact]
    public void Stay_when_their_former_connection_ends_after_they_have_made_another()
    {
        Connect(1);
        Hear(1);
        _watch.Lose(1, _managers.EpochOf(1), _connection, _now);
        Pass(TimeSpan.FromSeconds(1));

        Assert.Empty(Missing());
    }

    [Fact]
    public void Stay_when_something_is_heard_from_their_former_life()
    {
        long former = _managers.EpochOf(1);
        _managers.Start("node 1", 1, former);
        _managers.Serve(1);
        Connect(1);
        Hear(1, former);
        _watch.Lose(1, former, _connection, _now);
        Missing();
        Pass(TimeSpan.FromSeconds(1));

        Assert.Empty(Missing());
    }

    [Fact]
    public void Have_time_to_find_another_manager_that_leads()
    {
        Pass(TimeSpan.FromHours(1));
        _watch.Clear();
        Assert.Empty(Missing());
        Pass(TimeSpan.FromMilliseconds(100));
        Hear(1);
        Pass(TimeSpan.FromMilliseconds(100));

        Assert.Equal([2], Missing().Select(static m => m.Broker));
    }

    [Fact]
    public void Are_given_up_once()
    {
        Pass(TimeSpan.FromSeconds(5));
        Hear(2);
        _managers.Miss(1);

        Assert.Empty(Missing());
    }

    private void Pass(TimeSpan time) => _now += time;

    private void Connect(int broker) => _watch.Connect(broker, _managers.EpochOf(broker), new object(), _now);

    private void Hear(int broker, long? epoch = null) => _watch.Hear(broker, epoch ?? _managers.EpochOf(broker), _connection, _now);

    private (int Broker, long Epoch)[] Missing() => [.. _watch.Missing(_managers.State, _ => _seemGone, _now)];
}

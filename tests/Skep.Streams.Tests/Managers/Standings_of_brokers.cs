using Skep.Streams.Managers;
using Skep.Streams.Tests.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Managers;

/// <summary>When the managers want a broker's copies elsewhere.</summary>
public sealed class Standings_of_brokers
{
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(10);

    private readonly ManagersAtWork _managers = new();
    private readonly Dictionary<string, BrokerStanding?> _nodes = [];
    private readonly BrokerStandings _standings;
    private TimeSpan _now;

    public Standings_of_brokers()
    {
        _managers.StartBrokers(2);
        _standings = new BrokerStandings(id => _nodes.GetValueOrDefault(id, BrokerStanding.Active), ReplaceAfter);
        Look();
    }

    [Fact]
    public void Follow_what_operators_do_with_the_node()
    {
        _nodes["node 1"] = BrokerStanding.Drained;
        Pass(5);
        Assert.Equal(BrokerStanding.Drained, StandingOf(1));
        _nodes["node 1"] = BrokerStanding.Active;
        Pass(5);

        Assert.Equal(BrokerStanding.Active, StandingOf(1));
    }

    [Fact]
    public void Stay_the_same_while_the_node_is_not_known()
    {
        _nodes["node 1"] = BrokerStanding.Drained;
        Pass(5);
        _nodes["node 1"] = null;
        Pass(5);

        Assert.Equal(BrokerStanding.Drained, StandingOf(1));
    }

    [Fact]
    public void Do_not_follow_a_node_whose_object_comes_a_little_later_than_its_broker()
    {
        _nodes["node 1"] = BrokerStanding.Removed;
        Pass(1);
        _nodes["node 1"] = BrokerStanding.Active;
        Pass(5);

        Assert.Equal((BrokerStanding.Active, BrokerStanding.Active), (StandingOf(1), StandingOf(2)));
    }

    [Fact]
    public void Say_that_a_broker_is_lost_that_has_long_been_away_until_it_is_back()
    {
        _managers.Miss(1);
        Pass(ReplaceAfter.TotalSeconds);
        Assert.Equal(BrokerStanding.Active, StandingOf(1));
        Pass(5);
        Assert.Equal(BrokerStanding.Lost, StandingOf(1));
        _standings.Clear();
        Pass(5);
        Assert.Equal(BrokerStanding.Lost, StandingOf(1));
        _managers.Start("node 1", 1, _managers.EpochOf(1));
        _managers.Serve(1);
        Pass(5);

        Assert.Equal(BrokerStanding.Active, StandingOf(1));
    }

    [Fact]
    public void Let_a_broker_vanish_whose_node_was_removed_once_it_has_no_replicas()
    {
        _managers.Create("a", 1, [1, 2]);
        _nodes["node 1"] = BrokerStanding.Removed;
        _managers.Miss(1);
        Pass(10);
        Assert.Equal([1, 2], _managers.State.Brokers.Keys);
        _managers.Move(1, 2);
        Pass(5);

        Assert.Equal([2], _managers.State.Brokers.Keys);
    }

    [Fact]
    public void Make_a_removed_broker_active_as_soon_as_a_new_node_has_its_directory()
    {
        _managers.Create("a", 1, [1]);
        _nodes["node 1"] = BrokerStanding.Removed;
        _managers.Miss(1);
        Pass(10);

        _managers.Start("node 3", 1, _managers.EpochOf(1));
        _managers.Serve(1);
        Look();

        Assert.Equal(BrokerStanding.Active, StandingOf(1));
    }

    private BrokerStanding StandingOf(int broker) => _managers.State.Brokers[broker].Standing;

    private void Pass(double seconds)
    {
        for (TimeSpan end = _now + TimeSpan.FromSeconds(seconds); _now < end;)
        {
            _now += TimeSpan.FromSeconds(1);
            Look();
        }
    }

    private void Look() => _standings.Look(_managers.State, _now).ForEach(c => _managers.Do(c));
}

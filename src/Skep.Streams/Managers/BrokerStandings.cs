using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// What the managers are to want of each broker: it follows from what operators do with its node, and from how long it has been away. It is
/// pure; the managers' leader tells it the time.
/// </summary>
/// <param name="ofNode">Whether a node is active, drained or removed; null if that is not known.</param>
/// <param name="replaceAfter">The time after which a broker that does not answer is lost.</param>
internal sealed class BrokerStandings(Func<string, BrokerStanding?> ofNode, TimeSpan replaceAfter)
{
    // A node that joins may be heard here before its object is.
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, (bool IsAlive, TimeSpan Since)> _lives = [];
    private readonly Dictionary<int, (BrokerStanding Wanted, TimeSpan Since)> _wishes = [];

    /// <summary>Begins anew, as another manager leads.</summary>
    public void Clear()
    {
        _lives.Clear();
        _wishes.Clear();
    }

    /// <summary>Looks at all brokers.</summary>
    /// <returns>The commands that bring the metadata up to date.</returns>
    public List<StreamsCommand> Look(StreamsMetadata metadata, TimeSpan now)
    {
        var commands = new List<StreamsCommand>();
        foreach (Broker broker in metadata.Brokers.Values)
        {
            if (!_lives.TryGetValue(broker.Id, out (bool IsAlive, TimeSpan) life) || life.IsAlive != broker.Record.IsAlive)
            {
                _lives[broker.Id] = (broker.Record.IsAlive, now);
            }

            BrokerStanding wanted = WantedOf(broker, now);
            if (!_wishes.TryGetValue(broker.Id, out (BrokerStanding Wanted, TimeSpan Since) wish) || wish.Wanted != wanted)
            {
                _wishes[broker.Id] = wish = (wanted, now);
            }

            if (wanted != broker.Standing && now - wish.Since >= Doubt)
            {
                commands.Add(new StreamsCommand { Standing = new ChangeStanding { Broker = broker.Id, Standing = wanted } });
            }
            else if (MoveRules.CanGo(metadata, broker))
            {
                commands.Add(new StreamsCommand { RemoveBroker = broker.Id });
            }
        }

        return commands;
    }

    /// <summary>Whether a broker has served for a while.</summary>
    public bool IsSteady(int broker, TimeSpan now) =>
        _lives.TryGetValue(broker, out (bool IsAlive, TimeSpan Since) life) && life.IsAlive && now - life.Since >= Settling;

    /// <summary>Whether a broker has not answered for a while.</summary>
    public bool IsGone(int broker, TimeSpan now) => IsAway(broker, now, Timeout < replaceAfter ? Timeout : replaceAfter);

    private bool IsAway(int broker, TimeSpan now, TimeSpan time) =>
        _lives.TryGetValue(broker, out (bool IsAlive, TimeSpan Since) life) && !life.IsAlive && now - life.Since >= time;

    private BrokerStanding WantedOf(Broker broker, TimeSpan now)
    {
        BrokerStanding node = ofNode(broker.NodeId) ?? (broker.Standing == BrokerStanding.Lost ? BrokerStanding.Active : broker.Standing);
        bool isLost = IsAway(broker.Id, now, replaceAfter) || (broker.Standing == BrokerStanding.Lost && !broker.Record.IsAlive);
        return node == BrokerStanding.Removed || !isLost ? node : BrokerStanding.Lost;
    }
}

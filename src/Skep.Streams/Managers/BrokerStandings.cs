using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// The desired state of each broker. It follows from its node's availability, and from how long it has been unreachable. It is pure; the
/// leading manager passes in the time.
/// </summary>
/// <param name="ofNode">Whether a node is active, drained or removed; null if that is not known.</param>
/// <param name="replaceAfter">The time after which a broker that does not respond is lost.</param>
internal sealed class BrokerStandings(Func<string, BrokerStanding?> ofNode, TimeSpan replaceAfter)
{
    // A joining node may connect before its object is in the store.
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, (bool IsAlive, TimeSpan Since)> _lives = [];
    private readonly Dictionary<int, (BrokerStanding Wanted, TimeSpan Since)> _wishes = [];

    /// <summary>Resets the state after a leader change.</summary>
    public void Clear()
    {
        _lives.Clear();
        _wishes.Clear();
    }

    /// <summary>Evaluates all brokers.</summary>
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

            // A broker that is back must be active before the balancer sees it, or its replicas would move away.
            bool isCertain = wanted == BrokerStanding.Active || now - wish.Since >= Doubt;
            if (wanted != broker.Standing && isCertain)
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

    /// <summary>Whether a broker has not responded for a while.</summary>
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

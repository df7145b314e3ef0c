using Skep.Networking;
using Skep.V1;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Node.Traffic;

/// <summary>All that the traffic process must know, and which of it has not been sent. Pure, and not thread-safe.</summary>
internal sealed class TrafficTable
{
    private const int MaxPartBytes = 1024 * 1024;

    private readonly Dictionary<(Kind, string), TrafficItem> _items = [], _unsentItems = [];
    private readonly TrafficUpdate _values = new();
    private TrafficUpdate _unsentValues = new();
    private bool _mustSendAll;

    /// <summary>Whether the node's networking has reported its state. Until then, the table lacks what a running process has.</summary>
    public bool IsLoaded { get; private set; }

    public bool HasEndpointTable { get; private set; }

    /// <summary>False while the node may not route.</summary>
    public bool ServesRoutes { get; private set; } = true;

    /// <summary>Once they are true, these two stay true, so that the process does not end and start with each task.</summary>
    public bool NeedsDns { get; private set; }

    public bool NeedsRelay { get; private set; }

    /// <summary>Whether anything has changed since <see cref="Take"/>.</summary>
    public bool HasChanges => _mustSendAll || _unsentItems.Count > 0 || _unsentValues.CalculateSize() > 0;

    public void Apply(TrafficChanges changes)
    {
        _mustSendAll |= !IsLoaded || HasEndpointTable != changes.HasTable
            || (changes.NeedsDns && !NeedsDns) || (changes.NeedsRelay && !NeedsRelay);
        (IsLoaded, HasEndpointTable) = (true, changes.HasTable);
        (NeedsDns, NeedsRelay) = (NeedsDns || changes.NeedsDns, NeedsRelay || changes.NeedsRelay);
        Put(changes.Items);
        if (changes.HasTable && !Equals(changes.Paths, _values.Paths))
        {
            _values.Paths = _unsentValues.Paths = changes.Paths;
        }
    }

    public void Put(IEnumerable<TrafficItem> items)
    {
        foreach (TrafficItem item in items)
        {
            _unsentItems[(item.Kind, item.Key)] = item;
            if (item.ValueCase == TrafficItem.ValueOneofCase.None)
            {
                _items.Remove((item.Kind, item.Key));
            }
            else
            {
                _items[(item.Kind, item.Key)] = item;
            }
        }
    }

    /// <summary>Gives the router its routes, or takes them away.</summary>
    public void ServeRoutes(bool serves) => (_mustSendAll, ServesRoutes) = (_mustSendAll || serves != ServesRoutes, serves);

    public void SetChallenges(IEnumerable<AcmeChallenge> all) =>
        _values.Challenges = _unsentValues.Challenges = new() { Challenges = { all } };

    public void SetRelay(RelaySettings relay) => _values.Relay = _unsentValues.Relay = relay;

    public void SetRelayClients(RelayClients clients) => _values.RelayClients = _unsentValues.RelayClients = clients;

    /// <summary>The next update, in one or more parts.</summary>
    /// <param name="isFirst">Whether the process has had no update from this daemon.</param>
    public List<TrafficUpdate> Take(bool isFirst)
    {
        bool sendsAll = isFirst || _mustSendAll;
        IEnumerable<TrafficItem> items = (sendsAll ? _items : _unsentItems).Values.Where(item => ServesRoutes || item.Kind != Kind.Route);

        // Paths come before the tasks that need them.
        List<TrafficUpdate> parts = [sendsAll ? _values.Clone() : _unsentValues];
        int bytes = 0;
        foreach (TrafficItem item in items)
        {
            if (bytes > MaxPartBytes)
            {
                parts[^1].More = true;
                parts.Add(new());
                bytes = 0;
            }
            parts[^1].Items.Add(item);
            bytes += item.CalculateSize();
        }
        parts[^1].CompleteKinds.Add(sendsAll ? KnownKinds() : []);
        _unsentItems.Clear();
        (_unsentValues, _mustSendAll) = (new(), false);
        return parts;
    }

    // A daemon that has lost its saved table leaves a running process the names and routes that it has.
    private List<Kind> KnownKinds()
    {
        List<Kind> kinds = [Kind.DnsClient, Kind.Certificate];
        if (HasEndpointTable)
        {
            kinds.Add(Kind.Name);
        }
        if (HasEndpointTable || !ServesRoutes)
        {
            kinds.Add(Kind.Route);
        }
        return kinds;
    }
}

using Skep.Offers.Holdings;
using Skep.Scheduling;

namespace Skep.Offers.Allocation;

/// <summary>
/// Keeps the agents, the clients, and the offers between them. Pure: the time is passed in, and its randomness is seeded.
/// </summary>
/// <param name="idPrefix">The prefix of offer ids, so that those of another leader differ.</param>
/// <param name="random">Chooses the agent with which a round begins.</param>
internal sealed class Allocator(string idPrefix, Random random)
{
    /// <summary>An offer without a response is rescinded after this time, and counts as declined for as long.</summary>
    public const long OfferLifeMs = 60_000;

    /// <summary>The shortest filter of a client that launched nothing. Without it, offers and declines would loop without pause.</summary>
    public const long IntervalMs = 1_000;

    private readonly List<Agent> _agents = [];
    private readonly List<Client?> _clients = [];
    private readonly Dictionary<string, OpenOffer> _offers = new(StringComparer.Ordinal);
    private long _lastOffer;
    private long _lastEpoch;
    private bool _checksEveryAgent;

    public IReadOnlyList<Agent> Agents => _agents;

    public int ClientCount { get; private set; }

    public int OfferCount => _offers.Count;

    public OpenOffer? Find(string offerId) => _offers.GetValueOrDefault(offerId);

    public void Add(Agent agent) => _agents.Add(agent);

    /// <summary>Removes an agent that has no outstanding offers.</summary>
    public void Remove(Agent agent) => _agents.Remove(agent);

    public Client AddClient(string frameworkId, string role)
    {
        int slot = _clients.IndexOf(null);
        if (slot < 0)
        {
            slot = _clients.Count;
            _clients.Add(null);
        }
        ClientCount++;
        return _clients[slot] = new Client(frameworkId, role, slot, ++_lastEpoch);
    }

    /// <summary>Removes a client that has no outstanding offers.</summary>
    public void Remove(Client client)
    {
        _clients[client.Slot] = null;
        ClientCount--;
    }

    /// <summary>Drops all filters of a client.</summary>
    public void Revive(Client client) => (client.Epoch, _checksEveryAgent) = (++_lastEpoch, true);

    /// <summary>Ends an offer. What it held is free for others, unless the agent's free resources shrink before the next round.</summary>
    public void Close(OpenOffer offer)
    {
        _offers.Remove(offer.Id);
        offer.Client.Offers.Remove(offer);
        offer.Agent.Offers.Remove(offer);
        offer.Agent.Touch();
    }

    /// <summary>Records a client's response to offers of an agent.</summary>
    /// <param name="left">What it did not use.</param>
    /// <param name="refuseMs">How long it declines those resources.</param>
    /// <param name="hasLaunched">Whether it launched a task.</param>
    public static void RecordResponse(Client client, Agent agent, Bundle left, long refuseMs, bool hasLaunched, long nowMs)
    {
        if (hasLaunched)
        {
            agent.Refusals.BeginCycle();
        }
        long filterMs = hasLaunched && refuseMs == 0 ? 0 : Math.Max(refuseMs, IntervalMs);
        agent.Refusals.Add(client, left, nowMs + filterMs, hasPassed: !hasLaunched);
    }

    /// <summary>Rescinds the offers that are no longer valid, and then offers what is free.</summary>
    /// <param name="roles">What the roles hold and may hold, without offers. The round changes it.</param>
    public (List<OpenOffer> Rescinded, List<OpenOffer> Made) Allocate(RoleLedger roles, long nowMs)
    {
        List<OpenOffer> rescinded = TakeBack(roles, nowMs), made = [];
        foreach (Client client in _clients.OfType<Client>())
        {
            _checksEveryAgent |= client.WantsOffers && !client.WantedOffers;
            client.WantedOffers = client.WantsOffers;
        }
        Round? round = null;
        int first = random.Next(_agents.Count);
        for (int i = 0; i < _agents.Count; i++)
        {
            Agent agent = _agents[(first + i) % _agents.Count];
            if (_checksEveryAgent || agent.QuietUntilMs <= nowMs)
            {
                round ??= new Round(roles, _agents, _clients.OfType<Client>(), nowMs);
                while (round.Next(agent) is ({ } client, { } resources))
                {
                    made.Add(Open(client, agent, resources, nowMs));
                }
            }
        }
        _checksEveryAgent = false;
        return (rescinded, made);
    }

    private OpenOffer Open(Client client, Agent agent, Bundle resources, long nowMs)
    {
        var offer = new OpenOffer($"{idPrefix}-O{++_lastOffer}", client, agent, resources, nowMs + OfferLifeMs);
        _offers.Add(offer.Id, offer);
        client.Offers.Add(offer);
        agent.Offers.Add(offer);
        agent.Touch();
        return offer;
    }

    // Adds the outstanding offers to the ledger.
    private List<OpenOffer> TakeBack(RoleLedger roles, long nowMs)
    {
        var ended = new List<OpenOffer>();
        foreach (Agent agent in _agents)
        {
            Bundle? free = agent.HasChanged ? agent.Free : null;
            agent.HasChanged = false;
            foreach (OpenOffer offer in agent.Offers)
            {
                Quantities taken = offer.Resources.Unreserved.Quantities;
                if (offer.EndsAtMs <= nowMs)
                {
                    RecordResponse(offer.Client, agent, offer.Resources, OfferLifeMs, hasLaunched: false, nowMs);
                    ended.Add(offer);
                }
                else if (free?.Contains(offer.Resources) == false || !Round.HeadroomOn(agent, offer.Client.Role, roles).Contains(taken))
                {
                    ended.Add(offer);
                }
                else
                {
                    free = free is null ? null : free - offer.Resources;
                    roles.Take(offer.Client.Role, taken);
                }
            }
        }
        ended.ForEach(Close);
        return ended;
    }
}

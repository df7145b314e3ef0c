using Skep.Offers.Holdings;
using Skep.Scheduling;
using Skep.Specs;

namespace Skep.Offers.Allocation;

/// <summary>One round of allocation: finds for an agent the client with the lowest dominant share that wants something of it.</summary>
internal sealed class Round
{
    /// <summary>An offer has at least this much of CPU or of memory.</summary>
    public static readonly Quantities MinOffer = new(10_000_000, 32 << 20);

    private readonly RoleLedger _roles;
    private readonly ShareOrder<Client> _order;
    private readonly long _nowMs;
    private readonly Func<Client, bool> _wants;

    // The search for one agent.
    private Agent _agent = null!;
    private Bundle _found = Bundle.Empty;
    private bool _skipsPassed;
    private bool _hasSkipped;

    public Round(RoleLedger roles, IReadOnlyList<Agent> agents, IEnumerable<Client> clients, long nowMs)
    {
        (_roles, _nowMs, _wants) = (roles, nowMs, Wants);
        foreach (Client client in clients)
        {
            // The ledger knows only CPU and memory of tasks.
            roles.Add(client.Role, client.Used with { NanoCpus = 0, MemoryBytes = 0 });
        }
        _order = new(roles, agents.Aggregate(default(Quantities), static (sum, agent) => sum + agent.Total));
        foreach (Client client in clients.Where(static c => c.WantsOffers))
        {
            Quantities held = client.Offers.Aggregate(client.Used, static (sum, offer) => sum + offer.Resources.Whole.Quantities);
            _order.Add(client.Role, client, held, client.Turns);
        }
    }

    /// <summary>How much a role may get of an agent, reservations aside. Where a service waits, only what is kept for it.</summary>
    public static Quantities HeadroomOn(Agent agent, string role, RoleLedger roles) =>
        agent.IsAwaited ? roles.CapacityFor(role).Min(roles.StillKept(role)) : roles.CapacityFor(role);

    /// <summary>What a client would be offered of an agent, apart from its filters; null if that is too little.</summary>
    public static Bundle? OfferOf(Agent agent, Client client, Quantities headroom)
    {
        Bundle offer = agent.Unoffered;
        if (offer.Reserved.Count > 0 || !headroom.Contains(offer.Unreserved.Quantities))
        {
            offer = Limit(offer, client.Role, headroom);
        }
        return IsEnough(offer) && (client.TakesGpus || agent.Total.Gpus == 0) ? offer : null;
    }

    /// <summary>The next offer of an agent, which counts as made; nulls if nobody wants what it has.</summary>
    public (Client? Client, Bundle? Resources) Next(Agent agent)
    {
        (_agent, _skipsPassed, _hasSkipped, agent.QuietUntilMs) = (agent, true, false, long.MaxValue);
        ShareOrder<Client>.Place? place = IsEnough(agent.Unoffered) ? _order.First(_wants) : null;
        if (place is null && _hasSkipped)
        {
            agent.Refusals.BeginCycle();
            _skipsPassed = false;
            place = _order.First(_wants);
        }
        if (place is null)
        {
            return (null, null);
        }
        Client client = place.Client;
        client.Turns++;
        _roles.Take(client.Role, _found.Unreserved.Quantities);
        _order.Give(place, _found.Whole.Quantities);
        return (client, _found);
    }

    private static bool IsEnough(Bundle offer) =>
        offer.Whole.Quantities is var q && (q.NanoCpus >= MinOffer.NanoCpus || q.MemoryBytes >= MinOffer.MemoryBytes);

    // A role that may have no more CPU is offered no memory either, and the reverse.
    private static Bundle Limit(Bundle offer, string role, Quantities headroom) => offer.With(
        headroom.Contains(MinOffer) ? offer.Unreserved with { Quantities = offer.Unreserved.Quantities.Min(headroom) } : default,
        key => RolePaths.IsWithin(role, key.Role));

    private bool Wants(Client client)
    {
        // The usual and cheapest case: a filter that blocks the whole agent also blocks any part of it.
        if (IsKeptBack(client, _agent.Unoffered))
        {
            return false;
        }
        Quantities headroom = HeadroomOn(_agent, client.Role, _roles);
        if (!headroom.Contains(_agent.Unoffered.Unreserved.Quantities))
        {
            // Its headroom may grow through changes on other agents.
            _agent.QuietUntilMs = Math.Min(_agent.QuietUntilMs, _nowMs + Allocator.IntervalMs);
            if (!headroom.Contains(MinOffer) && _agent.Unoffered.Reserved.Count == 0)
            {
                return false;
            }
        }
        if (OfferOf(_agent, client, headroom) is not { } offer || IsKeptBack(client, offer))
        {
            return false;
        }
        if (_skipsPassed && _agent.Refusals.HasPassed(client))
        {
            _hasSkipped = true;
            return false;
        }
        _found = offer;
        return true;
    }

    private bool IsKeptBack(Client client, Bundle offer)
    {
        long untilMs = _agent.Refusals.KeepsBackUntilMs(client, offer, _nowMs);
        _agent.QuietUntilMs = untilMs > 0 ? Math.Min(_agent.QuietUntilMs, untilMs) : _agent.QuietUntilMs;
        return untilMs > 0;
    }
}

using Skep.Api;
using Skep.Mesos.Scheduler;
using Skep.Offers.Allocation;
using Skep.Scheduling;

namespace Skep.Offers.Core;

/// <summary>Runs rounds of allocation on what the scheduler's fleet has free, and sends their offers.</summary>
internal sealed class Offering(Books books)
{
    private const int MaxOffersInEvent = 200;

    // Finding the nodes for a waiting service looks at all nodes.
    private const int MaxWaitingServices = 32;

    private readonly List<Agent> _awaited = [];
    private (IReadOnlyList<Unplaced> For, long AtMs)? _awaitedFound;

    public void Allocate()
    {
        books.NeedsRound = false;
        if (books.Allocator.ClientCount == 0)
        {
            return;
        }
        foreach (Framework framework in books.Frameworks.Values)
        {
            foreach ((string role, Client client) in framework.Clients)
            {
                client.WantsOffers = framework is { Stream.HasCapacity: true, Unsent.Count: 0 } && !framework.Suppressed.Contains(role);
                client.Used = framework.Used.GetValueOrDefault(role);
            }
        }
        (List<OpenOffer> rescinded, List<OpenOffer> made) = books.Allocator.Allocate(Count(), books.NowMs);
        rescinded.ForEach(books.SendRescind);
        foreach (IGrouping<string, OpenOffer> offers in made.GroupBy(static offer => offer.Client.FrameworkId))
        {
            Framework framework = books.Frameworks[offers.Key];
            framework.Unsent = new(offers);
            Deliver(framework);
        }
    }

    /// <summary>Sends the offers that wait for a framework, as far as its stream has capacity.</summary>
    public void Deliver(Framework framework)
    {
        while (framework.Unsent.Count > 0 && framework.Stream is { HasCapacity: true })
        {
            var offers = new Event.Types.Offers();
            while (offers.Offers_.Count < MaxOffersInEvent && framework.Unsent.TryDequeue(out OpenOffer? offer))
            {
                if (offer.Client.Offers.Contains(offer))
                {
                    offers.Offers_.Add(Messages.OfferOf(offer, books.Nodes[offer.Agent.Id].Facts, framework.Info));
                }
            }
            if (offers.Offers_.Count > 0)
            {
                framework.Send(new Event { Type = Event.Types.Type.Offers, Offers = offers });
            }
        }
    }

    /// <summary>Brings every node's free resources up to date, and returns a copy of the roles' ledger.</summary>
    public RoleLedger Count() => books.Fleet.Use(fleet =>
    {
        foreach (NodeBook node in books.Nodes.Values)
        {
            node.Count(fleet, books.IngressPorts);
        }
        RoleLedger roles = fleet.Roles.Copy();
        LetServicesGoFirst(fleet, roles);
        return roles;
    });

    /// <summary>Explains which offers a framework gets, and why.</summary>
    public IEnumerable<string> Explain(Framework framework)
    {
        if (framework.Stream is not { HasCapacity: true })
        {
            return [WhyNotSubscribed(framework)];
        }
        RoleLedger roles = Count();
        return [.. framework.Clients.Values.Select(client => $"role {client.Role}: {Explain(framework, client, roles)}")];
    }

    private static bool WouldFit(TaskRequirements task, NodeState state, NodeBook node) =>
        node.Used.Unreserved.Quantities is var theirs
        && task.NanoCpus <= state.FreeNanoCpus + theirs.NanoCpus && task.MemoryBytes <= state.FreeMemoryBytes + theirs.MemoryBytes
        && task.Generic.All(g => g.Value <= state.FreeGeneric(g.Key) + (g.Key == node.Facts.GpuKind ? theirs.Gpus : 0))
        && task.HostPorts.All(p => !state.IsUsed(p) || node.Used.Unreserved.Ports.Contains(Holdings.PortSet.Of([p.Port])))
        && Feasibility.Fits(task, state, FeasibilityFilters.MaxReplicas);

    // Tasks of frameworks end one by one, and each would be replaced before a larger task of a service fits. So the nodes where that task
    // would fit without them are not offered until it is placed.
    private void LetServicesGoFirst(Fleet fleet, RoleLedger roles)
    {
        foreach ((TaskRequirements task, int count, _, _) in fleet.Unplaced.Where(static u => u.LacksClusterCapacity))
        {
            string role = roles.RoleOf(task.ServiceId);
            roles.Take(role, task.Quantities.Times(count).Min(roles.CapacityFor(role)));
        }
        if (_awaitedFound is { } found && found.For == fleet.Unplaced && books.NowMs - found.AtMs < Allocator.IntervalMs)
        {
            return;
        }
        _awaitedFound = (fleet.Unplaced, books.NowMs);
        var awaited = new HashSet<Agent>();
        foreach (Unplaced waiting in fleet.Unplaced.Where(static u => !u.LacksClusterCapacity).Take(MaxWaitingServices))
        {
            awaited.UnionWith([.. NodesFor(waiting, fleet).Where(agent => !awaited.Contains(agent)).Take(waiting.Tasks)]);
        }
        _awaited.ForEach(agent => agent.IsAwaited = awaited.Contains(agent));
        _awaited.Clear();
        _awaited.AddRange(awaited);
        _awaited.ForEach(static agent => agent.IsAwaited = true);
    }

    // Those that are awaited already come first, so that the choice is stable; then those that lack least.
    private IEnumerable<Agent> NodesFor(Unplaced waiting, Fleet fleet) =>
        from node in waiting.NodeIds?.Select(books.Nodes.GetValueOrDefault).OfType<NodeBook>() ?? books.Nodes.Values
        where node.Agent.IsAwaited || !node.Used.IsEmpty
        let number = fleet.NumberOf(node.Agent.Id)
        where number >= 0 && fleet.NodeOnly(waiting.Requested)[number] && WouldFit(waiting.Requested, fleet[number], node)
        orderby node.Agent.IsAwaited descending,
            (waiting.Requested.Quantities - node.Free.Unreserved.Quantities).ShareOf(waiting.Requested.Quantities)
        select node.Agent;

    private string WhyNotSubscribed(Framework framework) =>
        framework.IsRemoved ? $"it was removed: {framework.Stored.RemovedBecause}"
        : framework.Stream is not null ? "it gets no offers, because it does not read its events"
        : !books.Options.IsServed ? "it cannot subscribe, because the leader runs without --offers"
        : books.IsLockedOut(framework) ? "it must log in to subscribe again, and its tasks are kept until then: see swarmctl user add"
        : $"it is not subscribed, and is removed with its tasks in {Math.Max(0, framework.EndsAtMs - books.NowMs) / 1000} s";

    private string Explain(Framework framework, Client client, RoleLedger roles)
    {
        if (framework.Suppressed.Contains(client.Role))
        {
            return "it has suppressed offers, and gets none until it calls REVIVE";
        }
        IEnumerable<string> nodes = books.Allocator.Agents.CountBy(agent => Standing(agent, client, roles))
            .OrderByDescending(static count => count.Value).Select(static count => $"{UserText.Count(count.Value, "node")}: {count.Key}");
        return string.Join("; ", roles.Shortage(client.Role, Round.MinOffer) is { } shortage ? nodes.Prepend(shortage.Summary) : nodes);
    }

    private string Standing(Agent agent, Client client, RoleLedger roles) => agent switch
    {
        _ when agent.Offers.Exists(offer => offer.Client == client) => "offered to it",
        _ when agent.Total == default => "down, paused or drained",
        { Total.Gpus: > 0 } when !client.TakesGpus => "with GPUs, which need the capability GPU_RESOURCES",
        _ when Round.OfferOf(agent, client, Round.HeadroomOn(agent, client.Role, roles)) is { } offer =>
            (agent.Refusals.KeepsBackUntilMs(client, offer, books.NowMs) > 0 ? "declined by it" : "about to be offered")
            + (offer.Unreserved.Equals(agent.Unoffered.Unreserved) ? "" : ", reduced to its role's remaining quota"),
        { IsAwaited: true } => "held for a pending service",
        { Offers.Count: > 0 } => "offered to other frameworks",
        _ => "nothing free for this role",
    };
}

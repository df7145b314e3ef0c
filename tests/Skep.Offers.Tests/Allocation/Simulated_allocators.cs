using CsCheck;
using Skep.Api;
using Skep.Offers.Allocation;
using Skep.Offers.Holdings;
using Skep.Scheduling;
using Skep.Specs;

namespace Skep.Offers.Tests.Allocation;

/// <summary>The allocator alone, with random roles, weights, agents and holdings. A failure names the seed that replays it.</summary>
[Slow]
public sealed class Simulated_allocators
{
    private const long Cpu = 1_000_000_000;
    private const long GiB = 1L << 30;

    private static readonly string[] Roles = ["*", "a", "b", "a/x", "a/y", "b/x/deep"];

    [Fact]
    public void Serve_the_poorest_role_first_and_its_poorest_framework() => Gen.Int.ForAll(seed =>
    {
        var world = new World(seed, holdsTasks: true);
        var held = world.Clients.ToDictionary(c => c, c => c.Used);

        foreach (OpenOffer offer in world.Allocate())
        {
            // On each level, from the top down to the framework, no sibling is poorer than the one that was chosen.
            string[] chosen = PathOf(offer.Client);
            for (int depth = 1; depth <= chosen.Length; depth++)
            {
                var shares = held.Where(h => PathOf(h.Key).Take(depth - 1).SequenceEqual(chosen.Take(depth - 1)))
                    .GroupBy(h => PathOf(h.Key)[depth - 1], h => h.Value)
                    .ToDictionary(g => g.Key, g => g.Aggregate((a, b) => a + b).ShareOf(world.Total) / world.Ledger.WeightOf(g.Key));
                Assert.Equal(shares.Values.Min(), shares[chosen[depth - 1]], tolerance: 1e-12);
            }
            held[offer.Client] += offer.Resources.Whole.Quantities;
        }

        Assert.All(world.Allocator.Agents, agent => Assert.True(agent.Unoffered.IsEmpty));
    });

    [Fact]
    public void Starve_no_rich_framework_however_many_poor_ones_decline() => Gen.Int.ForAll(seed =>
    {
        var world = new World(seed, holdsTasks: false);
        Client hungry = world.Clients[^1];
        world.Hold(hungry, new(Cpu, GiB));
        int offers = 0;

        // Filters of 0 seconds, and a REVIVE after each refusal.
        for (int round = 0; round < world.Clients.Count; round++, world.NowMs += 2_000)
        {
            foreach (OpenOffer offer in world.Allocate())
            {
                world.Allocator.Close(offer);
                offers += offer.Client == hungry ? 1 : 0;
                Allocator.RecordResponse(offer.Client, offer.Agent, offer.Resources, 0, hasLaunched: false, world.NowMs);
                world.Allocator.Revive(offer.Client);
            }
        }

        Assert.Equal(world.Allocator.Agents.Count, offers);
    });

    [Fact]
    public void Divide_a_cluster_by_the_weights() => Gen.Select(Gen.Int, Gen.Int[1, 4]).ForAll((seed, weight) =>
    {
        (Allocator allocator, RoleLedger ledger) = (new("m", new(seed)), new());
        ledger.Set("a", new() { Name = "a", Weight = weight });
        Client[] clients = [allocator.AddClient("f", "a"), allocator.AddClient("g", "b")];
        Array.ForEach(clients, c => c.WantsOffers = true);
        for (int i = 0; i < 60; i++)
        {
            allocator.Add(new Agent($"n{i}") { Total = new(Cpu, GiB), Free = new(new(new(Cpu, GiB), default)) });
        }

        allocator.Allocate(ledger, 0);

        Assert.Equal(60 / (weight + 1), clients[1].Offers.Count);
    });

    // The roles from the top, then "." for the role's own frameworks, then the framework.
    private static string[] PathOf(Client client)
    {
        var path = new List<string> { ".", client.FrameworkId };
        for (string? role = client.Role; role is not null; role = RolePaths.ParentOf(role))
        {
            path.Insert(0, role);
        }
        return [.. path];
    }

    private sealed class World
    {
        public World(int seed, bool holdsTasks)
        {
            var random = new Random(seed);
            Allocator = new("m", random);
            Array.ForEach(Roles, role => Ledger.Set(role, new() { Name = role, Weight = random.Next(1, 5) / 2.0 }));
            for (int i = random.Next(1, 30); i > 0; i--)
            {
                var size = new Quantities(random.Next(1, 16) * Cpu, random.Next(1, 64) * GiB, random.Next(3) * GiB);
                Allocator.Add(new Agent($"n{i}") { Total = size, Free = new(new Portion(size, default)) });
                Total += size;
            }
            for (int i = random.Next(2, 12); i > 0; i--)
            {
                Client client = Allocator.AddClient($"f{i}", Roles[random.Next(Roles.Length)]);
                client.WantsOffers = true;
                Clients.Add(client);
                Hold(client, holdsTasks ? new(random.Next(8) * Cpu, random.Next(32) * GiB, random.Next(2) * GiB) : default);
            }
        }

        public Allocator Allocator { get; }

        public RoleLedger Ledger { get; } = new();

        public List<Client> Clients { get; } = [];

        public Quantities Total { get; }

        public long NowMs { get; set; }

        public void Hold(Client client, Quantities amounts)
        {
            client.Used += amounts;
            Ledger.Add(client.Role, new(amounts.NanoCpus, amounts.MemoryBytes));
        }

        public List<OpenOffer> Allocate() => Allocator.Allocate(Ledger.Copy(), NowMs).Made;
    }
}

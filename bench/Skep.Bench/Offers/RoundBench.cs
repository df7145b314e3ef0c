using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Bench.Shared;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Mesos;
using Skep.Offers.Allocation;
using Skep.Offers.Core;
using Skep.Store;
using Skep.TestObjects;

namespace Skep.Bench.Offers;

/// <summary>Times whole rounds of the master: reading the fleet, allocating, and making the messages of the offers.</summary>
internal static class RoundBench
{
    private const int Runs = 21;
    private const int Teams = 10;

    public static async Task RunAsync(int nodes, int frameworks)
    {
        using var store = new ClusterStore(TimeProvider.System);
        await store.BatchAsync(Enumerable.Range(0, nodes), static (tx, i) => tx.Create(A.Node($"node-{i}")));
        await store.BatchAsync(Enumerable.Range(0, Teams), static (tx, i) => StoredShares.Put(
            tx, new() { Name = $"team-{i}", Weight = 1 + (i % 3), LimitNanoCpus = i % 2 == 0 ? 100_000_000_000_000 : null }));
        var fleet = new SharedFleet();
        fleet.Set(SchedulerCore.From(store.CaptureLists()).Fleet);
        fleet.TryJoin(static () => { });
        var books = new Books(
            new(new() { Id = "bench", Ip = 0, Port = 0 }, true, false, static () => false),
            store, fleet, new Random(1), NullLogger.Instance);
        var master = new Master(books, store.CaptureLists());
        Framework[] all = [.. Enumerable.Range(0, frameworks).Select(i => Subscribe(master, $"team-{i % Teams}/part-{i / Teams % 4}"))];
        Client[] clients = [.. all.SelectMany(static f => f.Clients.Values)];

        double free = Median(() => Array.ForEach(all, f => f.Offers.ToList().ForEach(books.Allocator.Close)), expectedOffers: nodes);
        double offered = Median(static () => { }, expectedOffers: nodes);
        Array.ForEach(all, f => f.Offers.ToList().ForEach(books.Allocator.Close));
        foreach (Skep.Offers.Allocation.Agent agent in books.Allocator.Agents)
        {
            Array.ForEach(clients, client => Allocator.RecordResponse(client, agent, new(agent.Unoffered.Unreserved), 3_600_000, false, 0));
        }
        double declined = Median(() => books.Allocator.Agents.ToList().ForEach(static agent => agent.Touch()), expectedOffers: 0);
        Console.WriteLine(
            $"round, {nodes} nodes × {frameworks} frameworks: all free {free:0.0} ms; all declined by all and changed {declined:0.0} ms; "
            + $"all offered {offered:0.0} ms");

        double Median(Action prepare, int expectedOffers) => Machine.Median(Enumerable.Range(0, Runs).Select(_ =>
        {
            prepare();
            long began = Stopwatch.GetTimestamp();
            master.Offering.Allocate();
            double ms = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            Array.ForEach(all, Read);
            return books.Allocator.OfferCount == expectedOffers
                ? ms
                : throw new InvalidOperationException($"{books.Allocator.OfferCount} offers");
        }).ToList());
    }

    private static Framework Subscribe(Master master, string role) => master.Subscribe(
        new() { FrameworkInfo = new() { Name = "bench", User = "nobody", Role = role } }, Caller.Local, new("", static () => { }))!;

    private static void Read(Framework framework)
    {
        while (framework.Stream!.Take() is not null)
        {
        }
    }
}

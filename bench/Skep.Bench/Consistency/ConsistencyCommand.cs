using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Consistency;

internal static class ConsistencyCommand
{
    private static readonly Modes Tables = new(
        ("latency", "plain reads, reads after a sync and linearizable reads, at the leader and at a follower"),
        ("partition", "the result of each read mode on a partitioned follower and leader. Needs root, ip and nft"));

    private static readonly Option<int> Rounds = Inputs.Flag("--rounds", "Rounds of latency", 5);
    private static readonly Option<int> Reads = Inputs.Flag("--reads", "Reads of each kind in a round", 400);
    private static readonly Option<string?> Bin = Inputs.BinariesFlag();

    public static Benchmark Create()
    {
        var command = new Benchmark("consistency", "Staleness and latency of coordination reads on three servers")
        {
            Arguments = { Tables },
            Options = { Rounds, Reads, Bin },
            IsCancellable = true,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        bool partitions = Tables.Includes(parsed, "partition");
        if (partitions && !OwnNamespaces.IsInside)
        {
            Network.Need();
            return await OwnNamespaces.RunInEmptyNetworkAsync(OwnNamespaces.SameArguments);
        }
        await using Network? network = partitions ? await Network.CreateAsync(members: 3) : null;
        await using Servers servers = await Servers.StartAsync(parsed.GetValue(Bin), network, ct);
        Machine.PrintLoad();
        if (Tables.Includes(parsed, "latency"))
        {
            await LatencyTable.RunAsync(servers, parsed.GetValue(Rounds), parsed.GetValue(Reads), ct);
        }
        if (network is not null)
        {
            await PartitionTable.RunAsync(servers, network, ct);
        }
        Console.WriteLine($"load {Machine.Load} at end");
        return 0;
    }
}

using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>Both systems run on the loopback, with the same client, and sync before every acknowledgment.</summary>
internal static class CoordinationCommand
{
    private static readonly Modes Tables = new(
        ("rates", "throughput, latency, server CPU and memory; with etcd-server installed, one more row"),
        ("sessions", "memory and CPU for idle sessions (--sessions)"),
        ("watches", "many watches on one znode: time from the write to the last event (--sessions)"),
        ("start", "startup time and memory with many znodes (--nodes, --bytes)"),
        ("gap", "the longest write stall when the leader is killed (--kills)"));

    private static readonly Option<int> Rounds = Inputs.Flag("--rounds", "Rounds of each row", 3);
    private static readonly Option<int> Seconds = Inputs.Flag("--seconds", "Seconds of each round", 5);
    private static readonly Option<int> Kills = Inputs.Flag("--kills", "Kills of the leader", 5);
    private static readonly Option<int> Sessions = Inputs.Flag("--sessions", "Sessions, and watches", 10_000);
    private static readonly Option<int> Nodes = Inputs.Flag("--nodes", "Znodes that a server starts with", 1_000_000);
    private static readonly Option<int> Bytes = Inputs.Flag("--bytes", "Data of each znode", 128);
    private static readonly Option<int> Clients = Inputs.Flag("--clients", "Processes that share the requests", 2);
    private static readonly Option<string?> Bin = Inputs.BinariesFlag();

    private static readonly Option<string> Only =
        new Option<string>("--only") { Description = "Measure one system" }.AcceptOnlyFromAmong("skep", "zookeeper");

    private static readonly Option<string> Client = new Option<string>("--client")
    {
        Description = "ZooKeeper's C library, or raw sockets, which cost about a tenth as much per request",
        DefaultValueFactory = static _ => "library",
    }.AcceptOnlyFromAmong("library", "sockets");

    public static Benchmark Create()
    {
        var command = new Benchmark("coordination", "The coordination service, compared with ZooKeeper")
        {
            Arguments = { Tables },
            Options = { Rounds, Seconds, Only, Kills, Sessions, Nodes, Bytes, Clients, Client, Bin },
            IsCancellable = true,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, CancellationToken ct)
    {
        var options = new Options(
            Rounds: parsed.GetValue(Rounds),
            Seconds: parsed.GetValue(Seconds),
            Kills: parsed.GetValue(Kills),
            Sessions: parsed.GetValue(Sessions),
            Nodes: parsed.GetValue(Nodes),
            NodeBytes: parsed.GetValue(Bytes),
            Clients: parsed.GetValue(Clients),
            Client: parsed.GetRequiredValue(Client),
            Bin: parsed.GetValue(Bin),
            Only: parsed.GetValue(Only));
        if (options.RunsZooKeeper)
        {
            ZooKeeper.Need();
        }
        using LoadProgram load = await LoadProgram.CompileAsync();
        var rig = new Rig(options, load, ct);
        Machine.WarnIfTempIsInMemory();
        Machine.PrintLoad();
        await Tables.RunAsync(
            parsed,
            ("rates", () => RateTable.RunAsync(rig)),
            ("sessions", () => SessionTable.RunAsync(rig)),
            ("watches", () => WatchTable.RunAsync(rig)),
            ("start", () => StartTable.RunAsync(rig)),
            ("gap", () => GapTable.RunAsync(rig)));
    }
}

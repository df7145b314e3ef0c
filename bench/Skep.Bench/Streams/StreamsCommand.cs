using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>
/// Both systems have three replicas on this machine. Skep syncs before every acknowledgment; NATS does not. The "client"
/// row is the client's own limit, against librdkafka's mock brokers.
/// </summary>
internal static class StreamsCommand
{
    private static readonly Modes Selection = new(
        ("rates", "records per second, latency and server CPU; includes the build in SKEP_EARLIER_BIN, if set"),
        ("kafka", "producing, transactions and consuming beside the Kafka at --kafka"),
        ("pace", "end-to-end latency at 1,000 records per second"),
        ("read", "consumer throughput from the start of a topic"),
        ("gap", "the longest produce stall when a partition leader is killed; 20 rounds by default"),
        ("freeze", "the same with SIGSTOP; 5 rounds by default"),
        ("quorum", "throughput with one slow disk, and with a killed member. Needs root"),
        ("partitions", "10,000 partitions: startup time, memory, and throughput across 64 of them"),
        ("transactions", "their latency and throughput, and the latency of cluster writes beside them"),
        ("compaction", "throughput and memory while --keys are compacted. Needs kcat"));

    private static readonly Option<int> Rounds = Inputs.Flag("--rounds", "Rounds of each row", 3);
    private static readonly Option<int> Seconds = Inputs.Flag("--seconds", "Seconds of each round", 3);
    private static readonly Option<int> Keys = Inputs.Flag("--keys", "Keys to compact", 10_000_000);
    private static readonly Option<int> WarmUp = Inputs.Flag("--warm-up", "Seconds of load on Skep and on Kafka before their rows", 180);
    private static readonly Option<string?> Kafka = new("--kafka") { Description = "A running Kafka of three brokers, as host:port" };

    public static Benchmark Create()
    {
        var command =
            new Benchmark("streams", "Streams, compared with NATS and Kafka") { Selection, Rounds, Seconds, Keys, Kafka, WarmUp };
        command.SetAction((parsed, _) => RunAsync(parsed));
        return command;
    }

    private static async Task RunAsync(ParseResult parsed)
    {
        (int rounds, int seconds) = (parsed.GetValue(Rounds), parsed.GetValue(Seconds));
        int? givenRounds = parsed.GetResult(Rounds) is { Implicit: false } ? rounds : null;
        Machine.WarnIfTempIsInMemory();
        using LoadProgram load = await LoadProgram.CompileAsync();
        Machine.PrintLoad();
        await Selection.RunAsync(
            parsed,
            ("rates", () => Tables.RatesAsync(load, rounds, seconds)),
            ("kafka", () => KafkaTable.PrintAsync(load, parsed.GetValue(Kafka), rounds, seconds, parsed.GetValue(WarmUp))),
            ("pace", () => Tables.PaceAsync(load, rounds, seconds)),
            ("read", () => Tables.ReadAsync(load, rounds)),
            ("gap", () => OutageTable.KillAsync(load, givenRounds ?? 20)),
            ("freeze", () => OutageTable.FreezeAsync(load, givenRounds ?? 5)),
            ("quorum", () => QuorumTable.PrintAsync(load, rounds)),
            ("partitions", () => Tables.PartitionsAsync(load, seconds)),
            ("transactions", () => TransactionTable.PrintAsync(load, rounds, seconds)),
            ("compaction", () => CompactionTable.PrintAsync(load, rounds, seconds, parsed.GetValue(Keys))));
    }
}

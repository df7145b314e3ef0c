// Compares Skep's streams with Debian's nats-server, both with three replicas on this machine. Skep syncs before every acknowledgment;
// NATS does not. The "client" row is the client's own limit, against librdkafka's mock brokers. $TMPDIR must be on a real disk.
// Needs: apt-get install gcc libc6-dev librdkafka-dev nats-server
//   rates       records per second, latency and server CPU; includes the build in SKEP_EARLIER_BIN, if set
//   pace        end-to-end latency at 1,000 records per second
//   read        consumer throughput from the start of a topic
//   gap         the longest produce stall when a partition leader is killed; 20 rounds by default
//   freeze      the same with SIGSTOP; 5 rounds by default
//   quorum      throughput with one slow disk, and with a killed member. Needs root
//   partitions  10,000 partitions: startup time, memory, and throughput across 64 of them
//   transactions  their latency and throughput, and the latency of cluster writes beside them
//   compaction  throughput and memory while --keys (10 million) are compacted. Needs kcat
// usage: Skep.Bench.Streams [TABLE | all] [--rounds 3] [--seconds 3]
using System.Globalization;
using Skep.Bench.Shared;
using Skep.Bench.Streams;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
string what = args is [var first, ..] && !first.StartsWith('-') ? first : "all";
int Option(string name, int otherwise) => Array.IndexOf(args, name) is >= 0 and var at ? int.Parse(args[at + 1]) : otherwise;
(int rounds, int seconds) = (Option("--rounds", 3), Option("--seconds", 3));
if (new DriveInfo(Path.GetTempPath()).DriveFormat == "tmpfs")
{
    Console.WriteLine($"{Path.GetTempPath()} is in memory, where a sync costs nothing: set TMPDIR to a directory on a disk");
}
using LoadProgram load = await LoadProgram.CompileAsync();
Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load}");
string[] all = ["rates", "pace", "read", "gap", "freeze", "quorum", "partitions", "transactions", "compaction"];
foreach (string table in what == "all" ? all : [what])
{
    Console.WriteLine();
    await (table switch
    {
        "rates" => Tables.RatesAsync(load, rounds, seconds),
        "pace" => Tables.PaceAsync(load, rounds, seconds),
        "read" => Tables.ReadAsync(load, rounds),
        "gap" => OutageTable.KillAsync(load, Option("--rounds", 20)),
        "freeze" => OutageTable.FreezeAsync(load, Option("--rounds", 5)),
        "quorum" => QuorumTable.PrintAsync(load, rounds),
        "partitions" => Tables.PartitionsAsync(load, seconds),
        "transactions" => TransactionTable.PrintAsync(load, rounds, seconds),
        "compaction" => CompactionTable.PrintAsync(load, rounds, seconds, Option("--keys", 10_000_000)),
        _ => throw new ArgumentException($"{table}: expected {string.Join(", ", all)} or all"),
    });
}

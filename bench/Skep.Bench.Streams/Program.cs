// Skep's streams beside Debian's nats-server, both with three copies on this machine, in turns. Skep syncs before every acknowledgement,
// NATS does not. "Client" is what the client alone can do, with brokers that librdkafka plays itself. All write below $TMPDIR, which is to
// be on a real disk. Needs: apt-get install gcc libc6-dev librdkafka-dev nats-server
//
//   rates       records per second, latency and the servers' processor time; also of the build in SKEP_EARLIER_BIN, if that is set
//   pace        from producer to consumer at 1,000 records per second
//   read        a topic from its start
//   gap         a partition's leader killed under writes: the longest time without an acknowledgement; 20 rounds by default
//   freeze      the same with SIGSTOP; 5 rounds by default
//   quorum      with one slow disk, and with a killed member. Needs root
//   partitions  10,000 partitions: start, memory, and a batch to each of 64 in turn
//
// usage: Skep.Bench.Streams [rates | pace | read | gap | freeze | quorum | partitions | all] [--rounds 3] [--seconds 3]
using System.Globalization;
using Skep.Bench.Shared;
using Skep.Bench.Streams;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
string what = args is [var first, ..] && !first.StartsWith('-') ? first : "all";
int Option(string name, int otherwise) => Array.IndexOf(args, name) is >= 0 and var at ? int.Parse(args[at + 1]) : otherwise;
(int rounds, int seconds) = (Option("--rounds", 3), Option("--seconds", 3));
if (new DriveInfo(Path.GetTempPath()).DriveFormat == "tmpfs")
{
    Console.WriteLine($"{Path.GetTempPath()} is in memory, where a sync costs nothing: name a folder on a disk in TMPDIR");
}
using LoadProgram load = await LoadProgram.CompileAsync();
Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load}");
foreach (string table in what == "all" ? ["rates", "pace", "read", "gap", "freeze", "quorum", "partitions"] : (string[])[what])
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
        _ => throw new ArgumentException($"{table}: expected rates, pace, read, gap, freeze, quorum, partitions or all"),
    });
}

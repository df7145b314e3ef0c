// Simulates Raft groups with consecutive seeds for the given time, and prints the seeds that violate an invariant.
// usage: Skep.Bench.Simulate [--coordination] [--real-log] [seconds] [first seed] [fault]
//   --seed N [fault]                    replay one run step by step
//   --coordination                      simulate the coordination service and its faults; must come first
//   --real-log                          use the production log, on disks with torn sectors and bit flips
//   --kills [members] [groups per row]  availability with zero to all members killed
using System.Diagnostics;
using System.Globalization;
using Skep.Raft.Consensus;
using Skep.Simulation;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
if (args is ["--coordination", ..])
{
    return ServiceRuns.Run(args[1..]);
}

if (args is ["--kills", ..])
{
    return KillTable.Print(args.Length > 1 ? int.Parse(args[1]) : 7, args.Length > 2 ? int.Parse(args[2]) : 100) ? 0 : 1;
}

bool realLog = args is ["--real-log", ..];
args = realLog ? args[1..] : args;
if (args is ["--seed", var one, ..])
{
    CoreFaults faults = args.Length > 2 ? Enum.Parse<CoreFaults>(args[2], ignoreCase: true) : CoreFaults.None;
    try
    {
        Simulation.Run(int.Parse(one), new WorldOptions { Faults = faults, RealLog = realLog, Trace = Console.WriteLine });
        Console.WriteLine("every invariant held");
        return 0;
    }
    catch (SimulationFailure e)
    {
        Console.WriteLine(e.Message);
        return 1;
    }
}

double seconds = 60;
if (args.Length > 0 && !double.TryParse(args[0], out seconds))
{
    Console.Error.WriteLine(
        $"{args[0]} is not a number of seconds; other options are --seed N, --real-log, --coordination and --kills (see "
        + "Program.cs)");
    return 2;
}

var limit = TimeSpan.FromSeconds(seconds);
int first = args.Length > 1 ? int.Parse(args[1]) : Environment.TickCount & 0xffffff;
CoreFaults fault = args.Length > 2 ? Enum.Parse<CoreFaults>(args[2], ignoreCase: true) : CoreFaults.None;
long began = Stopwatch.GetTimestamp();
long seeds = 0, steps = 0, answered = 0, failed = 0;
int next = first - 1;
Parallel.For(0, Environment.ProcessorCount, _ =>
{
    while (Stopwatch.GetElapsedTime(began) < limit)
    {
        int seed = Interlocked.Increment(ref next);
        try
        {
            (long Steps, int Answered, ulong Committed, int Refusals) run = Simulation.Run(
                seed, new WorldOptions { Faults = fault, RealLog = realLog });
            Interlocked.Add(ref steps, run.Steps);
            Interlocked.Add(ref answered, run.Answered);
        }
        catch (SimulationFailure e)
        {
            Interlocked.Increment(ref failed);
            Console.WriteLine($"seed {seed}: {e.Message}; to replay: {(realLog ? "--real-log " : "")}--seed {seed}");
        }

        Interlocked.Increment(ref seeds);
    }
});
double elapsed = Stopwatch.GetElapsedTime(began).TotalSeconds;
Console.WriteLine(
    $"{seeds} seeds from {first} in {elapsed:N1} s ({seeds / elapsed:N1} per second), {steps:N0} steps, {answered:N0} operations "
    + $"completed, {failed} seeds failed");
return failed == 0 ? 0 : 1;

using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.FaultTolerance;

/// <summary>
/// Kills managers with SIGKILL. Reports write availability and read freshness with zero to all managers killed, then
/// failover time and lost writes when the leader is killed repeatedly under four writers.
/// </summary>
internal static class FaultToleranceCommand
{
    private static readonly int[] GroupSizes = [3, 5];

    public static Benchmark Create()
    {
        Argument<int> kills = Inputs.Number("kills", "Kills of the leader for each group size", 20);
        var command = new Benchmark("fault-tolerance", "Availability and failover of three and five managers") { kills };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(kills)));
        return command;
    }

    private static async Task<int> RunAsync(int kills)
    {
        Console.WriteLine(
            $"swarmd as processes on {Environment.ProcessorCount} cores, mTLS, fdatasync before every acknowledgement; "
            + $"load {Machine.Load} at start");
        Console.WriteLine();
        Console.WriteLine("| n | killed | writes | reads |");
        Console.WriteLine("|---|---|---|---|");
        foreach (int members in GroupSizes)
        {
            await AvailabilityTable.RunAsync(members);
        }
        Console.WriteLine();
        Console.WriteLine(
            "| n | kills of the leader | to the next acknowledged write: p50 | p99 | max | acknowledged writes | lost |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        int lost = 0;
        foreach (int members in GroupSizes)
        {
            lost += await KillTable.RunAsync(members, kills);
        }
        Console.WriteLine();
        Console.WriteLine($"load {Machine.Load} at end");
        return lost == 0 ? 0 : 1;
    }
}

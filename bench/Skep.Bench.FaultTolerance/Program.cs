// Kills managers with SIGKILL in groups of three and five on this machine (./run --build, or set SKEP_BIN). Reports:
//   write availability and read freshness with zero to all managers killed
//   failover time and lost writes when the leader is killed repeatedly under four writers
// usage: Skep.Bench.FaultTolerance [kills per group size, default 20]
using System.Globalization;
using Skep.Bench.FaultTolerance;
using Skep.Bench.Shared;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
int kills = args.Length > 0 ? int.Parse(args[0]) : 20;
Console.WriteLine(
    $"swarmd as processes on {Environment.ProcessorCount} cores, mTLS, fdatasync before every acknowledgement; load "
    + $"{Machine.Load} at start");
Console.WriteLine();
Console.WriteLine("| n | killed | writes | reads |");
Console.WriteLine("|---|---|---|---|");
foreach (int members in (int[])[3, 5])
{
    await AvailabilityTable.RunAsync(members);
}
Console.WriteLine();
Console.WriteLine("| n | kills of the leader | to the next acknowledged write: p50 | p99 | max | acknowledged writes | lost |");
Console.WriteLine("|---|---|---|---|---|---|---|");
int lost = 0;
foreach (int members in (int[])[3, 5])
{
    lost += await KillTable.RunAsync(members, kills);
}
Console.WriteLine();
Console.WriteLine($"load {Machine.Load} at end");
return lost == 0 ? 0 : 1;

// Measures the staleness and latency of reads on three real servers.
//   latency     plain reads, reads after a sync and linearizable reads, at the leader and at a follower
//   partition   the result of each read mode on a partitioned follower and a partitioned leader.
//               Needs root, ip (iproute2), nft (nftables) and unshare (util-linux)
// usage: Skep.Bench.Consistency [latency | partition | all] [--rounds 5] [--reads 400] [--bin DIRECTORY]
using System.Globalization;
using System.Runtime.InteropServices;
using Skep.Bench.Consistency;
using Skep.Bench.Shared;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
using var stop = new CancellationTokenSource();
void Stop(PosixSignalContext context)
{
    // Stop child processes on exit.
    context.Cancel = true;
    stop.Cancel();
}
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
try
{
    var options = Options.Parse(args);
    if (options.What != "latency" && !options.IsInside)
    {
        // Servers and clients run in a private network namespace that ends with this process.
        return await Network.RunInsideAsync(args);
    }
    await using Network? network = options.IsInside ? await Network.CreateAsync(members: 3) : null;
    await using Servers servers = await Servers.StartAsync(options.Programs, network, stop.Token);
    Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load} at start");
    if (options.What is "latency" or "all")
    {
        await LatencyTable.RunAsync(servers, options, stop.Token);
    }
    if (network is not null)
    {
        await PartitionTable.RunAsync(servers, network, stop.Token);
    }
    Console.WriteLine($"load {Machine.Load} at end");
    return 0;
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    return 130;
}
catch (Exception e) when (e is FormatException or InvalidOperationException or TimeoutException)
{
    Console.Error.WriteLine($"Error: {e.Message}");
    return 255;
}

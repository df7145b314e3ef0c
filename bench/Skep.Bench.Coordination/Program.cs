// Compares Skep's coordination service with Debian's ZooKeeper, using the same client. Both run on the loopback and sync before every
// acknowledgment. $TMPDIR must be on a real disk.
// Needs: apt-get install zookeeper default-jre-headless gcc libc6-dev libzookeeper-mt-dev (and etcd-server for one extra row)
//   rates      throughput, latency, server CPU and memory. The default client, ZooKeeper's C library, costs about ten times as much
//              per request as --client sockets
//   sessions   memory and CPU for 10,000 idle sessions (--sessions)
//   watches    10,000 watches on one znode: time from the write to the last event (--sessions)
//   start      startup time and memory with a million znodes (--nodes, --bytes)
//   gap        the longest write stall when the leader is killed (--kills)
// usage: Skep.Bench.Coordination [rates | sessions | watches | start | gap | all] [--rounds 3] [--seconds 5] [--only skep|zookeeper]
//        [--kills 5] [--sessions 10000] [--nodes 1000000] [--bytes 128] [--clients 2] [--client library|sockets] [--bin DIRECTORY]
using System.Globalization;
using System.Runtime.InteropServices;
using Skep.Bench.Coordination;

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
    if (options.RunsZooKeeper)
    {
        ZooKeeper.Need();
    }
    using LoadProgram load = await LoadProgram.CompileAsync();
    var rig = new Rig(options, load, stop.Token);
    if (new DriveInfo(Path.GetTempPath()).DriveFormat == "tmpfs")
    {
        Console.WriteLine($"{Path.GetTempPath()} is in memory, where a sync costs nothing: set TMPDIR to a directory on a disk");
    }
    Console.WriteLine($"{Environment.ProcessorCount} cores");
    foreach (string table in options.What == "all" ? Options.Tables : [options.What])
    {
        Console.WriteLine();
        await (table switch
        {
            "rates" => RateTable.RunAsync(rig),
            "sessions" => SessionTable.RunAsync(rig),
            "watches" => WatchTable.RunAsync(rig),
            "start" => StartTable.RunAsync(rig),
            _ => GapTable.RunAsync(rig),
        });
    }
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

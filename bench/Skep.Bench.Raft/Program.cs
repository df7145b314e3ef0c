using Skep.Bench.Raft;

const string Help = """
    Benchmarks a Raft group of separate processes on the loopback, with logs on a real disk and mTLS. The client is
    another process with one pipelined TLS stream to the leader. SKEP_BENCH_FOLDER selects a directory on the disk
    to measure.
    usage: Skep.Bench.Raft [rate | peers | faults | restart | snapshot | soak] [numbers]
      rate [members] [rounds] [seconds] [in flight]    commands per second, with 1, 64 and 512 in flight by default
      peers [members] [rounds] [seconds] [in flight]   the same, compared with etcd and ZooKeeper (apt-get install etcd-server zookeeper)
      faults [kills]                                   availability with f of n members killed, and failover time
      restart [MiB]                                    time to open and replay a log without a snapshot
      snapshot                                         the longest write stall while members snapshot 500,000 objects
      soak [minutes]                                   memory under load
    """;
if (args.Contains("--help") || args.Contains("-h"))
{
    Console.WriteLine(Help);
    return 0;
}

if (args is ["member", var directory, var id, var machine, .. var ports])
{
    await MemberProcess.RunAsync(directory, ulong.Parse(id), machine, [.. ports.Select(int.Parse)]);
    return 0;
}

string what = args.Length > 0 ? args[0] : "rate";
int Number(int place, int otherwise) => args.Length > place ? int.Parse(args[place]) : otherwise;
string parent = Environment.GetEnvironmentVariable("SKEP_BENCH_FOLDER") ?? Path.GetTempPath();
switch (what)
{
    case "rate":
        await RateTable.RunAsync(parent, Number(1, 3), Number(2, 3), Number(3, 3), Number(4, 0), beside: false);
        return 0;
    case "peers":
        await RateTable.RunAsync(parent, Number(1, 3), Number(2, 5), Number(3, 3), Number(4, 0), beside: true);
        return 0;
    case "faults":
        await FaultTable.RunAsync(parent, Number(1, 20));
        return 0;
    case "restart":
        await Restart.RunAsync(parent, Number(1, 1024));
        return 0;
    case "snapshot":
        await SnapshotStall.RunAsync(parent);
        return 0;
    case "soak":
        await Soak.RunAsync(parent, Number(1, 10));
        return 0;
    default:
        Console.Error.WriteLine($"Error: unknown benchmark \"{what}\"; expected rate, peers, faults, restart, snapshot or soak");
        return 255;
}

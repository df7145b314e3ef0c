using Skep.Acceptance.Managers.Storms;

namespace Skep.Acceptance.Streams;

/// <summary>Three machines that are managers and brokers, with small segments. SKEP_STORM_SEED replays the schedule of faults.</summary>
public sealed class Brokers_in_a_storm
{
    private const string Topic = "storm";
    private const int Nodes = 3;
    private const int Freeze = 19;

    private enum Fault
    {
        Kill,
        KillAll,
        Freeze,
        Partition,
        OneWayPartition,
        FullDisk,
        FlippedBits,
    }

    [Fact]
    public async Task Give_consumers_every_acknowledged_record_once_and_in_order_and_end_with_equal_replicas()
    {
        int seed = Managers.Storms.StormLength.Seed;
        TestContext.Current.TestOutputHelper!.WriteLine($"SKEP_STORM_SEED={seed}");
        var random = new Random(seed);
        await using StormNetwork network = await StormNetwork.CreateAsync(Nodes);
        await using var c = new SkepCluster(network.AddressOf(0));
        await using SmallDisk disk0 = await MountAsync(c, 0), disk1 = await MountAsync(c, 1), disk2 = await MountAsync(c, 2);
        SmallDisk[] disks = [disk0, disk1, disk2];
        await Brokers.StartInAsync(c, network, i => ["--streams-dir", Path.Combine(disks[i].Path, "records")]);
        await Brokers.CreateInAsync(c, network, Topic, "--config", "segment.ms=300");
        var report = new FaultReport(c, Topic) { Wrapper = network.WrapperOf(0) };
        await using StormClient client = await StormClient.StartAsync(Brokers.AllOf(c), Topic, network.WrapperOf(0));

        async Task<string> StateAsync() => $"{client.State}\n{await report.WhyAsync()}\n{await c.LogsAsync()}";
        int unreliable = random.Next(Nodes);
        Fault[] faults = [.. Enum.GetValues<Fault>(), Fault.FlippedBits, Fault.Kill];
        random.Shuffle(faults);
        foreach (Fault fault in faults)
        {
            int node = random.Next(Nodes), other = (node + 1 + random.Next(Nodes - 1)) % Nodes;
            TestContext.Current.TestOutputHelper.WriteLine($"{fault} at node {node + 1}");
            await WritesContinueAsync(disks[other], StateAsync);
            Daemon[] stopped = fault == Fault.KillAll ? [.. c.Daemons] : fault == Fault.Kill ? [c.Daemons[node]] : [];
            await Task.WhenAll(stopped.Select(static d => d.KillAsync()));
            switch (fault)
            {
                case Fault.Freeze:
                    c.Daemons[node].Signal(Freeze);
                    break;
                case Fault.Partition or Fault.OneWayPartition:
                    // The client runs beside the first broker, which stays with the majority.
                    (node, other) = (1 + (node % 2), 0);
                    await Task.WhenAll(network.CutAsync(node, 0), network.CutAsync(node, 3 - node));
                    await (fault == Fault.Partition
                        ? Task.WhenAll(network.CutAsync(0, node), network.CutAsync(3 - node, node)) : Task.CompletedTask);
                    break;
                case Fault.FullDisk:
                    await disks[node].FillAsync();
                    break;
                case Fault.FlippedBits:
                    FlipBits(Records(disks[unreliable]), random);
                    break;
                default:
                    break;
            }

            Array.ForEach(fault == Fault.KillAll ? stopped : [], static d => d.Start());
            await WritesContinueAsync(disks[other], StateAsync);
            Array.ForEach(fault == Fault.Kill ? stopped : [], static d => d.Start());
            c.Daemons[node].Signal(Posix.Continue);
            disks[node].Free();
            await network.HealAsync();
            await report.IsHealthyAsync();
        }

        await client.EndAsync();
        await Wait.Until(
            "all replicas hold the same records",
            () => Task.FromResult(disks.Select(static d => string.Join('\n', StoredRecords.Batches(Records(d)))).Distinct().Count() == 1),
            c.LogsAsync);
        await report.IsHealthyAsync();
        Assert.DoesNotContain("Unexpected error", await c.LogsAsync(), StringComparison.Ordinal);
    }

    private static Task<SmallDisk> MountAsync(SkepCluster c, int node) =>
        SmallDisk.MountAsync(Path.Combine(c.Directory, $"disk-{node}"), 100);

    private static string Records(SmallDisk disk) => Path.Combine(disk.Path, "records");

    // A producer has at most five requests in flight, so ten new segments on a broker show that writes are acknowledged.
    private static Task WritesContinueAsync(SmallDisk disk, Func<Task<string>> state)
    {
        int before = StoredRecords.Segments(Records(disk)).Length;
        return Wait.Until("writes continue", () => Task.FromResult(StoredRecords.Segments(Records(disk)).Length >= before + 10), state);
    }

    private static void FlipBits(string directory, Random random)
    {
        string[] segments = StoredRecords.Segments(directory)[..^1];
        foreach (string segment in random.GetItems(segments, 3).Distinct())
        {
            StoredRecords.Flip(segment, random.NextInt64(new FileInfo(segment).Length), random.Next(8));
        }
    }
}

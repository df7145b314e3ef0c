namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// Clients at work under random faults. Any broker may crash, freeze or be cut off. The disk of one is unreliable besides: every committed
/// record is on two brokers, so none may be lost.
/// </summary>
internal sealed class Storm(SimulatedCluster cluster)
{
    private readonly SimulatedBroker _unreliable = cluster.Brokers[cluster.Random.Next(cluster.Brokers.Length)];

    // Half of the runs have no corruption, so that nothing is repaired which should never have been wrong.
    private readonly bool _corrupts = cluster.Random.Next(2) == 0;

    /// <summary>A step of other clients than the partitions' own.</summary>
    public Action? Clients { get; init; }

    private Random Random => cluster.Random;

    public void Run(double seconds)
    {
        for (TimeSpan end = cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds); cluster.Scheduler.Now < end;)
        {
            ModelPartition partition = Any(cluster.Partitions);
            Action step = Random.Next(100) switch
            {
                < 95 when Clients is not null => Clients,
                < 98 when Clients is not null => Recover,
                < 30 => partition.Produce,
                < 55 => partition.ProduceOnce,
                < 92 => partition.Consume,
                < 93 => partition.DeleteRecords,
                < 96 => Recover,
                _ => () => Disturb(partition),
            };
            step();
            cluster.Scheduler.Run(Random.NextDouble() * 0.06);
        }

        if (!_corrupts)
        {
            Assert.DoesNotContain(cluster.Log.Lines, static l => l.Contains("corrupt or missing", StringComparison.Ordinal));
        }
    }

    private T Any<T>(IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    private int[] AnyThree() => [.. cluster.Brokers.Select(static b => b.Id).OrderBy(_ => Random.Next()).Take(3)];

    private void Recover()
    {
        if (Random.Next(3) == 0)
        {
            cluster.Heal();
            return;
        }

        SimulatedBroker broker = Any(cluster.Brokers);
        broker.Process.Thaw();
        if (broker is { Broker: null, Disk.HasFailed: false })
        {
            cluster.Log.Note($"{broker.Machine} starts");
            broker.Disk.BallastBytes = Math.Min(broker.Disk.BallastBytes, SimulatedDisk.TotalBytes - broker.Disk.UsedBytes - 50_000);
            broker.Start();
        }
    }

    private void Disturb(ModelPartition partition)
    {
        SimulatedBroker broker = Any(cluster.Brokers);
        SimulatedProcess[] all = [.. cluster.Managers.Processes, .. cluster.Brokers.Select(static b => b.Process)];
        (string from, string to) = (broker.Machine, Any(all).Machine);
        (string What, Action Do) fault = Random.Next(_corrupts ? 20 : 14) switch
        {
            0 => ("is killed", broker.Kill),
            1 => ("loses power", broker.LosePower),
            2 or 3 => ("is about to lose power", () => broker.Disk.Files.CrashIn = Random.Next(30)),
            4 => ("and all others lose power", () => Array.ForEach(cluster.Brokers, static b => b.LosePower())),
            5 => ("stops", broker.Stop),
            6 => ("freezes", broker.Process.Freeze),
            7 => ("sees a manager freeze", (Random.Next(2) == 0 ? cluster.Managers.Leader.Process : all[0]).Freeze),
            8 => ($"cannot send to {to}", () => cluster.Network.Block(from, to)),
            9 => ($"cannot receive from {to}", () => cluster.Network.Block(to, from)),
            10 => ("has a full disk", () => broker.Disk.BallastBytes += broker.Disk.Capacity.FreeBytes - (Random.Next(2) * 300_000)),
            11 => ("has I/O errors", () => broker.Disk.HasFailed = true),
            12 or 13 => ($"sees {partition.Id} move", () => partition.Move(AnyThree())),
            _ => ("sees corruption", Corrupt),
        };
        cluster.Log.Note($"{broker.Machine} {fault.What}");
        fault.Do();
    }

    private void Corrupt()
    {
        string[] segments = _unreliable.Segments();
        string[] others = [.. _unreliable.Disk.Files.List().Except(segments).Where(n => n != "reserve" && Length(n) > 0)];
        string name = Any(segments.Length > 0 && (others.Length == 0 || Random.Next(3) > 0) ? segments : [.. others, ""]);
        if (!segments.Contains(name) || Random.Next(3) == 0)
        {
            // These are read at a start only.
            (Random.Next(2) == 0 ? _unreliable.Kill : (Action)_unreliable.LosePower)();
        }

        if (name.Length == 0)
        {
            cluster.Log.Note($"{_unreliable.Machine} gets an empty disk");
            _unreliable.Disk.Files = new();
        }
        else if (!_unreliable.Disk.Files.List().Contains(name) || Length(name) == 0)
        {
            // The power loss has taken the file.
        }
        else if (Random.Next(5) == 0)
        {
            cluster.Log.Note($"{_unreliable.Machine} loses {name}");
            _unreliable.Disk.Files.CrashIn = null;
            _unreliable.Disk.Files.Delete(name);
            _unreliable.Disk.Files.SyncDirectory();
        }
        else
        {
            // Every third flip hits the first header, of which the checksum covers only a part.
            _unreliable.Flip(name, Random.Next(Random.Next(3) == 0 ? Math.Min(27, Length(name)) : Length(name)));
        }
    }

    private int Length(string name) => _unreliable.Disk.Files.Content(name).Length;
}

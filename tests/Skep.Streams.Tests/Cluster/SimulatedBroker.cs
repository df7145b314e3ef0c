using System.Net;
using Skep.Simulation;
using Skep.Streams.Brokers;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Storage;

namespace Skep.Streams.Tests.Cluster;

/// <summary>A machine that runs the real broker, with its replicas, logs, journal and links.</summary>
internal sealed class SimulatedBroker(SimulatedCluster cluster, int id)
{
    private int _failures;

    public int Id => id;

    public string Machine { get; } = $"broker {id}";

    public SimulatedDisk Disk { get; set; } = new();

    public SimulatedProcess Process { get; private set; } = null!;

    /// <summary>Whether other brokers cannot connect to this one.</summary>
    public bool IsFirewalled { get; set; }

    /// <summary>null while no process runs.</summary>
    public LocalBroker? Broker { get; private set; }

    private Scheduler Scheduler => cluster.Scheduler;

    /// <summary>Starts the daemon, unless it runs.</summary>
    /// <exception cref="IOException">The data directory cannot be opened.</exception>
    public void Start()
    {
        if (Broker is not null)
        {
            return;
        }

        SimulatedProcess process = Process = new SimulatedProcess(Scheduler, Machine);
        Disk.OnCrash = () =>
        {
            if (!process.IsDead)
            {
                process.Kill(isSilent: true);
                Scheduler.After(TimeSpan.Zero, null, LosePower);
            }
        };
        var options = new StreamsBrokerOptions
        {
            Directory = Disk.Directory,
            Disk = Disk,
            Storage = new StorageOptions(() => Disk.Capacity, process.Time)
            {
                HasThreads = false,
                Sizes = TestDirectories.Sizes,
                AbortedPerFile = 3,
            },
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            ListenPeers = new IPEndPoint(IPAddress.Loopback, 0),
            PeersHost = Machine,
            MaxCompactionKeys = 25,
            ScrubBytesPerSecond = 1L << 30,
            ConnectManagers = wasGood => (cluster.Managers.Connect(process, id + (wasGood ? _failures : ++_failures)), Stream.Null),
            DialPeer = (machine, _, _) => cluster.Brokers.Single(b => b.Machine == machine).AcceptAsync(process),
            AcceptPeer = static (stream, _) => Task.FromResult((stream, "")),
        };
        process.Run(() =>
        {
            try
            {
                Broker = new LocalBroker(options, process.Time, cluster.Log.For(Machine).CreateLogger(""));
            }
            catch (Exception) when (process.IsDead)
            {
                return;
            }

            Broker.Start(0, 0);
            WriteJournal(process, Broker.Data);
        });
    }

    /// <summary>kill -9: what was written stays in the page cache.</summary>
    public void Kill()
    {
        Process.Kill(isSilent: false);
        (Broker, Disk.Files.CrashIn) = (null, null);
    }

    public void LosePower()
    {
        Process.Kill(isSilent: true);
        (Broker, Disk.Files) = (null, Disk.Files.AfterPowerLoss(Scheduler.Random));
    }

    /// <summary>Ends the journal as an orderly stop does.</summary>
    public void Stop()
    {
        Process.Kill(isSilent: false);
        Disk.Files.CrashIn = null;
        using var outgoing = Outgoing.Defer();
        Broker?.Data.Dispose();
        Broker = null;
    }

    /// <summary>Flips one bit of a file.</summary>
    public void Flip(string name, int position)
    {
        int bit = 1 << Scheduler.Random.Next(8);
        cluster.Log.Note($"{Machine}: bit {bit} of byte {position} of {name} flips");
        Disk.Files.Spoil(name, bytes =>
        {
            bytes[position] ^= (byte)bit;
            return bytes;
        });
    }

    /// <summary>The names of the segments with records, of all partitions or of one.</summary>
    public string[] Segments(PartitionId? partition = null) => [.. Disk.Files.List().Where(
        n => LogSegment.Parse(n) is not null && n.StartsWith($"{partition}", StringComparison.Ordinal)
            && Disk.Files.Content(n).Length > 0)];

    private async Task<Stream> AcceptAsync(SimulatedProcess client)
    {
        await Task.Yield();
        if (Broker is not { } broker || IsFirewalled || !cluster.Network.Connects(client, Process))
        {
            throw new IOException("connection refused");
        }

        (Network.End<byte[]> there, Network.End<byte[]> here) = cluster.Network.Connect<byte[]>(client, Process);
        Scheduler.After(TimeSpan.Zero, Process, () => _ = ServeAsync(broker, new SimulatedStream(here), client.Machine));
        return new SimulatedStream(there);
    }

    private static async Task ServeAsync(LocalBroker broker, Stream stream, string from)
    {
        using (stream)
        {
            try
            {
                await broker.ServePeerAsync(
                    stream,
                    from,
                    static (_, _) => throw new NotSupportedException(),
                    static _ => throw new NotSupportedException(),
                    default);
            }
            catch (Exception e) when (e is not (IOException or SimulatedCrashException))
            {
                broker.Faults.Unexpected("a connection from a broker", e);
            }
            catch (Exception)
            {
                // The other broker has gone.
            }
        }
    }

    // The journal's thread and that of checkpoints, each at a pace of its own.
    private void WriteJournal(SimulatedProcess process, DataDirectory data) =>
        Scheduler.After(Scheduler.Between(1, Scheduler.Random.Next(30) == 0 ? 150 : 20), process, () =>
        {
            data.Journal.WriteRound();
            if (Scheduler.Random.Next(10) == 0)
            {
                data.CheckpointIfDue();
            }

            WriteJournal(process, data);
        });
}

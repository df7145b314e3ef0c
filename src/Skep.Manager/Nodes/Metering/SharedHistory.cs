using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>The history of the cluster, its nodes and its services. Every manager keeps it, so it survives a change of leader.</summary>
internal sealed class SharedHistory(ClusterStore store, TimeProvider time)
{
    public const string ClusterId = "";

    private readonly Lock _gate = new();

    public HistoryTable Cluster { get; } = new(maxDetailed: 1, maxObjects: 1, keepsMonth: true);

    public HistoryTable Nodes { get; } = new(maxDetailed: 5_000, maxObjects: 20_000, keepsMonth: true);

    public HistoryTable Services { get; } = new(maxDetailed: 5_000, maxObjects: 20_000, keepsMonth: true, UsageSample.Count);

    public DateTimeOffset Since { get; private set; } = time.GetUtcNow();

    /// <summary>What was added last.</summary>
    public UsageSamples Latest { get; private set; } = new();

    /// <summary>Adds a point to each history, and drops removed objects.</summary>
    public void Add(UsageSamples samples)
    {
        lock (_gate)
        {
            if (samples.Time == 0 || samples.Time == Latest.Time)
            {
                return;
            }
            Latest = samples;
            Cluster.Add(ClusterId, samples.Time, Add<Node>(Nodes, samples.Nodes, samples.Time));
            Add<Service>(Services, samples.Services, samples.Time);
        }
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(Since.ToUnixTimeSeconds());
        Array.ForEach([Cluster, Nodes, Services], table => table.Write(writer));
    }

    /// <summary>Reads what <see cref="Write"/> has written, before anything is added.</summary>
    public void Read(BinaryReader reader)
    {
        Since = DateTimeOffset.FromUnixTimeSeconds(reader.ReadInt64());
        Array.ForEach([Cluster, Nodes, Services], table => table.Read(reader));
    }

    // Returns the sum.
    private UsageSample Add<T>(HistoryTable table, IDictionary<string, UsageFigures> samples, long now)
        where T : class, IStoreObject
    {
        UsageSample sum = UsageSample.None;
        foreach ((string id, UsageFigures figures) in samples)
        {
            var used = UsageSample.Of(figures);
            table.Add(id, now, used);
            sum = sum.Plus(used);
        }
        table.Sweep(now, id => store.Read(view => view.Get<T>(id)) is not null);
        return sum;
    }
}

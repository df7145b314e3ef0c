using Docker.Swarmkit.V1;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Storage;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>What the managers know for the status and the metrics.</summary>
public sealed partial class StreamsService
{
    private const long MinFreeBytes = 1024 * 1024;

    /// <summary>Returns the name of a node by its id.</summary>
    public Func<string, string> NameOfNode { get; init; } = static id => id;

    /// <summary>Returns a node by its id; null if it is not in the cluster.</summary>
    public Func<string, Docker.Swarmkit.V1.Node?> FindNode { get; init; } = static _ => new();

    /// <summary>Set by the controller of mirrors; see <see cref="StreamsFindings.OfMirrors"/>.</summary>
    internal Func<Topic?, IEnumerable<(string Kind, string Text)>> MirrorFindings { get; set; } = static _ => [];

    internal RecordRates Rates { get; }

    internal bool IsLeading => _log?.Status().IsReady == true;

    /// <summary>What is wrong with brokers and partitions now.</summary>
    internal StreamsFindings Findings() => new(Metadata, IsLeading ? ReportedFaults : null, NameOfNode)
    {
        Refusals = _refused.Current(Now),
        FindNode = FindNode,
        RiskOf = Reports.RiskOf,
        WhyKept = Mover.FirstRecords.WhyKept,
        OfMirrors = MirrorFindings,
        OfTransactions = topic => TransactionFindings.Of(Transactions.InProgress(), Metadata, topic, Transactions.NowMs),
    };

    /// <summary>The lag of all consumer groups; nothing at a manager that does not lead.</summary>
    internal IEnumerable<(string Group, string Topic, long Records)> Lags() =>
        IsLeading ? ConsumerLag.Of(Metadata, _groupTable.Groups, Reports.HighWatermarksOf) : [];

    /// <summary>The reported high watermarks; none at a manager that does not lead.</summary>
    internal Dictionary<PartitionId, long> Ends() => IsLeading ? ConsumerLag.Ends(Metadata, Reports.HighWatermarksOf) : [];

    internal (long Records, bool IsComplete)? LagOf(string group, Dictionary<PartitionId, long> ends) =>
        ConsumerLag.Total(Metadata, _groupTable.Groups.GetValueOrDefault(group), ends);

    /// <summary>Null if the broker does not respond.</summary>
    internal async Task<LatestRecords?> ReadLatestAsync(int broker, PartitionKey partition) =>
        _latestSessions.GetValueOrDefault(broker) is { } session ? await session.ReadLatestAsync(partition) : null;

    // Brokers of the first level report their free space, but no faults.
    private IReadOnlyList<BrokerFault>? ReportedFaults(int broker) =>
        Metadata.Brokers.GetValueOrDefault(broker)?.Start.Level < StreamsLevel.Second && Mover.CapacityOf(broker)?.FreeBytes < MinFreeBytes
            ? [new BrokerFault { Kind = BrokerFault.Types.Kind.DiskFull }]
            : Reports.FaultsOf(broker);
}

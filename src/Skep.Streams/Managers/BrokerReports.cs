using System.Collections.Concurrent;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>What brokers have reported to the leading manager: their faults, and where their logs without a leader end.</summary>
internal sealed class BrokerReports
{
    private readonly ConcurrentDictionary<int, Report> _reports = [];

    public void Put(int broker, long epoch, BrokerDisk disk) => _reports[broker] = new Report(
        epoch, disk.Faults, disk.LogEnds.ToLookup(static e => new PartitionId(Wire.Id(e.Partition.Topic), e.Partition.Index)))
    {
        HighWatermarks = disk.HighWatermarks,
    };

    public void Clear() => _reports.Clear();

    /// <summary>The faults in a broker's latest report; null if it has not reported to this leader yet.</summary>
    public IReadOnlyList<BrokerFault>? FaultsOf(int broker) => _reports.GetValueOrDefault(broker)?.Faults;

    /// <summary>The high watermarks in a broker's latest report.</summary>
    public IReadOnlyList<HighWatermarks> HighWatermarksOf(int broker) => _reports.GetValueOrDefault(broker)?.HighWatermarks ?? [];

    /// <summary>The brokers that a live broker cannot connect to.</summary>
    public HashSet<int> Unreachable(StreamsMetadata metadata) =>
    [
        .. _reports.Where(r => metadata.IsAlive(r.Key)).SelectMany(static r => r.Value.Faults)
            .Where(static f => f is { Kind: BrokerFault.Types.Kind.UnreachableLeader, IsResolved: false }).Select(static f => f.Peer),
    ];

    /// <summary>The highest offset that a group has committed for a partition; 0 for none.</summary>
    public Func<PartitionId, long> HighestCommitted { get; init; } = static _ => 0;

    /// <summary>The command that elects the live replica with the longest log: the highest last epoch, then the highest offset.</summary>
    /// <returns>null while a live replica has not reported its log, or none is alive.</returns>
    public StreamsCommand? ElectLongest(StreamsMetadata metadata, Topic topic, int index)
    {
        PartitionState state = topic.Partitions[index];
        var logs = new List<(BrokerEpoch Broker, LogEnd End)>();
        foreach (int broker in state.Replicas.Where(metadata.IsAlive))
        {
            if (_reports.GetValueOrDefault(broker) is not { } report || report.Epoch != metadata.Brokers[broker].Record.Epoch
                || report.LogEnds[new PartitionId(topic.Id, index)].FirstOrDefault(e => e.LeaderEpoch == state.LeaderEpoch) is not { } end)
            {
                return null;
            }

            logs.Add((new BrokerEpoch { Broker = broker, Epoch = report.Epoch }, end));
        }

        return logs.Count == 0 ? null : new StreamsCommand
        {
            Elect = new ElectLeader
            {
                Partition = new PartitionKey { Topic = Wire.Bytes(topic.Id), Index = index },
                IsUnclean = true,
                Longest = logs.MaxBy(static l => (l.End.LastEpoch, l.End.EndOffset, !l.End.IsStartUncertain)).Broker,
                LeaderEpoch = state.LeaderEpoch,
                MinNextOffset = metadata.Level < StreamsLevel.Fourth ? 0
                    : logs.Select(static l => l.End.EndOffset).Concat([state.MinNextOffset, HighestCommitted(new(topic.Id, index))]).Max()
                        + PartitionState.OffsetsOfLostTail,
            },
        };
    }

    /// <summary>The elections for partitions that have only suspect replicas left.</summary>
    public IEnumerable<StreamsCommand> DueElections(StreamsMetadata metadata) => metadata.Topics.Values.SelectMany(
        topic => Enumerable.Range(0, topic.Partitions.Length)
            .Where(i => topic.Partitions[i].InSync.IsEmpty && EligibleReplicas.NeedsLongestLog(topic.Partitions[i], metadata.IsAlive))
            .Select(i => topic.Partitions[i].IsRecovering ? ElectAfterRecovery(metadata, topic, i) : ElectLongest(metadata, topic, i))
            .OfType<StreamsCommand>());

    /// <summary>
    /// Whether a replica knows of a reassignment that the recovered metadata lacks. All the replicas that it names may then be outdated.
    /// </summary>
    public bool WasReassigned(Topic topic, int index) => topic.Partitions[index].Recovered.Any(
        broker => _reports.GetValueOrDefault(broker)?.LogEnds[new(topic.Id, index)].Any(static end => end.WasReassigned) == true);

    private StreamsCommand? ElectAfterRecovery(StreamsMetadata metadata, Topic topic, int index)
    {
        // Reports arrive concurrently. Only when there is an election has every replica reported, so the moves are checked after that.
        StreamsCommand? election = ElectLongest(metadata, topic, index);
        if (election is null || WasReassigned(topic, index))
        {
            return null;
        }

        bool mayHaveLostTail = topic.Settings.Log.IsLazy || !topic.Partitions[index].Recovered.All(HasNoFault);
        if (!mayHaveLostTail)
        {
            election.Elect.MinNextOffset = 0;
        }

        return election;
    }

    private bool HasNoFault(int broker) => FaultsOf(broker) is { } faults && faults.All(static fault => fault.IsResolved);

    private sealed record Report(long Epoch, IReadOnlyList<BrokerFault> Faults, ILookup<PartitionId, LogEnd> LogEnds)
    {
        public IReadOnlyList<HighWatermarks> HighWatermarks { get; init; } = [];
    }
}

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
        ReportedLog[] logs = LogsOf(state.Replicas, metadata, topic, index);
        if (logs.Length == 0 || logs.Length < state.Replicas.Count(metadata.IsAlive))
        {
            return null;
        }

        return new StreamsCommand
        {
            Elect = new ElectLeader
            {
                Partition = new PartitionKey { Topic = Wire.Bytes(topic.Id), Index = index },
                IsUnclean = true,
                Longest = Longest(logs).Broker,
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
            .Select(i => ElectAutomatically(metadata, topic, i))
            .OfType<StreamsCommand>());

    /// <summary>Why the election of the longest log would lose records that another broker has.</summary>
    public ElectionRisk RiskOf(StreamsMetadata metadata, Topic topic, int index)
    {
        PartitionState state = topic.Partitions[index];
        bool knowsOfMove = state.Recovered.Any(
            broker => _reports.GetValueOrDefault(broker)?.LogEnds[new(topic.Id, index)].Any(static end => end.WasReassigned) == true);
        if (knowsOfMove || (state.IsRecovering && LeftOut(metadata, topic, index).Length > 0))
        {
            return ElectionRisk.Reassigned;
        }

        ReportedLog[] logs = LogsOf(state.Replicas, metadata, topic, index);
        bool lacksFirstRecords = logs.Length > 0 && Longest(logs).End is { IsStartUncertain: true } longest
            && logs.Any(log => log.End.StartOffset < Math.Min(longest.StartOffset, log.End.EndOffset));
        return lacksFirstRecords ? ElectionRisk.LacksFirstRecords : ElectionRisk.None;
    }

    /// <summary>The live brokers that the partition is not assigned to, and that have later records than any live replica.</summary>
    public int[] LeftOut(StreamsMetadata metadata, Topic topic, int index)
    {
        PartitionState state = topic.Partitions[index];
        ReportedLog[] assigned = LogsOf(state.Replicas, metadata, topic, index);
        return
        [
            .. LogsOf(metadata.Brokers.Keys.Except(state.Replicas), metadata, topic, index)
                .Where(log => assigned.Length > 0 && log.Length.CompareTo(Longest(assigned).Length) > 0)
                .Select(static log => log.Broker.Broker),
        ];
    }

    private static ReportedLog Longest(ReportedLog[] logs) => logs.MaxBy(static log => (log.Length, !log.End.IsStartUncertain))!;

    // Of those brokers that are alive, and have reported since they started and since the partition lost its leader.
    private ReportedLog[] LogsOf(IEnumerable<int> brokers, StreamsMetadata metadata, Topic topic, int index)
    {
        int leaderEpoch = topic.Partitions[index].LeaderEpoch;
        var logs = new List<ReportedLog>();
        foreach (int broker in brokers.Where(metadata.IsAlive))
        {
            if (_reports.GetValueOrDefault(broker) is { } report && report.Epoch == metadata.Brokers[broker].Record.Epoch
                && report.LogEnds[new PartitionId(topic.Id, index)].FirstOrDefault(e => e.LeaderEpoch == leaderEpoch) is { } end)
            {
                logs.Add(new ReportedLog(new BrokerEpoch { Broker = broker, Epoch = report.Epoch }, end));
            }
        }

        return [.. logs];
    }

    private StreamsCommand? ElectAutomatically(StreamsMetadata metadata, Topic topic, int index)
    {
        // Reports arrive concurrently. Only when there is an election has every replica reported, so the risk is checked after that.
        StreamsCommand? election = ElectLongest(metadata, topic, index);
        if (election is null || RiskOf(metadata, topic, index) != ElectionRisk.None)
        {
            return null;
        }

        PartitionState state = topic.Partitions[index];
        bool mayHaveLostTail = !state.IsRecovering || topic.Settings.Log.IsLazy || !state.Recovered.All(HasNoFault);
        if (!mayHaveLostTail)
        {
            election.Elect.MinNextOffset = 0;
        }

        return election;
    }

    private bool HasNoFault(int broker) => FaultsOf(broker) is { } faults && faults.All(static fault => fault.IsResolved);

    private sealed record ReportedLog(BrokerEpoch Broker, LogEnd End)
    {
        public (int Epoch, long Offset) Length => (End.LastEpoch, End.EndOffset);
    }

    private sealed record Report(long Epoch, IReadOnlyList<BrokerFault> Faults, ILookup<PartitionId, LogEnd> LogEnds)
    {
        public IReadOnlyList<HighWatermarks> HighWatermarks { get; init; } = [];
    }
}

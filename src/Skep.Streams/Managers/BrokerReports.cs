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

    public void Put(int broker, long epoch, BrokerDisk disk)
    {
        // A broker that has just restarted still has the unassigned logs that it reported before.
        ILookup<PartitionId, LogEnd> logEnds = disk.LacksMetadata && _reports.GetValueOrDefault(broker) is { } before
            ? before.LogEnds
            : disk.LogEnds.ToLookup(static e => new PartitionId(Wire.Id(e.Partition.Topic), e.Partition.Index));
        _reports[broker] = new Report(epoch, disk.Faults, logEnds)
        {
            HighWatermarks = disk.HighWatermarks,
            LacksMetadata = disk.LacksMetadata,
            CoveredLogs = [.. disk.CoveredLogs.SelectMany(static topic =>
                topic.Indexes.Zip(topic.LeaderEpochs, (index, epoch) => (new PartitionId(Wire.Id(topic.Topic), index), epoch)))],
            UncheckedLogs = disk.UncheckedLogs.ToLookup(static log => new PartitionId(Wire.Id(log.Partition.Topic), log.Partition.Index)),
        };
    }

    public void Clear() => _reports.Clear();

    /// <summary>The faults in a broker's latest report; null if it has not reported to this leader yet.</summary>
    public IReadOnlyList<BrokerFault>? FaultsOf(int broker) => _reports.GetValueOrDefault(broker)?.Faults;

    /// <summary>The unresolved faults of a kind in a broker's latest report.</summary>
    public IEnumerable<BrokerFault> OpenFaults(int broker, BrokerFault.Types.Kind kind) =>
        FaultsOf(broker)?.Where(f => f.Kind == kind && !f.IsResolved) ?? [];

    /// <summary>The first of them that concerns a partition; null if there is none.</summary>
    public BrokerFault? OpenFault(int broker, BrokerFault.Types.Kind kind, PartitionId partition) => OpenFaults(broker, kind)
        .FirstOrDefault(f => f.Partition.Index == partition.Index && Wire.Id(f.Partition.Topic) == partition.Topic);

    /// <summary>Whether a broker has reported on its logs since it last started.</summary>
    public bool HasCurrentReport(StreamsMetadata metadata, int broker) => CurrentReport(metadata, broker) is not null;

    /// <summary>The high watermarks in a broker's latest report.</summary>
    public IReadOnlyList<HighWatermarks> HighWatermarksOf(int broker) => _reports.GetValueOrDefault(broker)?.HighWatermarks ?? [];

    /// <summary>Whether a broker's latest report says that it has no records before the start of this epoch's leader.</summary>
    public bool IsCoveredByLeader(int broker, PartitionId partition, int leaderEpoch) =>
        _reports.GetValueOrDefault(broker)?.CoveredLogs.Contains((partition, leaderEpoch)) == true;

    /// <summary>Whether a leader's latest report says that it may lack its first records, and that a follower may have them.</summary>
    public bool IsUncompared(int leader, PartitionId partition, int follower) =>
        _reports.GetValueOrDefault(leader)?.UncheckedLogs[partition].Any(log => !log.Compared.Contains(follower)) == true;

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
        ReportedLog[] logs = ReplicaLogs(metadata, topic, index);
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
        bool knowsOfMove = state.Recovered.Any(broker => LastReported(broker, topic, index)?.WasReassigned == true);
        ReportedLog[] logs = ReplicaLogs(metadata, topic, index);
        IEnumerable<int> others = state.IsRecovering ? metadata.Brokers.Keys.Except(state.Recovered) : [];
        if (knowsOfMove || logs.Length == 0)
        {
            return new ElectionRisk(knowsOfMove || others.Any(broker => LastReported(broker, topic, index) is { EndOffset: > 0 }));
        }

        // Later records on another broker prove a move, also if that broker has since stopped, or was added by the operator.
        ReportedLog[] recovered = Array.FindAll(logs, log => state.Recovered.Contains(log.Broker.Broker));
        bool hasMoved = others.Any(broker => IsLater(LastReported(broker, topic, index), recovered));

        ReportedLog longest = Longest(logs);
        bool lacksFirstRecords = longest.End.IsStartUncertain
            && logs.Any(log => log.End.StartOffset < Math.Min(longest.End.StartOffset, log.End.EndOffset));
        if (!lacksFirstRecords)
        {
            return new ElectionRisk(hasMoved);
        }

        long nextLongestEnd = Longest([.. logs.Where(log => log != longest)]).End.EndOffset;
        return new ElectionRisk(hasMoved, new(longest.Broker.Broker, longest.End.StartOffset, longest.End.EndOffset, nextLongestEnd));
    }

    /// <summary>The live brokers that the partition is not assigned to, and that have later records than any live replica.</summary>
    public int[] LeftOut(StreamsMetadata metadata, Topic topic, int index)
    {
        ReportedLog[] logs = ReplicaLogs(metadata, topic, index);
        return
        [
            .. metadata.Brokers.Keys.Except(topic.Partitions[index].Replicas)
                .Where(broker => metadata.IsAlive(broker) && IsLater(LastReported(broker, topic, index), logs)),
        ];
    }

    private static (int Epoch, long Offset) LengthOf(LogEnd log) => (log.LastEpoch, log.EndOffset);

    private static ReportedLog Longest(ReportedLog[] logs) => logs.MaxBy(static log => (LengthOf(log.End), !log.End.IsStartUncertain))!;

    // A log whose records were all deleted has no last epoch, but it is not older than one that ends before its start.
    private static bool IsLater(LogEnd? log, ReportedLog[] others) => log is { EndOffset: > 0 } && others.Length > 0
        && others.All(other => LengthOf(log).CompareTo(LengthOf(other.End)) > 0 && log.EndOffset > other.End.StartOffset);

    private LogEnd? LastReported(int broker, Topic topic, int index) =>
        _reports.GetValueOrDefault(broker)?.LogEnds[new(topic.Id, index)].FirstOrDefault();

    // The report of a broker's present run, if it lists the logs.
    private Report? CurrentReport(StreamsMetadata metadata, int broker) =>
        _reports.GetValueOrDefault(broker) is { LacksMetadata: false } report && report.Epoch == metadata.Brokers[broker].Record.Epoch
            ? report
            : null;

    // Of the live replicas that have reported since the partition lost its leader.
    private ReportedLog[] ReplicaLogs(StreamsMetadata metadata, Topic topic, int index)
    {
        PartitionState state = topic.Partitions[index];
        var logs = new List<ReportedLog>();
        foreach (int broker in state.Replicas.Where(metadata.IsAlive))
        {
            if (CurrentReport(metadata, broker) is { } report
                && report.LogEnds[new PartitionId(topic.Id, index)].FirstOrDefault(e => e.LeaderEpoch == state.LeaderEpoch) is { } end)
            {
                logs.Add(new ReportedLog(new BrokerEpoch { Broker = broker, Epoch = report.Epoch }, end));
            }
        }

        return [.. logs];
    }

    private StreamsCommand? ElectAutomatically(StreamsMetadata metadata, Topic topic, int index)
    {
        // Reports arrive concurrently. So the risk is checked last, when all that it depends on have arrived.
        PartitionState state = topic.Partitions[index];
        StreamsCommand? election = ElectLongest(metadata, topic, index);
        if (election is null || (state.IsRecovering && !HaveAllReported(metadata)) || RiskOf(metadata, topic, index) != default)
        {
            return null;
        }

        bool mayHaveLostTail = !state.IsRecovering || topic.Settings.Log.IsLazy || !state.Recovered.All(HasNoFault);
        if (!mayHaveLostTail)
        {
            election.Elect.MinNextOffset = 0;
        }

        if (metadata.Level >= StreamsLevel.Fourth && !state.IsRecovering)
        {
            election.Elect.MinStartOffset = StartAfterSalvage(election.Elect.Longest, ReplicaLogs(metadata, topic, index), state);
        }

        return election;
    }

    // A salvage may forget a deletion that the other suspect replicas remember. Any further replicas may have a diverged history.
    private long StartAfterSalvage(BrokerEpoch elected, ReportedLog[] logs, PartitionState state)
    {
        LogEnd? electedLog = Array.Find(logs, log => log.Broker.Equals(elected))?.End;
        bool hadCorruption = FaultsOf(elected.Broker)?.Any(
            static fault => fault is { Kind: BrokerFault.Types.Kind.CorruptJournal, IsResolved: false }) == true;
        if (electedLog is null || !(electedLog.IsStartUncertain || hadCorruption))
        {
            return 0;
        }

        long highestStart = logs.Where(log => state.Suspect.Contains(log.Broker.Broker) && !log.End.IsStartUncertain)
            .Select(static log => log.End.StartOffset).DefaultIfEmpty().Max();
        return Math.Min(highestStart, electedLog.EndOffset);
    }

    // Any broker may have been given the partition since the recovered state, and its former replicas do not always know.
    private bool HaveAllReported(StreamsMetadata metadata) => metadata.Brokers.Values
        .Where(static broker => broker.Record.IsAlive || broker.Standing != BrokerStanding.Removed)
        .All(broker => HasCurrentReport(metadata, broker.Id));

    private bool HasNoFault(int broker) => FaultsOf(broker) is { } faults && faults.All(static fault => fault.IsResolved);

    private sealed record ReportedLog(BrokerEpoch Broker, LogEnd End);

    private sealed record Report(long Epoch, IReadOnlyList<BrokerFault> Faults, ILookup<PartitionId, LogEnd> LogEnds)
    {
        public IReadOnlyList<HighWatermarks> HighWatermarks { get; init; } = [];

        public bool LacksMetadata { get; init; }

        public HashSet<(PartitionId Partition, int LeaderEpoch)> CoveredLogs { get; init; } = [];

        public required ILookup<PartitionId, UncheckedLog> UncheckedLogs { get; init; }
    }
}

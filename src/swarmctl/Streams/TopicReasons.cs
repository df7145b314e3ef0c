using System.Globalization;
using Skep.Kafka;

namespace Swarmctl.Streams;

/// <summary>
/// Diagnoses a topic from the managers' findings and the brokers' logs. It is healthy only if the managers and all its brokers have
/// responded.
/// </summary>
internal sealed class TopicReasons(StreamsRun run, MetadataResponse known)
{
    private const int MaxLines = 100;

    // Each one costs a timeout.
    private const int MaxSilentBrokers = 2;

    private readonly MetadataTopic _topic = known.Topics[0];
    private readonly List<string> _problems = [];
    private readonly Dictionary<(int Broker, int Partition), LogDirPartition> _logs = [];
    private readonly HashSet<int> _responded = [];

    // Whether the broker that described the topic reaches the managers.
    private bool _isCurrent;

    /// <summary>Whether the managers have responded.</summary>
    public bool HasManagers { get; private set; }

    /// <summary>What the managers know of the brokers; empty until they have responded.</summary>
    public IReadOnlyList<BrokerState> Brokers { get; private set; } = [];

    public async Task<List<string>> FindAsync(CancellationToken ct)
    {
        TopicMoves moves = await QueryManagersAsync(ct);
        Brokers = moves.Brokers;
        await QueryBrokersAsync(ct);

        // Replicas that are not in sync are listed below, with their lag.
        _problems.AddRange((moves.Findings ?? []).Where(static f => !f.IsResolved && f.Kind != "under_replicated").Select(
            static f => f.Text));
        int? minInSync = moves.Findings is null ? await MinInSyncAsync(ct) : null;
        List<string> lines = [.. _topic.Partitions.OrderBy(static p => p.Index).SelectMany(p => Explain(p, moves, minInSync))];
        List<string> reasons = [.. _problems, .. lines.Take(MaxLines)];
        if (lines.Count > MaxLines)
        {
            reasons.Add($"... and {lines.Count - MaxLines} more lines about partitions.");
        }
        if (reasons.Count == 0)
        {
            reasons.Add($"Topic {_topic.Name} is healthy: each partition has a leader, and all replicas are in sync.");
        }
        else if (lines.Count == 0 && _isCurrent && _topic.Partitions.All(p => p.LeaderId >= 0 && p.ReplicaNodes.All(_responded.Contains)))
        {
            reasons.Add($"Each partition of the topic {_topic.Name} has a leader, and all replicas are in sync.");
        }
        reasons.AddRange((moves.Findings ?? []).Where(static f => f.IsResolved).Select(static f => f.Text));
        return reasons;
    }

    // The first broker may be the only one that is partitioned from the managers, so a second one is queried too.
    private async Task<TopicMoves> QueryManagersAsync(CancellationToken ct)
    {
        string failure = "";
        foreach (int? broker in known.Brokers.Select(static b => (int?)b.NodeId).Where(b => b != known.ControllerId).Take(1).Prepend(null))
        {
            try
            {
                TopicMoves moves = await TopicMoves.ReadAsync(run, _topic.Name!, broker, ct);
                (HasManagers, _isCurrent) = (true, failure.Length == 0);
                if (failure.Length > 0)
                {
                    _problems.Add(
                        $"Broker {known.ControllerId} got no response from the managers, so its metadata may be stale.");
                }
                return moves;
            }
            catch (IOException e)
            {
                failure = failure.Length > 0 ? failure : e.Message;
            }
        }
        _problems.Add(
            $"The state of the topic {_topic.Name} is unknown, because the managers do not respond ({failure}). They may have no quorum: "
            + "see swarmctl cluster status. Until they are back, no partition gets a new leader, and consumer groups stop.");
        return new TopicMoves([], [], Findings: null);
    }

    // The managers notice a frozen broker only after some seconds, and never one that only clients cannot reach.
    private async Task QueryBrokersAsync(CancellationToken ct)
    {
        int silent = 0;
        foreach (int broker in _topic.Partitions.SelectMany(static p => p.ReplicaNodes.Except(p.OfflineReplicas)).Distinct().Order())
        {
            var request = new DescribeLogDirsRequest
            {
                Topics = [new LogDirTopic { Name = _topic.Name!, Partitions = [.. _topic.Partitions.Select(static p => p.Index)] }],
            };
            try
            {
                DescribeLogDirsResponse response = await run.Kafka.SendAsync<DescribeLogDirsResponse>(broker, request, version: 4, ct);
                _responded.Add(broker);
                foreach (LogDirPartition log in response.Results.SelectMany(static r => r.Topics).SelectMany(static t => t.Partitions))
                {
                    _logs[(broker, log.Index)] = log;
                }
            }
            catch (IOException e)
            {
                // Without the managers, nobody knows whether it is alive.
                string problem = HasManagers ? "is reported as alive, but this client cannot reach it" : "does not respond either";
                _problems.Add($"Broker {broker} {problem}: {e.Message.TrimEnd('.')}.");
                if (++silent == MaxSilentBrokers)
                {
                    return;
                }
            }
        }
    }

    private async Task<int?> MinInSyncAsync(CancellationToken ct)
    {
        const sbyte Topic = 2;
        var resource = new DescribeResource
        {
            ResourceType = Topic,
            ResourceName = _topic.Name!,
            ConfigurationKeys = ["min.insync.replicas"],
        };
        DescribeConfigsResponse response =
            await run.Kafka.SendAsync<DescribeConfigsResponse>(new DescribeConfigsRequest { Resources = [resource] }, version: 4, ct);
        return response.Results[0].Configs is [var config] && int.TryParse(config.Value, CultureInfo.InvariantCulture, out int min)
            ? min
            : 1;
    }

    /// <param name="minInSync">The topic's min.insync.replicas; null if the managers' findings cover leaders and that minimum.</param>
    private IEnumerable<string> Explain(MetadataPartition partition, TopicMoves moves, int? minInSync)
    {
        string where = $"Partition {partition.Index}";
        int[] added = moves.ByPartition.TryGetValue(partition.Index, out OngoingReassignment? move) ? move.AddingReplicas : [];
        if (partition.LeaderId < 0 && moves.Findings?.Any(static f => f.Kind == "offline") != true)
        {
            yield return $"{where} has no leader{(HasManagers && moves.Findings is null ? AdviceWithoutFindings(partition) : ".")}";
        }
        else if (minInSync is { } min && partition.IsrNodes.Length < Math.Min(min, partition.ReplicaNodes.Length - added.Length))
        {
            yield return $"{where} rejects writes with acks=all: {partition.IsrNodes.Length} of {partition.ReplicaNodes.Length} replicas "
                + $"are in sync, and min.insync.replicas is {min}.";
        }
        if (move is not null)
        {
            yield return moves.Explain(partition, broker => _responded.Contains(broker)
                ? _logs.GetValueOrDefault((broker, partition.Index))?.SizeBytes ?? 0
                : null);
        }
        else
        {
            foreach (BrokerState broker in moves.Brokers.Where(b => b.Standing != "Active" && partition.ReplicaNodes.Contains(b.Id)))
            {
                yield return $"{where} has a replica on broker {broker.Id}, which is {broker.Standing.ToLowerInvariant()}. "
                    + WhenItMoves(partition, moves);
            }
        }
        foreach (int missing in partition.ReplicaNodes.Except(partition.IsrNodes).Except(added))
        {
            yield return $"{where} has an out-of-sync replica on broker {missing}, {WhyNotInSync(partition, missing, moves)}.";
        }
    }

    private static string WhenItMoves(MetadataPartition partition, TopicMoves moves)
    {
        if (partition.LeaderId < 0)
        {
            return "It cannot move until the partition has a leader to copy from.";
        }
        if (moves.Findings?.Any(static finding => finding.Kind == "kept_replica") == true)
        {
            return "It moves when another broker can take it, unless a line above says why it is not replaced.";
        }
        return moves.Brokers.Any(b => b is { Standing: "Active", IsAlive: true } && !partition.ReplicaNodes.Contains(b.Id))
            ? "It is queued for reassignment, which needs a broker with enough free space and fewer than four moves in progress. "
                + "During an upgrade, it may also wait until its leader or another broker is upgraded."
            : "It cannot move, because no other active broker is without a replica: add a broker, or choose fewer replicas with "
                + "swarmctl streams reassign.";
    }

    // Managers of an earlier version have no eligible replicas, and elect the first live one.
    private string AdviceWithoutFindings(MetadataPartition partition) =>
        (partition.IsrNodes.Length == 0
            ? ": the last in-sync replica came back without its data."
            : $": only {WhyCommand.Brokers(partition.IsrNodes)} can lead without data loss. Start one of these nodes.")
        + " Otherwise, elect the first live replica and lose the records that it lacks: "
        + $"swarmctl streams elect {_topic.Name} --partition {partition.Index} --unclean";

    private string WhyNotInSync(MetadataPartition partition, int broker, TopicMoves moves) =>
        moves.DiskFaultOf(broker) is { } fault ? fault
        : !_responded.Contains(broker) || partition.OfflineReplicas.Contains(broker) ? "which does not respond"
        : partition.LeaderId < 0 ? "which is waiting for a leader"
        : _logs.GetValueOrDefault((broker, partition.Index))?.OffsetLag is > 0 and var lag ? $"which is {lag} records behind"
        : "which has not rejoined yet";
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Monitoring;

/// <summary>Turns the metadata and the brokers' reports into findings: what is wrong, and what to do. Pure.</summary>
/// <param name="metadata">The cluster metadata.</param>
/// <param name="faultsOf">The faults in a broker's latest report, or null without one. null at a manager that does not lead.</param>
internal sealed class StreamsFindings(
    StreamsMetadata metadata, Func<int, IReadOnlyList<BrokerFault>?>? faultsOf, Func<string, string> nameOfNode)
{
    private const int MaxPerKindOfCluster = 5;
    private const int MaxPerKindOfTopic = 100;

    /// <summary>Returns the findings about mirrors: of one topic, or of all for null.</summary>
    public Func<Topic?, IEnumerable<(string Kind, string Text)>> OfMirrors { get; init; } = static _ => [];

    /// <summary>The same for transactions.</summary>
    public Func<Topic?, IEnumerable<(string Kind, string Text)>> OfTransactions { get; init; } = static _ => [];

    /// <summary>Why the managers refuse the brokers of some nodes, by node ID.</summary>
    public Dictionary<string, string> Refusals { get; init; } = [];

    /// <summary>Returns a node by its ID; null if it is not in the cluster.</summary>
    public Func<string, Node?> FindNode { get; init; } = static _ => new();

    /// <summary>Why a partition without a leader gets none automatically.</summary>
    public Func<StreamsMetadata, Topic, int, ElectionRisk> RiskOf { get; init; } = static (_, _, _) => default;

    /// <summary>Why a replica of a partition that should leave it does not; null if there is no such replica.</summary>
    public Func<StreamsMetadata, PartitionId, string?> WhyKept { get; init; } = static (_, _) => null;

    /// <summary>The counts of the whole cluster, and a few findings of each kind.</summary>
    public StreamsStatus OfCluster()
    {
        StreamsStatus status = ClusterCounts.Of(metadata);
        if (metadata.Brokers.Count > 0 || Refusals.Count > 0)
        {
            Found[] found = [.. Find([.. metadata.Brokers.Values], only: null)];
            status.Findings.AddRange(Limit(found, MaxPerKindOfCluster));
            status.ActiveFaults = (uint)found.Count(static f => f is { IsFault: true, IsResolved: false });
            status.IsHealthy = found.All(static f => f.IsResolved);
        }

        return status;
    }

    /// <summary>The findings about a topic and the brokers that have its replicas.</summary>
    public IEnumerable<StreamsFinding> OfTopic(Topic topic)
    {
        HashSet<int> replicas = [.. topic.Partitions.SelectMany(static p => p.Replicas)];
        return Limit(Find([.. metadata.Brokers.Values.Where(b => replicas.Contains(b.Id))], topic), MaxPerKindOfTopic);
    }

    /// <summary>The kind of a broker's active disk fault; empty if it has none.</summary>
    public string DiskFaultOf(int broker) =>
        Has(broker, Kind.DiskFailed) ? FaultTexts.NameOf(Kind.DiskFailed)
        : Has(broker, Kind.DiskFull) && metadata.IsAlive(broker) ? FaultTexts.NameOf(Kind.DiskFull)
        : "";

    // Only the findings that are shown get a text, so 10,000 offline partitions cost little.
    private static IEnumerable<StreamsFinding> Limit(IEnumerable<Found> found, int maxPerKind)
    {
        foreach (IGrouping<(string Kind, bool IsResolved), Found> kind in found
            .GroupBy(static f => (f.Kind, f.IsResolved)).OrderBy(static k => k.Key.IsResolved))
        {
            foreach (Found one in kind.Take(maxPerKind))
            {
                var finding = new StreamsFinding
                {
                    Kind = one.Kind,
                    Text = one.Text(),
                    IsResolved = one.IsResolved,
                    Broker = one.Broker,
                    Topic = one.Topic?.Name ?? "",
                };
                if (one.Topic is not null)
                {
                    finding.Partition = one.Partition;
                }

                yield return finding;
            }

            if (kind.Count() - maxPerKind is > 0 and var omitted)
            {
                yield return new StreamsFinding
                {
                    Kind = kind.Key.Kind,
                    Text = $"... and {omitted} more of this kind.",
                    IsResolved = kind.Key.IsResolved,
                    Omitted = (uint)omitted,
                };
            }
        }
    }

    private bool Has(int broker, Kind kind) => faultsOf?.Invoke(broker)?.Any(f => f.Kind == kind && !f.IsResolved) == true;

    // The last report of a broker that is down may be about a replica that it has since lost.
    private bool IsHolderOfFirstRecords(int broker) =>
        Has(broker, Kind.LeaderLacksFirstRecords) || metadata.Brokers.Keys.Any(reporter => (faultsOf?.Invoke(reporter) ?? []).Any(
            f => f is { Kind: Kind.MissingFirstRecords, IsResolved: false } && f.Peer == broker && HasReplica(reporter, f.Partition)));

    private bool HasReplica(int broker, PartitionKey partition) =>
        metadata.Find(Wire.Id(partition.Topic))?.Partitions.ElementAtOrDefault(partition.Index)?.Replicas.Contains(broker) == true;

    private string NameOf(Broker broker) => $"{broker.Id} ({nameOfNode(broker.NodeId)})";

    private IEnumerable<Found> Find(Broker[] brokers, Topic? only)
    {
        IEnumerable<Topic> topics = only is null ? metadata.Names.Values.Select(id => metadata.Topics[id]) : [only];
        return Unknown(brokers)
            .Concat(OfTransactions(only).Select(static f => new Found(f.Kind, () => f.Text)))
            .Concat(OfMirrors(only).Select(static f => new Found(f.Kind, () => f.Text) { IsFault = true }))
            .Concat(Unreachable(brokers))
            .Concat(brokers.SelectMany(b => Faults(b, brokers, only)))
            .Concat(Partitions(topics, namesTopic: only is null))
            .Concat(KeptReplicas(topics))
            .Concat(only is null ? Unregistered() : []);
    }

    private IEnumerable<Found> Unknown(Broker[] brokers) => faultsOf is null
        ? [new Found("unknown", static () =>
            "The state of the brokers is unknown, because the managers have no leader. This is the last known state: until a majority of "
            + "the managers is back, no partition gets a new leader, and consumer groups stop.")]
        : brokers.Where(b => b.Record.IsAlive && faultsOf(b.Id) is null).Select(b =>
            new Found("unknown", () => $"Broker {NameOf(b)} has not reported its disk and faults yet. Try again in a few seconds.")
            {
                Broker = b.Id,
            });

    private IEnumerable<Found> Unreachable(Broker[] brokers) => brokers
        .Where(b => ClusterCounts.IsUnreachable(b) && !Has(b.Id, Kind.DiskFailed))
        .Select(b => new Found("unreachable_broker", () => WhyUnreachable(b)) { Broker = b.Id });

    private string WhyUnreachable(Broker broker)
    {
        if (Refusals.TryGetValue(broker.NodeId, out string? reason))
        {
            return $"Broker {NameOf(broker)} is refused by the managers: {reason}";
        }

        // As after a restore, until the broker is marked as removed.
        if (FindNode(broker.NodeId) is not { } node)
        {
            return $"Broker {NameOf(broker)} does not respond, and its node is no longer in the cluster. If the machine still has the "
                + "records, join it with a new state directory and its previous --streams-dir.";
        }

        if (node is { Status.State: NodeStatus.Types.State.Ready, Description.Engine: { } engine }
            && !engine.Labels.ContainsKey(StreamsLabel.OfNode))
        {
            return $"Broker {NameOf(broker)} does not respond, because its node runs without --streams. Set that flag there again, as in: "
                + "sudo swarmd install --streams 9092";
        }

        string lost = broker.Standing == BrokerStanding.Lost ? " and is presumed lost" : "";
        string advice = NodeTraits.IsShuttingDown(node.Description)
            ? "Its machine was shut down: start it, or wait for its reboot."
            : "Check that swarmd runs there and reaches the managers.";
        string demotion = node.Role == NodeRole.Manager ? $"swarmctl node demote {broker.NodeId}, and then " : "";
        if (IsHolderOfFirstRecords(broker.Id))
        {
            advice += " Other replicas lack records that it has: removing its node gives them up, unless another broker has them too.";
        }

        return $"Broker {NameOf(broker)} does not respond{lost}. {advice} If the node is permanently gone, remove it: "
            + $"{demotion}swarmctl node rm --force {broker.NodeId}";
    }

    private IEnumerable<Found> Unregistered() => Refusals.Keys
        .Except(metadata.Brokers.Values.Select(static b => b.NodeId)).Order(StringComparer.Ordinal)
        .Select(node => new Found("refused_broker", () => $"Node {nameOfNode(node)} cannot register its broker: {Refusals[node]}"));

    private IEnumerable<Found> Faults(Broker broker, Broker[] brokers, Topic? only)
    {
        foreach (BrokerFault fault in faultsOf?.Invoke(broker.Id) ?? [])
        {
            Topic? topic = fault.Partition is { } key ? metadata.Find(Wire.Id(key.Topic)) : null;
            bool isRelevant = fault.Partition is not null ? topic is not null && (only is null || only.Id == topic.Id)
                : fault.Kind != Kind.UnreachableLeader || brokers.Any(b => b.Id == fault.Peer);
            if (isRelevant)
            {
                yield return new Found(
                    FaultTexts.NameOf(fault.Kind), () => FaultTexts.Of(fault, NameOf(broker), topic?.Name, broker.Record.IsAlive))
                {
                    IsFault = true,
                    IsResolved = fault.IsResolved,
                    Broker = broker.Id,
                    Topic = topic,
                    Partition = fault.Partition?.Index ?? 0,
                };
            }
        }
    }

    private IEnumerable<Found> Partitions(IEnumerable<Topic> topics, bool namesTopic) => topics
        .SelectMany(static t => t.Partitions.Select((_, i) => (Topic: t, Index: i, Health: t.HealthOf(i))))
        .Where(static p => p.Health != PartitionHealth.Healthy)
        .OrderByDescending(static p => p.Health)
        .Select(p => new Found(
            p.Health switch
            {
                PartitionHealth.Offline => "offline",
                PartitionHealth.UnderMinInSync => "under_min_isr",
                _ => "under_replicated",
            },
            () => $"Partition {p.Index}{(namesTopic ? $" of {p.Topic.Name}" : "")} {Describe(p.Topic, p.Index)}")
        {
            Topic = p.Topic,
            Partition = p.Index,
        });

    private string Describe(Topic topic, int index) => PartitionTexts.Of(metadata, topic, index, RiskOf(metadata, topic, index));

    // A drain that only waits for an upgrade is not listed: cluster upgrade would wait for that finding to end.
    private IEnumerable<Found> KeptReplicas(IEnumerable<Topic> topics) =>
        from topic in topics
        from index in Enumerable.Range(0, topic.Partitions.Length)
        where topic.HealthOf(index) != PartitionHealth.Healthy || topic.Partitions[index].Replicas.Any(IsLost)
        let reason = WhyKept(metadata, new PartitionId(topic.Id, index))
        where reason is not null
        select new Found("kept_replica", () => $"Partition {index} of {topic.Name}: {reason}") { Topic = topic, Partition = index };

    private bool IsLost(int broker) => metadata.Brokers.GetValueOrDefault(broker)?.Standing == BrokerStanding.Lost;

    private sealed record Found(string Kind, Func<string> Text)
    {
        public bool IsFault { get; init; }

        public bool IsResolved { get; init; }

        public int Broker { get; init; }

        public Topic? Topic { get; init; }

        public int Partition { get; init; }
    }
}

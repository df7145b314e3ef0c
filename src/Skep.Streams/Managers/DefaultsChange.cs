using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Decides what a change of a broker's settings means for the cluster defaults. It is pure.</summary>
internal static class DefaultsChange
{
    // kafka-reassign-partitions sets these and deletes them again. They are accepted and not stored: --streams-move-rate limits moves.
    private static readonly string[] Throttles =
    [
        "leader.replication.throttled.rate", "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second",
    ];

    /// <param name="broker">The broker that the request names; empty for all.</param>
    /// <param name="set">The new values.</param>
    /// <param name="reset">The settings that go back to their built-in values.</param>
    /// <returns>The command to propose; or null, and the outcome.</returns>
    public static (ChangeSettings? Command, Outcome Outcome) Decide(
        StreamsMetadata now, string broker, IReadOnlyDictionary<string, string> set, IEnumerable<string> reset)
    {
        // A single broker has no settings of its own, so there is nothing to reset.
        var change = new ChangeSettings { Reset = { broker.Length == 0 ? reset.Except(Throttles) : [] } };
        change.Set.Add(set.ExceptBy(Throttles, static s => s.Key).ToDictionary());
        if (ValueRefusal(now.Defaults, change) is { } wrong)
        {
            return (null, new Outcome(KafkaError.InvalidConfig, wrong));
        }

        if (change.Set.Count == 0 && !change.Reset.Any(now.Defaults.Given.ContainsKey))
        {
            return default;
        }

        string? refusal = broker.Length > 0
            ? $"{change.Set.Keys.First()} is the same for all brokers, so it cannot be set for broker {broker}: use swarmctl streams "
                + "defaults, or kafka-configs --entity-type brokers --entity-default"
            : now.Level < StreamsLevel.Second
            ? "cluster defaults can be changed once all managers and brokers run Skep 0.3 or later: finish the upgrade, and try again"
            : null;
        if (change.Set.Keys.FirstOrDefault(ClusterDefaults.NeedsFourthLevel) is { } recent)
        {
            refusal ??= StreamsLevel.WhyBelowFourth(now, recent);
        }

        return refusal is null ? (change, default) : (null, new Outcome(KafkaError.InvalidRequest, refusal));
    }

    private static string? ValueRefusal(ClusterDefaults before, ChangeSettings change)
    {
        if (change.Set.Keys.Concat(change.Reset).FirstOrDefault(static n => ClusterDefaults.Find(n) is null) is { } unknown)
        {
            return $"{unknown} is not a cluster default: expected one of "
                + string.Join(", ", ClusterDefaults.All.Select(static s => s.Name));
        }

        if (change.Set.Select(static s => ClusterDefaults.Find(s.Key)!.Refusal(s.Value)).FirstOrDefault(static r => r is not null)
            is { } refusal)
        {
            return refusal;
        }

        ClusterDefaults after = before.With(change);
        if (after.ConsumerHeartbeatMs >= after.ConsumerSessionTimeout.TotalMilliseconds)
        {
            return $"group.consumer.heartbeat.interval.ms ({after.ConsumerHeartbeatMs}) must be below group.consumer.session.timeout.ms";
        }

        return after.MinSessionTimeoutMs <= after.MaxSessionTimeoutMs ? null
            : $"group.min.session.timeout.ms ({after.MinSessionTimeoutMs}) must not exceed group.max.session.timeout.ms "
                + $"({after.MaxSessionTimeoutMs})";
    }
}

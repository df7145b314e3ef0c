using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Clusters;

/// <summary>Lets an upgrade restart a broker only when the previous one has caught up, so that topics stay writable.</summary>
/// <param name="before">The state of streams before the upgrade; null without brokers, or if it is unknown, as with 0.2.0.</param>
internal sealed class BrokerRestarts(Session s, StreamsStatus? before)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    public static async Task<BrokerRestarts> BeginAsync(Session s, UpgradePlan plan, CancellationToken ct)
    {
        StreamsStatus? before = plan.Steps.Any(HasBroker) ? await StreamsSection.ReadAsync(s, ct) : null;
        if (before is { Partitions: 0 } && IsUnknown(before))
        {
            s.Around.Warn("the state of the brokers is unknown, so each restarts without waiting for the previous one to catch up");
            return new(s, null);
        }
        if (before is { UnderReplicatedPartitions: > 0 })
        {
            s.Around.Warn("some partitions are under-replicated, so they may reject writes while another of their brokers restarts");
        }
        return new(s, before);
    }

    /// <summary>Waits until streams is no worse than before the upgrade, if a step has a broker.</summary>
    /// <exception cref="UserException">It does not recover in time.</exception>
    public async Task WaitBeforeAsync(IReadOnlyList<Node> step, CancellationToken ct)
    {
        if (before is null || !HasBroker(step))
        {
            return;
        }
        long start = s.Time.GetTimestamp();
        using var polls = new PeriodicTimer(Pause, s.Time);
        while (!HasRecovered(before, await StreamsSection.ReadAsync(s, ct)))
        {
            if (s.Time.GetElapsedTime(start) > Timeout)
            {
                throw new UserException(
                    $"the brokers have not recovered within {Timeout.TotalMinutes:0} minutes, so restarting {ObjectNames.Of(step[0])} "
                    + "could make partitions unavailable: fix this first (swarmctl cluster status), and run the same command again");
            }
            await polls.WaitForNextTickAsync(ct);
        }
    }

    private static bool HasBroker(IReadOnlyList<Node> step) => step.Any(SinglePoints.IsBroker);

    private static bool IsUnknown(StreamsStatus status) => status.Findings.Any(static finding => finding.Kind == "unknown");

    private static bool HasRecovered(StreamsStatus before, StreamsStatus? now) => now switch
    {
        null => false,
        { IsHealthy: true } => true,

        // A broker that was down from the start does not hold up the others.
        _ => !before.IsHealthy && !IsUnknown(now)
            && now.UnreachableBrokers <= before.UnreachableBrokers
            && now.OfflinePartitions <= before.OfflinePartitions
            && now.UnderReplicatedPartitions <= before.UnderReplicatedPartitions,
    };
}

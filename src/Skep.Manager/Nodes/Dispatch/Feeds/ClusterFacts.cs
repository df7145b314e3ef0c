using System.Collections.Immutable;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store;

namespace Skep.Manager.Dispatch.Feeds;

/// <summary>The information that every node receives in its session.</summary>
/// <param name="RootCa">The trusted root certificates, as PEM.</param>
/// <param name="NetworkKeys">The keys for the nodes' own gossip and data traffic.</param>
/// <param name="Managers">The managers with their advertised addresses.</param>
/// <param name="HeartbeatPeriod">Zero if the cluster's spec does not specify it.</param>
/// <param name="HoldTimeout">How long nodes that became unresponsive together keep their tasks.</param>
internal sealed record ClusterFacts(
    ByteString RootCa,
    ImmutableArray<EncryptionKey> NetworkKeys,
    ImmutableArray<Peer> Managers,
    TimeSpan HeartbeatPeriod,
    TimeSpan HoldTimeout)
{
    /// <summary>The name of the only cluster object.</summary>
    private const string ClusterName = "default";

    public static readonly ClusterFacts None = new(ByteString.Empty, [], [], TimeSpan.Zero, SilenceTimeout.Default);

    public IReadOnlySet<string> ManagerIds { get; } = Managers.Select(static m => m.NodeId).ToHashSet(StringComparer.Ordinal);

    public static ClusterFacts Read(IStoreView view)
    {
        Cluster? cluster = view.ByName<Cluster>(ClusterName);
        return new(
            cluster?.RootCa?.CaCert ?? ByteString.Empty,
            cluster is null ? [] : [.. cluster.NetworkBootstrapKeys],
            [.. view.List<Node>().Where(n => n.ManagerStatus is not null).OrderBy(n => n.Id, StringComparer.Ordinal)
                .Select(n => new Peer { NodeId = n.Id, Addr = n.ManagerStatus.Addr })],
            cluster?.Spec?.Dispatcher?.HeartbeatPeriod?.ToTimeSpan() ?? TimeSpan.Zero,
            SilenceTimeout.Of(cluster?.Spec));
    }

    /// <summary>Whether a commit may have changed this information.</summary>
    public static bool Concerns(StoreCommit commit) => commit.Changes.Any(c =>
        c.Object is Cluster
        || (c.Object is Node node && (node.ManagerStatus is not null || (c.Old as Node)?.ManagerStatus is not null)));
}

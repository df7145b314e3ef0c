using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Streams;

namespace Swarmctl.Clusters;

/// <summary>Finds the built-in services and the topics that one failure stops, although the cluster has more machines. Pure.</summary>
internal static class SinglePoints
{
    private const int MaxNames = 5;

    public static bool IsBroker(Node node) => LabelOf(node, StreamsLabel.OfNode) is not null;

    /// <summary>One line for each service, with the command that fixes it. With one manager, everything depends on it anyway.</summary>
    public static IEnumerable<string> OfServices(IReadOnlyList<Node> nodes)
    {
        List<Node> managers = [.. nodes.Where(static n => n.Role == NodeRole.Manager).OrderBy(ObjectNames.Of, StringComparer.Ordinal)];
        if (managers.Count < 2)
        {
            yield break;
        }
        if (managers.TrueForAll(AdvertisesCoordination) && managers.FindAll(ServesCoordination) is [var server])
        {
            yield return OnlyOn(server, "serves coordination", "--coordination 2181");
        }
        if (nodes.Where(IsBroker).ToList() is [var broker])
        {
            yield return OnlyOn(broker, "is a broker", "--streams 9092");
        }
        if (nodes.Where(RouterLabel.IsRouter).ToList() is [var router])
        {
            yield return OnlyOn(router, "is a router", "--router-http :80 --router-https :443");
        }
        if (OfOffers(managers) is { } offers)
        {
            yield return $"{offers}. On each manager, one at a time: sudo swarmd install --offers 0.0.0.0:5050 --offers-tls";
        }

        string OnlyOn(Node only, string role, string flags) =>
            $"Only {ObjectNames.Of(only)} {role}. On {Listed([.. managers.Where(m => m.Id != only.Id).Select(ObjectNames.Of)])}, "
            + $"one at a time: sudo swarmd install {flags}";
    }

    /// <summary>One line for all topics with one replica, if there are any.</summary>
    /// <param name="brokerNodes">The number of nodes that were started as brokers.</param>
    public static IEnumerable<string> OfTopics(IEnumerable<TopicRow> topics, IEnumerable<BrokerRow> brokers, int brokerNodes)
    {
        // An offline partition has no leader to copy from, and has its own finding.
        List<string> names =
            [.. topics.Where(static t => t is { ReplicationFactor: 1, MovingPartitions: 0, Health: not PartitionHealth.Offline })
                .Select(static t => t.Name)];
        if (names.Count == 0)
        {
            return [];
        }
        int[] active = [.. brokers.Where(static b => b is { Alive: true, Standing: BrokerStanding.Active }).Select(static b => b.Id)];
        bool areEnough = active.Length >= Math.Min(brokerNodes, SingleReplicas.AdvisedReplicas);
        string command = SingleReplicas.Command(names[0], areEnough ? active : []);
        return names.Count == 1
            ? [$"Topic {names[0]} has one replica. To add more: {command}"]
            : [$"Topics {Listed(names)} have one replica. To add more, for each topic: {command}"];
    }

    // Only the leader serves frameworks, so every manager must be able to.
    private static string? OfOffers(List<Node> managers)
    {
        List<string> addresses = [.. managers.Select(static m => LabelOf(m, NodeTraits.OffersLabel)).OfType<string>()];
        List<string> without = [.. managers.Where(static m => LabelOf(m, NodeTraits.OffersLabel) is null).Select(ObjectNames.Of)];
        if (addresses.Count > 0 && without.Count > 0)
        {
            return $"Frameworks cannot subscribe while the leader is a manager without --offers ({Listed(without)})";
        }

        // Managers share an address only if it is the loopback of different machines.
        return addresses.Distinct().Count() < addresses.Count
            ? "Frameworks can subscribe only on the leader's machine, because --offers is on the loopback"
            : null;
    }

    // Nodes advertise it since containers can use it.
    private static bool AdvertisesCoordination(Node node) => LabelLevel.Of(node) >= SkepLabels.Uses.Level;

    private static bool ServesCoordination(Node node) => LabelOf(node, BuiltInService.Coordination.EngineLabel) is not null;

    private static string? LabelOf(Node node, string name) => node.Description?.Engine?.Labels.GetValueOrDefault(name);

    private static string Listed(List<string> names) =>
        string.Join(", ", names.Take(MaxNames)) + (names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : "");
}

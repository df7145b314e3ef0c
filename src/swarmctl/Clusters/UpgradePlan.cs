using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Swarmctl.Clusters;

/// <summary>In which order the nodes of a cluster get the programs of a package. Pure.</summary>
/// <param name="Steps">Nodes that may be without their daemon at the same time, step by step.</param>
/// <param name="Done">Nodes that run these programs already.</param>
/// <param name="Foreign">Nodes that are not Skep's, such as Docker Engines.</param>
/// <param name="Unable">Nodes that cannot exchange their own programs.</param>
/// <param name="Away">Workers that are down. They exchange their programs when they return.</param>
internal sealed record UpgradePlan(
    IReadOnlyList<IReadOnlyList<Node>> Steps,
    IReadOnlyList<Node> Done,
    IReadOnlyList<Node> Foreign,
    IReadOnlyList<Node> Unable,
    IReadOnlyList<Node> Away)
{
    /// <summary>Managers come first, one at a time, the leader as the last of them. The workers follow in groups.</summary>
    /// <param name="nodes">All nodes.</param>
    /// <param name="digest">The package.</param>
    /// <param name="workersAtATime">How many workers are upgraded at the same time.</param>
    public static UpgradePlan Of(IEnumerable<Node> nodes, string digest, int workersAtATime)
    {
        ILookup<Kind, Node> kinds = nodes.OrderBy(ObjectNames.Of, StringComparer.Ordinal).ToLookup(n => KindOf(n, digest));
        List<Node> toDo = [.. kinds[Kind.ToDo]];
        return new UpgradePlan(
            [
                .. toDo.Where(IsManager).OrderBy(n => n.ManagerStatus?.Leader ?? false).Select(n => (IReadOnlyList<Node>)[n]),
                .. toDo.Where(n => !IsManager(n)).Chunk(workersAtATime),
            ],
            [.. kinds[Kind.Done]],
            [.. kinds[Kind.Foreign]],
            [.. kinds[Kind.Unable]],
            [.. kinds[Kind.Away]]);
    }

    /// <summary>
    /// The number of a new request: the time, but above every number that the nodes know. A node refuses a request with a lower number
    /// than its last one, and that may have come from a machine whose clock was ahead.
    /// </summary>
    public static long NextAttempt(IEnumerable<Node> nodes, DateTimeOffset now) => nodes
        .SelectMany(static n => (string?[])[PackageLabels.InstalledOn(n), WantedOn(n)])
        .Select(static request => long.TryParse(request?.Split('@')[^1], CultureInfo.InvariantCulture, out long known) ? known + 1 : 0)
        .Append(now.ToUnixTimeMilliseconds())
        .Max();

    /// <summary>Why a step must not begin, or is not over yet; null if all managers are well.</summary>
    public static string? Trouble(ManagersStatus managers)
    {
        if (!managers.HasQuorum || managers.MayBeStale)
        {
            return managers.Why.Length > 0 ? managers.Why : "the managers have no leader";
        }
        if (managers.Members.FirstOrDefault(m => !m.Reachable) is { } away)
        {
            return $"the manager {(away.Hostname.Length > 0 ? away.Hostname : away.NodeId)} does not answer";
        }
        return managers.Awaited.FirstOrDefault() is { } awaited
            ? $"{awaited.Hostname} should be a manager and is not one yet: {awaited.Why}"
            : null;
    }

    private static string? WantedOn(Node node) =>
        node.Spec?.Annotations?.Labels.TryGetValue(PackageLabels.Wanted, out string? request) == true ? request : null;

    private static bool IsManager(Node node) => node.ManagerStatus is not null || node.Spec?.DesiredRole == NodeRole.Manager;

    private static Kind KindOf(Node node, string digest) =>
        !SkepMark.IsOn(node) ? Kind.Foreign
        : PackageLabels.InstalledOn(node) is not { } installed ? Kind.Unable
        : PackageLabels.DigestOf(installed) == digest ? Kind.Done
        : !IsManager(node) && node.Status?.State == NodeStatus.Types.State.Down ? Kind.Away
        : Kind.ToDo;

    private enum Kind
    {
        ToDo,
        Done,
        Foreign,
        Unable,
        Away,
    }
}

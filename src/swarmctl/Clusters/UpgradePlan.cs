using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Swarmctl.Clusters;

/// <summary>Plans the order in which nodes are upgraded. Pure.</summary>
/// <param name="Steps">The steps; the nodes of one step may restart concurrently.</param>
/// <param name="Done">Nodes that already run these binaries.</param>
/// <param name="Foreign">Nodes that are not Skep's, such as Docker Engines.</param>
/// <param name="Unsupported">Nodes that cannot replace their own binaries.</param>
/// <param name="Down">Workers that are down. They are upgraded when they reconnect.</param>
internal sealed record UpgradePlan(
    IReadOnlyList<IReadOnlyList<Node>> Steps,
    IReadOnlyList<Node> Done,
    IReadOnlyList<Node> Foreign,
    IReadOnlyList<Node> Unsupported,
    IReadOnlyList<Node> Down)
{
    /// <summary>One at a time: the managers, with the leader last, and then the brokers. The other workers follow in groups.</summary>
    /// <param name="workersAtATime">How many workers are upgraded in parallel.</param>
    public static UpgradePlan Of(IEnumerable<Node> nodes, Func<Node, string> digestFor, int workersAtATime)
    {
        ILookup<Kind, Node> kinds = nodes.OrderBy(ObjectNames.Of, StringComparer.Ordinal).ToLookup(n => KindOf(n, digestFor));
        List<Node> toDo = [.. kinds[Kind.ToDo]], workers = toDo.FindAll(n => !IsManager(n));
        return new UpgradePlan(
            [
                .. toDo.Where(IsManager).OrderBy(n => n.ManagerStatus?.Leader ?? false).Select(n => (IReadOnlyList<Node>)[n]),
                .. workers.Where(SinglePoints.IsBroker).Chunk(1),
                .. workers.Where(n => !SinglePoints.IsBroker(n)).Chunk(workersAtATime),
            ],
            [.. kinds[Kind.Done]],
            [.. kinds[Kind.Foreign]],
            [.. kinds[Kind.Unsupported]],
            [.. kinds[Kind.Down]]);
    }

    /// <summary>
    /// The number of a new request: the time, but above every number that the nodes know. A node rejects a request with a lower number than
    /// its last one, and that may have come from a machine whose clock was ahead.
    /// </summary>
    public static long NextAttempt(IEnumerable<Node> nodes, DateTimeOffset now) => nodes
        .SelectMany(static n => (string?[])[PackageLabels.InstalledOn(n), WantedOn(n)])
        .Select(static request => long.TryParse(request?.Split('@')[^1], CultureInfo.InvariantCulture, out long known) ? known + 1 : 0)
        .Append(now.ToUnixTimeMilliseconds())
        .Max();

    /// <summary>As <c>uname -m</c> prints it. Podman reports Go's names.</summary>
    public static string ArchitectureOf(Node node) => node.Description?.Platform?.Architecture switch
    {
        "amd64" => "x86_64",
        "arm64" => "aarch64",
        var other => other ?? "",
    };

    /// <exception cref="UserException">Not exactly one package is for the node's architecture.</exception>
    public static UploadedPackage PackageFor(Node node, List<UploadedPackage> packages)
    {
        string architecture = ArchitectureOf(node);
        return packages.FindAll(p => p.Architecture == architecture || p.Architecture.Length == 0 || architecture.Length == 0) switch
        {
            [var only] => only,
            [] => throw new UserException(
                $"{ObjectNames.Of(node)} needs {UploadedPackage.NameFor(architecture)}: specify one package for each architecture"),
            _ => throw new UserException($"both packages may be for {architecture}: expected one for amd64 and one for arm64"),
        };
    }

    /// <summary>Why a step must not start, or is not finished; null if all managers are healthy.</summary>
    public static string? FindProblem(ManagersStatus managers)
    {
        if (!managers.HasQuorum || managers.MayBeStale)
        {
            return managers.Why.Length > 0 ? managers.Why : "the managers have no leader";
        }
        if (managers.Members.FirstOrDefault(m => !m.Reachable) is { } down)
        {
            return $"the manager {(down.Hostname.Length > 0 ? down.Hostname : down.NodeId)} is unreachable";
        }
        return managers.Awaited.FirstOrDefault() is { } awaited
            ? $"{awaited.Hostname} is not a manager yet: {awaited.Why}"
            : null;
    }

    private static string? WantedOn(Node node) =>
        node.Spec?.Annotations?.Labels.TryGetValue(PackageLabels.Wanted, out string? request) == true ? request : null;

    private static bool IsManager(Node node) => node.ManagerStatus is not null || node.Spec?.DesiredRole == NodeRole.Manager;

    private static Kind KindOf(Node node, Func<Node, string> digestFor) =>
        !SkepMark.IsOn(node) ? Kind.Foreign
        : PackageLabels.InstalledOn(node) is not { } installed ? Kind.Unsupported
        : PackageLabels.DigestOf(installed) == digestFor(node) ? Kind.Done
        : !IsManager(node) && node.Status?.State == NodeStatus.Types.State.Down ? Kind.Down
        : Kind.ToDo;

    private enum Kind
    {
        ToDo,
        Done,
        Foreign,
        Unsupported,
        Down,
    }
}

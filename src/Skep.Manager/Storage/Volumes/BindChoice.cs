using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Manager.Volumes;

/// <summary>The node of another service that is pinned to some of the same directories.</summary>
internal sealed record BindSharer(Node Node, List<string> Paths);

/// <summary>Chooses the node for a service's directories at its first start. Pure.</summary>
/// <param name="here">The node to which its task is assigned.</param>
/// <param name="local">What that node has.</param>
internal sealed class BindChoice(ServiceSpec spec, Node here, List<BindSource> local, BindSharer? sharer)
{
    /// <summary>The paths whose node no other service has settled.</summary>
    public List<string> OwnPaths => [.. Own.Select(static source => source.Path)];

    public bool NeedsSearch => Own.Any() && (sharer is not null || !Own.All(static source => source.HasData));

    private IEnumerable<BindSource> Own => local.Where(source => sharer?.Paths.Contains(source.Path) != true);

    /// <returns>
    /// The node's ID, or why the task waits. With neither, the engine rejects the task for its missing directory, and the
    /// next one tries another node.
    /// </returns>
    public (string? NodeId, string WaitReason) Make(BindSearch search)
    {
        List<BindHolder> holders = [.. new[] { new BindHolder(here, [.. Own]) }.Concat(search.Found).Where(static h => h.HasData)];
        if (sharer is not null)
        {
            bool hasAll = holders.Count == 0 || holders.Exists(holder => holder.Node.Id == sharer.Node.Id);
            return hasAll ? (sharer.Node.Id, "") : AskToChoose([sharer.Node, .. holders.Select(static holder => holder.Node)]);
        }
        if (holders.Count == 0)
        {
            return StartEmpty(search);
        }

        // A directory of settings may have files on every node, and the one with the data only on one.
        int pathsWithData = holders.SelectMany(PathsWithData).Distinct().Count();
        List<BindHolder> complete = holders.FindAll(holder => PathsWithData(holder).Count() == pathsWithData);
        if (complete.Find(holder => holder.Node.Id == here.Id) is { } own)
        {
            bool mayLackData = NeedsSearch && search.Silent.Count > 0;
            return mayLackData ? StartEmpty(search) : Adopt(own);
        }
        return complete is [var only] ? Adopt(only) : AskToChoose(holders.Select(static holder => holder.Node));
    }

    private static IEnumerable<string> PathsWithData(BindHolder holder) =>
        holder.Sources.Where(static source => source.HasData).Select(static source => source.Path);

    private (string?, string) Adopt(BindHolder holder)
    {
        if (holder.Sources.Find(static source => source.ForeignWriter.Length > 0) is not { } busy)
        {
            return (holder.Node.Id, "");
        }
        return Wait(
            $"container {UserText.Short(busy.ForeignWriter)} on node {NodeNames.Of(holder.Node)}, which is not a task, is writing to "
            + $"{UserText.Short(busy.Path)}. Stop it, for example with docker compose down. If they may share the directory",
            holder.Node.Id);
    }

    // Nodes that cannot be asked keep no existing directory from being used, or a large cluster would always wait.
    private (string?, string) StartEmpty(BindSearch search)
    {
        List<BindSource> missing = local.FindAll(static source => source.Kind == Kind.Missing);
        if (!missing.TrueForAll(source => HostBinds.MayCreate(spec, source.Path)))
        {
            return (null, "");
        }
        List<Node> unknown = [.. search.Silent, .. missing.Count > 0 ? search.Unchecked : []];
        return unknown.Count == 0 ? (here.Id, "") : Wait(
            $"{Paths(local.Where(static source => !source.HasData))} has no data on the nodes that were checked, "
            + $"but may have on {UserText.List(unknown.Select(NodeNames.Of))}. "
            + $"To start empty on {NodeNames.Of(here)}",
            here.Id);
    }

    private (string?, string) AskToChoose(IEnumerable<Node> nodes) => Wait(
        $"several nodes have data in {Paths(local)}: {UserText.List(nodes.Select(static n => $"{NodeNames.Of(n)} ({n.Id})"))}. Choose one",
        "NODE_ID");

    private (string?, string) Wait(string reason, string nodeId) =>
        (null, $"waiting, because {reason}: {BindAdvice.SetNode(spec.Annotations.Name, nodeId)}");

    private static string Paths(IEnumerable<BindSource> sources) =>
        UserText.List(sources.Select(static source => UserText.Short(source.Path)));
}

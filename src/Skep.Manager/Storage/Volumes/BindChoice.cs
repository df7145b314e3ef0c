using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Manager.Volumes;

/// <summary>The node of another service that is pinned to some of the same directories.</summary>
/// <param name="IsPredecessor">Whether a deployment has stopped it for this service alone, which is then that one renamed.</param>
internal sealed record BindSharer(Node Node, List<string> Paths, bool IsPredecessor);

/// <summary>
/// A node, or why the task waits. With neither, the engine rejects the task for its missing directory, and the next one tries another node.
/// </summary>
/// <param name="Rivals">The nodes among which a person must choose.</param>
internal sealed record BindDecision(string? NodeId, string WaitReason = "", List<Node>? Rivals = null);

/// <summary>Chooses the node for a service's directories at its first start. Pure.</summary>
/// <param name="here">The node to which its task is assigned.</param>
/// <param name="local">What that node has.</param>
/// <param name="rivals">Of the previous decision.</param>
internal sealed class BindChoice(ServiceSpec spec, Node here, List<BindSource> local, List<BindSharer> sharers, List<Node> rivals)
{
    private readonly List<BindSharer> _candidates =
        sharers.FindAll(static sharer => sharer.IsPredecessor) is [_, ..] predecessors ? predecessors : sharers;

    /// <summary>The paths to look for on other nodes. Only a predecessor settles where a path is.</summary>
    public List<string> PathsToSearch => [.. (Sharer is { IsPredecessor: true } ? Own : local).Select(static source => source.Path)];

    private BindSharer? Sharer => _candidates.FirstOrDefault();

    private List<BindSource> Own => local.FindAll(IsOwn);

    /// <summary>Chooses by the files that were found, unless a node without a sign of them may have the right ones.</summary>
    /// <param name="absentUsers">The nodes that have not responded or are removed, and on which a service has had one of the paths.</param>
    public BindDecision Make(BindSearch search, List<Node> absentUsers)
    {
        BindDecision decision = MakeByFoundFiles(search);
        List<BindHolder> inspected = [new(here, local), .. search.Found];
        if (decision.Rivals is not null && WrongMountsOf(inspected).FirstOrDefault() is (Node lacking, BindSource wrong))
        {
            return decision with { WaitReason = $"{decision.WaitReason}. But {wrong.DescribeWrongMount(lacking)} first" };
        }
        IEnumerable<BindHolder> known = inspected.Concat(_candidates.Select(static sharer => new BindHolder(sharer.Node, Sources: [])));
        if (known.FirstOrDefault(holder => holder.Node.Id == decision.NodeId) is not { } chosen)
        {
            return decision;
        }

        // They may have the service's data, and the chosen node an old copy or that of another service.
        List<Node> others = absentUsers.FindAll(node => node.Id != chosen.Node.Id && !ShareMachine(node, chosen.Node));
        if (others.Count > 0)
        {
            return AskToChoose([chosen.Node, .. others]);
        }
        return WaitForVanished(chosen, inspected) ?? WaitForMount(chosen, inspected) ?? decision;
    }

    public BindDecision MakeByFoundFiles(BindSearch search)
    {
        List<BindHolder> withData = [.. search.Found.Prepend(new(here, local)).Where(static holder => holder.HasData)];
        List<BindHolder> holders =
            [.. withData.Select(holder => holder with { Sources = holder.Sources.FindAll(IsOwn) }).Where(static holder => holder.HasData)];

        // A rival drops out only when its node shows that it has no data.
        List<Node> remaining = rivals.FindAll(rival => withData.Exists(holder => holder.Node.Id == rival.Id)
            || (rival.Id != here.Id && !search.Found.Exists(found => found.Node.Id == rival.Id)));
        if (remaining.Count > 1)
        {
            // A rival that was removed may have joined again, as another node.
            IEnumerable<Node> offered = remaining.UnionBy(withData.Select(static holder => holder.Node), static node => node.Id);
            return AskToChoose(offered) with { Rivals = remaining };
        }
        if (Sharer is { } sharer)
        {
            return holders.Count > 0 ? JoinWithOwnData(sharer, holders) : Join(sharer, withData);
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
            // Where the scheduler has put the task says nothing about which copy is the current one.
            if (complete.Exists(other => IsNewer(other, own) || HasOtherUsedData(other, here)))
            {
                return AskToChoose(complete.Select(static holder => holder.Node));
            }
            bool mayLackData = !Own.TrueForAll(static source => source.HasData) && search.Silent.Count > 0;
            return mayLackData ? StartEmpty(search) : Adopt(own);
        }
        return complete is [var only] ? Adopt(only) : AskToChoose(holders.Select(static holder => holder.Node));
    }

    private static bool IsNewer(BindHolder other, BindHolder own) => !ShareMachine(other.Node, own.Node)
        && other.Sources.Exists(theirs => theirs is { HasData: true, ModifiedAt: not null }
            && own.Sources.Exists(ours => ours.Path == theirs.Path && ours.ModifiedAt is { } modified && modified < theirs.ModifiedAt));

    // It may be an old copy, or the unrelated data of a service that was removed. The times of the files do not tell which.
    private static bool HasOtherUsedData(BindHolder other, Node chosen) => other.Node.Id != chosen.Id && !ShareMachine(other.Node, chosen)
        && other.Sources.Exists(static source => source is { HasData: true, UsedAt: not null });

    // They see one directory, which may change between their two looks.
    private static bool ShareMachine(Node a, Node b) =>
        SkepMark.BootOf(a.Description) is { } boot && boot == SkepMark.BootOf(b.Description);

    private static IEnumerable<string> PathsWithData(BindHolder holder) =>
        holder.Sources.Where(static source => source.HasData).Select(static source => source.Path);

    private bool IsOwn(BindSource source) => Sharer?.Paths.Contains(source.Path) != true;

    private BindDecision JoinWithOwnData(BindSharer sharer, List<BindHolder> holders) =>
        holders.Exists(holder => holder.Node.Id == sharer.Node.Id)
            ? new(sharer.Node.Id)
            : AskToChoose([sharer.Node, .. holders.Select(static holder => holder.Node)]);

    // One path can have unrelated data on different nodes.
    private BindDecision Join(BindSharer sharer, List<BindHolder> withData)
    {
        IEnumerable<BindHolder> others = sharer.IsPredecessor ? [] : withData.Where(other => HasOtherUsedData(other, sharer.Node));
        List<Node> nodes =
        [
            .. _candidates.Select(static candidate => candidate.Node).Concat(others.Select(static other => other.Node))
                .DistinctBy(static node => node.Id),
        ];
        return nodes.Count == 1 ? new(sharer.Node.Id) : AskToChoose(nodes);
    }

    // The node that used the path last may have booted without that disk, which leaves only an old copy to be found.
    private BindDecision? WaitForVanished(BindHolder chosen, List<BindHolder> inspected)
    {
        IEnumerable<BindDecision> waits =
            from found in chosen.Sources
            where found.HasData && PathsToSearch.Contains(found.Path)
            from other in inspected
            where other.Sources.Exists(source => source.HasVanishedAfter(found))
            select Wait(
                $"a task has used {UserText.Short(found.Path)} on {NodeNames.Of(other.Node)} later than on {NodeNames.Of(chosen.Node)}, "
                + $"but no files are found there now. If its disk is not mounted, mount it. To continue on {NodeNames.Of(chosen.Node)}",
                chosen.Node.Id);
        return waits.FirstOrDefault();
    }

    // The only files may be on a disk that is not mounted.
    private BindDecision? WaitForMount(BindHolder chosen, List<BindHolder> inspected)
    {
        IEnumerable<BindDecision> waits =
            from wrong in WrongMountsOf(inspected)
            where wrong.Node.Id != chosen.Node.Id && !PathsWithData(chosen).Contains(wrong.Source.Path)
            select Wait($"{wrong.Source.DescribeWrongMount(wrong.Node)}. To start empty on {NodeNames.Of(chosen.Node)}", chosen.Node.Id);
        return waits.FirstOrDefault();
    }

    private IEnumerable<(Node Node, BindSource Source)> WrongMountsOf(List<BindHolder> inspected) =>
        from holder in inspected
        from source in holder.Sources
        where source.HasWrongMount() && PathsToSearch.Contains(source.Path)
        select (holder.Node, source);

    private BindDecision Adopt(BindHolder holder)
    {
        if (holder.Sources.Find(static source => source.ForeignWriter.Length > 0) is not { } busy)
        {
            return new(holder.Node.Id);
        }
        return Wait(
            $"container {UserText.Short(busy.ForeignWriter)} on node {NodeNames.Of(holder.Node)}, which is not a task, is writing to "
            + $"{UserText.Short(busy.Path)}. Stop it, for example with docker compose down. If they may share the directory",
            holder.Node.Id);
    }

    // A directory that exists is used although some nodes cannot be asked, or a large cluster would always wait.
    private BindDecision StartEmpty(BindSearch search)
    {
        List<BindSource> missing = local.FindAll(static source => source.Kind == Kind.Missing);
        if (!missing.TrueForAll(source => HostBinds.MayCreate(spec, source.Path)))
        {
            return new(NodeId: null);
        }
        List<Node> unknown = [.. search.Silent, .. missing.Count > 0 ? search.Unchecked : []];
        return unknown.Count == 0 ? new(here.Id) : Wait(
            $"{Paths(local.Where(static source => !source.HasData))} has no data on the nodes that were checked, "
            + $"but may have on {UserText.List(unknown.Select(NodeNames.Of))}. "
            + $"To start empty on {NodeNames.Of(here)}",
            here.Id);
    }

    private BindDecision AskToChoose(IEnumerable<Node> nodes)
    {
        string names = UserText.List(nodes.Select(static node => $"{NodeNames.Of(node)} ({node.Id}{(IsDown(node) ? ", down" : "")})"));
        return Wait($"several nodes have data in {Paths(local)}: {names}. Choose one", "NODE_ID") with { Rivals = [.. nodes] };

        static bool IsDown(Node node) => node.Status?.State == NodeStatus.Types.State.Down;
    }

    private BindDecision Wait(string reason, string nodeId) =>
        new(null, $"waiting, because {reason}: {BindAdvice.SetNode(spec.Annotations.Name, nodeId)}");

    private static string Paths(IEnumerable<BindSource> sources) =>
        UserText.List(sources.Select(static source => UserText.Short(source.Path)));
}

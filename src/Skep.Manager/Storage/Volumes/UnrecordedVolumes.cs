using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;

namespace Skep.Manager.Volumes;

/// <summary>Has nodes report their volumes now.</summary>
/// <returns>Those that have not done so in time.</returns>
internal delegate Task<List<Node>> RefreshVolumes(List<Node> nodes, CancellationToken ct);

/// <summary>
/// Brings the nodes' reports up to date before a service gets a volume without a record. Files come without an event, and a script may
/// have copied them a moment ago.
/// </summary>
internal sealed class UnrecordedVolumes(ClusterStore store, RefreshVolumes refresh)
{
    /// <returns>Why a task might start empty although a node has its data; null if the reports rule that out.</returns>
    public async Task<string?> RefreshAsync(IReadOnlyCollection<ServiceSpec?> specs, CancellationToken ct)
    {
        List<string> names = FindUnrecorded(specs);
        if (names.Count == 0)
        {
            return null;
        }
        IStoreLists all = store.CaptureLists();
        var found = FoundVolumes.From(all);

        // The nodes that are known to have one of the names come first.
        IEnumerable<Node> nodes = all.List<Node>()
            .Where(static node => node.Supports(Feature.VolumeIdentities) && !TaskFacts.IsUnreachable(node))
            .OrderByDescending(node => names.Exists(name => found.On(node.Id, name) is not null));
        List<Node> silent = await refresh([.. nodes.Take(NodeVolumes.MaxNodesAsked)], ct);

        // A manager of an earlier release accepts no reports.
        if (silent.Count == 0 || all.List<Node>().FindManagerWithout(Feature.VolumeIdentities) is not null)
        {
            return null;
        }
        List<string> pinned = FindUnrecorded(specs.Where(MayPin));
        if (FindDoubt(pinned, silent) is null)
        {
            return null;
        }

        // A node that has just joined may only be slow.
        return FindDoubt(pinned, await refresh(silent, ct)) is { } doubt
            ? $"cannot tell whether volume {doubt.Volume} has data on {UserText.List(doubt.Nodes.Select(NodeNames.Of))}, which did not "
                + "report its volumes in time. Try again; if that fails too, check the engine there, or stop its swarmd"
            : null;
    }

    private static bool MayPin(ServiceSpec? spec) => spec is not null && !spec.IsGlobal() && !SkepLabels.Requested(spec).HasPerNodeVolumes;

    private List<string> FindUnrecorded(IEnumerable<ServiceSpec?> specs) =>
        store.Read(view => specs.SelectMany(NamesIn).Distinct().Where(name => StoredVolumes.Find(view, name) is null).ToList());

    // A node reports each new volume at once, so its last report counts for the names that it lacks.
    private Doubt? FindDoubt(List<string> names, List<Node> silent)
    {
        var found = FoundVolumes.From(store.CaptureLists());
        IEnumerable<Doubt> doubts =
            from name in names
            where !found.HasData(name)
            select new Doubt(name, [.. silent.Where(node => IsUnknown(node) || found.On(node.Id, name) is not null)]);
        return doubts.FirstOrDefault(static doubt => doubt.Nodes.Count > 0);

        bool IsUnknown(Node node) => NodeTraits.HasEngine(node.Description) && !found.HasReportOf(node.Id);
    }

    private static IEnumerable<string> NamesIn(ServiceSpec? spec) =>
        from slot in spec is null ? [] : NamedVolumes.SlotsWithOwnVolumes(spec)
        from name in NamedVolumes.MountedBy(new SwarmTask { ServiceAnnotations = spec!.Annotations, Spec = spec.Task, Slot = slot })
        select name;

    /// <summary>The nodes that may have data in a volume.</summary>
    private sealed record Doubt(string Volume, List<Node> Nodes);
}

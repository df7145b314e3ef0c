using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Volumes;

/// <summary>
/// Brings the nodes' reports up to date before a service gets a volume without a record. Files come without an event, and a script may
/// have copied them a moment ago.
/// </summary>
/// <param name="refresh">See <see cref="NodeVolumes.RefreshAsync"/>.</param>
internal sealed class UnrecordedVolumes(ClusterStore store, Func<IEnumerable<Node>, CancellationToken, Task> refresh)
{
    public Task RefreshAsync(IEnumerable<ServiceSpec> specs, CancellationToken ct)
    {
        List<string> names = store.Read(view =>
            specs.SelectMany(NamesIn).Distinct().Where(name => StoredVolumes.Find(view, name) is null).ToList());
        if (names.Count == 0)
        {
            return Task.CompletedTask;
        }
        IStoreLists all = store.CaptureLists();
        var found = FoundVolumes.From(all);

        // The nodes that are known to have one of the names come first.
        IEnumerable<Node> nodes = all.List<Node>()
            .Where(static node => node.Supports(Feature.VolumeIdentities) && !TaskFacts.IsUnreachable(node))
            .OrderByDescending(node => names.Exists(name => found.On(node.Id, name) is not null));
        return refresh(nodes.Take(NodeVolumes.MaxNodesAsked), ct);
    }

    private static IEnumerable<string> NamesIn(ServiceSpec? spec) =>
        from slot in spec is null ? [] : NamedVolumes.SlotsWithOwnVolumes(spec)
        from name in NamedVolumes.MountedBy(new SwarmTask { ServiceAnnotations = spec!.Annotations, Spec = spec.Task, Slot = slot })
        select name;
}

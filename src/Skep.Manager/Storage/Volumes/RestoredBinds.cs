using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>
/// A service may have moved with its directories since the backup from which the cluster was restored. Directories have no identity, so
/// only the times of their files tell. Pure.
/// </summary>
/// <param name="here">The node to which the backup pins it.</param>
/// <param name="local">What that node has.</param>
internal sealed class RestoredBinds(IStoreView view, Service service, Node here, List<BindSource> local)
{
    /// <summary>Why its first task since the restore must wait; null if it need not.</summary>
    public string? WhyWait(BindSearch search)
    {
        foreach (BindHolder holder in search.Found)
        {
            if (holder.Sources.Find(source => IsNewer(source) && !IsOfAnotherService(holder.Node, source.Path)) is { } newer)
            {
                return $"waiting, because the cluster was restored, and {UserText.Short(newer.Path)} has newer files on "
                    + $"{NodeNames.Of(holder.Node)} than on {NodeNames.Of(here)}. To stay, rename that directory. "
                    + $"To continue with those files: {BindAdvice.MoveTo(service.Spec, holder.Node.Id)}";
            }
        }

        // After a restore, nodes need a moment to return.
        List<Node> awaited = search.Silent.FindAll(static node => !LostTasks.IsDown(node));
        return awaited.Count == 0 ? null
            : $"waiting, because the cluster was restored, and {UserText.List(awaited.Select(NodeNames.Of))} may have newer data";
    }

    private bool IsNewer(BindSource other) => other is { HasData: true, ModifiedAt: not null }
        && local.Exists(own => own.Path == other.Path && (own.ModifiedAt is null || own.ModifiedAt < other.ModifiedAt));

    private bool IsOfAnotherService(Node node, string path) => view.TasksByNode(node.Id)
        .Any(task => task.ServiceId != service.Id && task.IsWanted() && HostBinds.PathsOf(task.Spec).Contains(path));
}

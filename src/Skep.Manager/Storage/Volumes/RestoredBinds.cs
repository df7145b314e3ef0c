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
/// only the times of their files and of their last use tell. Pure.
/// </summary>
/// <param name="here">The node to which the backup pins it.</param>
/// <param name="local">What that node has.</param>
internal sealed class RestoredBinds(IStoreView view, Service service, Node here, List<BindSource> local)
{
    // At a missing path, touch would create a file.
    private string Stay => local.Find(static source => source.Kind == BindSource.Types.Kind.Directory) is { } directory
        ? $"To continue on {NodeNames.Of(here)} without any newer files, update the time of {UserText.Short(directory.Path)} there "
            + "with touch"
        : $"To continue on {NodeNames.Of(here)}, copy the directory {UserText.Short(local[0].Path)} to it";

    /// <summary>Why its first task since the restore must wait; null if it need not.</summary>
    public string? WhyWait(BindSearch search)
    {
        foreach (BindHolder holder in search.Found)
        {
            if (holder.Sources.Find(source => IsNewer(source) && !IsOfAnotherService(holder.Node, source.Path)) is { } newer)
            {
                return $"waiting, because the cluster was restored, and {UserText.Short(newer.Path)} has newer files on "
                    + $"{NodeNames.Of(holder.Node)} than on {NodeNames.Of(here)}. {Stay}. "
                    + $"To continue with the newer files: {BindAdvice.MoveTo(service.Spec, holder.Node.Id)}";
            }
        }
        foreach (BindHolder holder in search.Found)
        {
            if (holder.Sources.Find(source => HasVanished(source) && !IsOfAnotherService(holder.Node, source.Path)) is { } vanished)
            {
                return $"waiting, because the cluster was restored, and a task has used {UserText.Short(vanished.Path)} on "
                    + $"{NodeNames.Of(holder.Node)}, where no files are found now. If its disk is not mounted there, mount it. {Stay}";
            }
        }
        if (search.Silent.Count > 0)
        {
            return $"waiting, because the cluster was restored, and {UserText.List(search.Silent.Select(NodeNames.Of))} may have newer "
                + $"data. Start that node and its engine, or remove it. {Stay}";
        }
        if (AbsentManagers() is [_, ..] absent)
        {
            return $"waiting, because the cluster was restored, and the former managers may have newer data: {UserText.List(absent)}. "
                + $"Join them again, and they are asked. {Stay}";
        }
        return search.Unchecked.Count == 0 ? null
            : $"waiting, because the cluster was restored, and {UserText.List(search.Unchecked.Select(NodeNames.Of))} cannot be asked for "
                + $"newer data. {Stay}. If the service has moved since the backup: {BindAdvice.MoveTo(service.Spec, "NODE_ID")}";
    }

    // A machine joins again as a new node, so only its name tells.
    private List<string> AbsentManagers()
    {
        IEnumerable<string> present = view.List<Node>().Where(node => StoredVolumes.HasHadEngine(view, node)).Select(NodeNames.Of);
        return [.. ServiceData.Of(view, service).FormerManagers.Except(present)];
    }

    private bool IsNewer(BindSource other) => other is { HasData: true, ModifiedAt: not null }
        && local.Exists(own => own.Path == other.Path && (own.ModifiedAt is null || own.ModifiedAt < other.ModifiedAt));

    private bool HasVanished(BindSource other) => local.Exists(own => other.HasVanishedAfter(own));

    private bool IsOfAnotherService(Node node, string path) => view.TasksByNode(node.Id)
        .Any(task => task.ServiceId != service.Id && task.IsWanted() && HostBinds.PathsOf(task.Spec).Contains(path));
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Manager.Volumes;

/// <summary>The other nodes that could run a task, and which of them have data in its directories.</summary>
/// <param name="IsComplete">Whether all of them have responded.</param>
internal sealed record BindSearch(List<Node> WithData, bool IsComplete)
{
    public static BindSearch None { get; } = new([], IsComplete: true);
}

/// <summary>
/// Compares the directories that a task is about to bind with what its service had. The first start pins the service to
/// the node that has the data, and only the first start may create a directory.
/// </summary>
internal sealed class BindReview
{
    private readonly SwarmTask _task;
    private readonly Service _service;
    private readonly Node _node;
    private readonly List<BindSource> _local;

    private BindReview(SwarmTask task, Service service, Node node, List<BindSource> local) =>
        (_task, _service, _node, _local) = (task, service, node, local);

    public IEnumerable<string> Paths => _local.Select(static path => path.Path);

    private string? PinnedNodeId => HostBinds.NodeOf(_service.Spec);

    private bool HasDataHere => _local.Exists(static path => path.HasData);

    /// <summary>Null if the report has no local directory of a task on this node.</summary>
    public static BindReview? Of(IStoreView view, Node node, VolumeReport report)
    {
        if (view.Get<SwarmTask>(report.TaskId) is not { } task || task.NodeId != node.Id
            || view.Get<Service>(task.ServiceId) is not { } service)
        {
            return null;
        }
        List<string> bound = [.. HostBinds.PathsOf(task.Spec).Intersect(HostBinds.PathsOf(service.Spec.Task))];
        List<BindSource> local = [.. report.BindSources.Where(path => path.Kind != Kind.Other && bound.Contains(path.Path))];
        return local.Count == 0 ? null : new(task, service, node, local);
    }

    /// <summary>The nodes that may have the data instead of this one; none if the choice is clear.</summary>
    public List<Node> NodesToSearch(IStoreView view) =>
        PinnedNodeId is null && !HasDataHere && ServiceData.MayPin(view, _service, SkepLabels.BindNode)
            ? [.. view.List<Node>().Where(other => other.Id != _node.Id && CanRunOn(other))]
            : [];

    /// <summary>Records the result, and adds to the instructions what the node has to do.</summary>
    public void Write(WriteTransaction tx, BindSearch search, VolumeInstructions instructions)
    {
        if (PinnedNodeId is null && !ServiceData.MayPin(tx, _service, SkepLabels.BindNode))
        {
            NoteUnpinned(tx);
            return;
        }
        string? nodeId = PinnedNodeId ?? FindNodeOfSharer(tx) ?? Choose(search);
        if (nodeId is null)
        {
            instructions.WaitReason = search.WithData.Count > 1 ? AskToChoose(search) : "";
            return;
        }
        if (PinnedNodeId is null)
        {
            Pin(tx, nodeId);
        }
        if (nodeId != _node.Id)
        {
            instructions.WaitReason = "waiting for its replacement, because its directory is on another node";
            return;
        }
        ServiceData.Change(tx, _service, found => Check(found, instructions));
    }

    private bool CanRunOn(Node node) => node.Description?.Engine?.EngineVersion.Length > 0
        && Feasibility.Fits(TaskRequirements.Of(_task), new NodeState(node), FeasibilityFilters.Constraints | FeasibilityFilters.Platform);

    private string? FindNodeOfSharer(IStoreView view)
    {
        IEnumerable<string> nodeIds =
            from other in view.List<Service>()
            let nodeId = HostBinds.NodeOf(other.Spec)
            where nodeId is not null && HostBinds.PathsOf(other.Spec.Task).Intersect(Paths).Any()
            where view.Get<Node>(nodeId) is { } node && CanRunOn(node)
            orderby nodeId != _node.Id
            select nodeId;
        return nodeIds.FirstOrDefault();
    }

    // Without a choice, the engine rejects a task whose directory is missing, and the next one tries another node.
    private string? Choose(BindSearch search)
    {
        if (search.WithData.Count > 0)
        {
            return search.WithData is [var only] ? only.Id : null;
        }
        bool canStart = _local.TrueForAll(
            path => path.Kind == Kind.Directory || (search.IsComplete && HostBinds.MayCreate(_service.Spec, path.Path)));
        return canStart ? _node.Id : null;
    }

    private string AskToChoose(BindSearch search) =>
        $"waiting, because several nodes have data in {UserText.List(Paths)}: "
        + $"{UserText.List(search.WithData.Select(static node => $"{NodeNames.Of(node)} ({node.Id})"))}. Choose one: "
        + BindAdvice.SetNode(_service.Spec.Annotations.Name, "NODE_ID");

    private void Pin(WriteTransaction tx, string nodeId)
    {
        ServiceData.SetLabel(tx, _service, SkepLabels.BindNode, nodeId);
        ServiceData.Change(tx, _service, static found =>
        {
            found.Directories.Clear();
            found.MissingPath = "";
        });
        if (nodeId == _node.Id)
        {
            // Otherwise the next change of the service would replace the task for its label.
            SwarmTask changed = _task.SharingCopy();
            changed.ServiceAnnotations = _task.ServiceAnnotations.Clone();
            changed.ServiceAnnotations.Labels[SkepLabels.BindNode.Name] = nodeId;
            tx.Update(changed);
            return;
        }

        // The task has not created its new volumes yet, so they can follow.
        foreach (string name in LocalVolumes.MountedBy(_task))
        {
            if (StoredVolumes.Find(tx, name) is { } volume && volume.CopyOn(_node.Id)?.OnlyTaskId == _task.Id)
            {
                StoredVolumes.Put(tx, volume.Without(_node.Id));
            }
        }
    }

    private void Check(StoredServiceData found, VolumeInstructions instructions)
    {
        (found.MissingPath, found.UnpinnedNodeId) = ("", "");
        foreach (BindSource path in _local)
        {
            // An application may empty its directory. An empty one that is also another one is a mount point without its disk.
            bool isKnown = found.Directories.TryGetValue(path.Path, out ulong inode);
            if (isKnown && !path.HasData && (path.Kind == Kind.Missing || path.Inode != inode))
            {
                found.MissingPath = path.Path;
                instructions.WaitReason = $"waiting, because {BindAdvice.Missing(_service, path.Path, _node).Summary}";
            }
            else if (path.Kind == Kind.Directory)
            {
                found.Directories[path.Path] = path.Inode;
            }
            else if (HostBinds.MayCreate(_service.Spec, path.Path))
            {
                instructions.CreatePaths.Add(path.Path);
            }
        }
    }

    private void NoteUnpinned(WriteTransaction tx)
    {
        if (ServiceData.HasOneWriter(_service) && _local.Exists(static path => path.Kind == Kind.Directory))
        {
            ServiceData.Change(tx, _service, found => found.UnpinnedNodeId = _node.Id);
        }
    }
}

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
    private readonly bool _isStarting;

    private BindReview(SwarmTask task, Service service, Node node, List<BindSource> local, bool isStarting) =>
        (_task, _service, _node, _local, _isStarting) = (task, service, node, local, isStarting);

    private string? PinnedNodeId => HostBinds.NodeOf(_service.Spec);

    private bool StartsOver => SkepLabels.Of(_service)[SkepLabels.BindNode] == SkepLabels.AnyNode;

    // It has started unchecked, before an upgrade of its node or of the managers.
    private bool IsRunning => _task.Observed() == TaskState.Running;

    /// <summary>Null if the report has no local directory of a task on this node, or that task is being replaced.</summary>
    public static BindReview? Of(IStoreView view, Node node, VolumeReport report)
    {
        if (view.Get<SwarmTask>(report.TaskId) is not { } task || task.NodeId != node.Id || !task.IsWanted()
            || view.Get<Service>(task.ServiceId) is not { } service)
        {
            return null;
        }
        List<string> bound = [.. HostBinds.PathsOf(task.Spec).Intersect(HostBinds.PathsOf(service.Spec.Task))];
        List<BindSource> local = [.. report.BindSources.Where(source => bound.Contains(source.Path) && IsOrHidesLocal(source))];
        return local.Count == 0 ? null : new(task, service, node, local, report.IsStarting);

        bool IsOrHidesLocal(BindSource source) =>
            source.Kind != Kind.Other || (source.HasWrongMount() && task.Observed() != TaskState.Running);
    }

    /// <summary>The service whose missing directory the report shows on a network file system, which is not reviewed; or null.</summary>
    public static Service? FindRemounted(IStoreView view, Node node, VolumeReport report) =>
        view.Get<Service>(view.Get<SwarmTask>(report.TaskId)?.ServiceId ?? "") is { } service && HostBinds.NodeOf(service.Spec) == node.Id
        && report.BindSources.Any(source =>
            source is { Kind: Kind.Other, MountPoint.Length: > 0 } && source.Path == ServiceData.Of(view, service).MissingPath)
            ? service
            : null;

    /// <summary>The nodes that may have the data instead of this one, and the paths to look at; none if the choice is clear.</summary>
    public (List<Node> Nodes, List<string> Paths) PlanSearch(IStoreView view)
    {
        List<string> paths = PathsToSearch(view);

        // Its constraints may have changed with its node since the backup.
        bool ignoresConstraints = IsFirstAfterRestore(view);
        IEnumerable<Node> others = view.List<Node>()
            .Where(node => node.Id != _node.Id && StoredVolumes.HasHadEngine(view, node) && (ignoresConstraints || Fits(node)));
        return (paths.Count == 0 ? [] : [.. others], paths);
    }

    /// <summary>Records the result, and adds to the instructions what the node has to do.</summary>
    /// <returns>Whether the task waits for a person.</returns>
    public bool Write(WriteTransaction tx, BindSearch search, VolumeInstructions instructions)
    {
        if (WhyWaitForMount(_local.Where(static source => source.Kind == Kind.Other)) is { } hidden)
        {
            instructions.WaitReason = hidden;
            return true;
        }

        // A job has no data of its own, but what it writes to the wrong directory is lost too.
        if (_service.Spec.IsJob() || (PinnedNodeId is null && !ServiceData.MayPin(tx, _service, SkepLabels.BindNode)))
        {
            NoteUnpinned(tx);
            instructions.WaitReason = WhyWaitForMount(_local.Where(source => !IsRejectedByEngine(source))) ?? "";
            return instructions.WaitReason.Length > 0;
        }

        // Whoever starts over because a directory is missing has given up its mount too, but has not chosen an old copy.
        bool givesUpMounts = StartsOver && ServiceData.Of(tx, _service).MissingPath.Length > 0;
        List<BindSource> givenUp = _local.FindAll(source => givesUpMounts && source.HasWrongMount() && !source.HasData);
        string? nodeId = PinnedNodeId;
        if (nodeId is null)
        {
            BindDecision decision = IsRunning ? new(_node.Id) : Choose(tx, search);
            (nodeId, instructions.WaitReason) = (decision.NodeId, decision.WaitReason);
            ServiceData.Change(tx, _service, found =>
            {
                found.RivalNodeIds.Clear();
                found.RivalNodeIds.Add((decision.Rivals ?? []).Select(static node => node.Id));
            });
            if (nodeId is null)
            {
                return decision.WaitReason.Length > 0;
            }

            // It may be a network file system, which pins nothing once it is mounted.
            string? wrongMount = WhyWaitForMount(_local.Except(givenUp));
            if (wrongMount is not null && nodeId == _node.Id && DirectoriesKnownOn(tx, nodeId).Count == 0)
            {
                instructions.WaitReason = wrongMount;
                return true;
            }
            Pin(tx, nodeId);
            if (TryInheritRestore(tx, nodeId))
            {
                // The next report searches the other nodes.
                instructions.WaitReason = "checking its directories, because the cluster was restored";
                return false;
            }
        }
        else if (nodeId != _node.Id && IsRunning && SkepLabels.Of(_task)[SkepLabels.BindNode] == nodeId)
        {
            // A leader of an earlier release has ignored the pin, so the newer data is here.
            nodeId = _node.Id;
            Pin(tx, nodeId);
        }
        else if (nodeId == _node.Id && _isStarting && HostBinds.NodeOf(_service.PreviousSpec) is { } earlier && earlier != nodeId)
        {
            // From here on, the directory on the earlier node is outdated, so a rollback must not return to it.
            ServiceData.SetLabel(tx, _service, SkepLabels.BindNode, nodeId);
        }
        if (nodeId != _node.Id)
        {
            instructions.WaitReason = "waiting for its replacement, because its directory is on another node";
            return false;
        }
        return WriteOnOwnNode(tx, search, givenUp, instructions);
    }

    private static IEnumerable<StoredServiceData> DataOfServicesOn(IStoreView view, string nodeId) =>
        view.List<Service>().Where(service => HostBinds.NodeOf(service.Spec) == nodeId).Select(service => ServiceData.Of(view, service));

    private static Node RemovedNode(string id) => new() { Id = id, Description = new() { Hostname = "a removed node" } };

    // An application may empty its directory. An empty one that is also another one is a mount point without its disk.
    private static bool IsMissing(BindSource source, IDictionary<string, ulong> known) =>
        known.TryGetValue(source.Path, out ulong inode) && !source.HasData
        && (source.Kind == Kind.Missing || (source.Inode != inode && !source.IsAccepted));

    private bool WriteOnOwnNode(WriteTransaction tx, BindSearch search, List<BindSource> givenUp, VolumeInstructions instructions)
    {
        // A service whose spec names the node from the start has not been through Pin.
        Dictionary<string, ulong> own = new(ServiceData.Of(tx, _service).Directories);
        Dictionary<string, ulong> known = own.Count > 0 ? own : DirectoriesKnownOn(tx, _node.Id);

        // For data that is missing, Check has the advice.
        bool lacksData = _local.Exists(source => IsMissing(source, known));
        string? wrongMount = lacksData ? null : WhyWaitForMount(_local.Except(givenUp));
        if (wrongMount is not null)
        {
            // The status would show that fault instead of this one.
            ServiceData.Change(tx, _service, static found => found.MissingPath = "");
        }
        string? outdated = IsFirstAfterRestore(tx) ? new RestoredBinds(tx, _service, _node, _local).WhyWait(search) : null;
        if ((outdated ?? wrongMount ?? WhyNotCreated(AddedPaths(tx), search)) is { } reason)
        {
            instructions.WaitReason = reason;
            return true;
        }

        NoteUse(tx);
        ServiceData.Change(tx, _service, found =>
        {
            found.Directories.Clear();
            found.Directories.Add(known);
            found.RestoredAt = IsRunning ? found.RestoredAt : null;
            found.RivalNodeIds.Clear();
            Check(found, instructions);
        });
        instructions.AcceptPaths.Add(givenUp.Select(static source => source.Path));
        return false;
    }

    // A directory that has changed since then had a task that ran through the restore, or a person has chosen it.
    private bool IsFirstAfterRestore(IStoreView view) => PinnedNodeId == _node.Id && !IsRunning
        && ServiceData.Of(view, _service).RestoredAt is { } restoredAt
        && !_local.Exists(source => source.ModifiedAt is { } modifiedAt && modifiedAt > restoredAt);

    private List<string> PathsToSearch(IStoreView view)
    {
        if (IsFirstAfterRestore(view))
        {
            return _local.ConvertAll(static source => source.Path);
        }
        if (PinnedNodeId is not null)
        {
            return PinnedNodeId == _node.Id ? AddedPaths(view) : [];
        }
        if (IsRunning || !ServiceData.MayPin(view, _service, SkepLabels.BindNode))
        {
            return [];
        }
        return ChoiceIn(view).PathsToSearch;
    }

    // The paths that an update has given to a service that has run, and that its node lacks.
    private List<string> AddedPaths(IStoreView view)
    {
        ICollection<string> known = ServiceData.Of(view, _service).Directories.Keys;
        IEnumerable<string> missing = _local.Where(static source => source.Kind == Kind.Missing).Select(static source => source.Path);
        return known.Count == 0 || IsRunning ? [] : [.. missing.Except(known)];
    }

    private string? WhyNotCreated(List<string> added, BindSearch search)
    {
        List<Node> holders = [.. search.Found.Where(holder => holder.Sources.Exists(s => s.HasData && added.Contains(s.Path)))
            .Select(static holder => holder.Node)];
        if (added.Count == 0 || holders.Count + search.Silent.Count == 0)
        {
            return null;
        }
        string where = holders.Count > 0
            ? $"has data on {UserText.List(holders.Select(NodeNames.Of))}"
            : $"may have data on {UserText.List(search.Silent.Select(NodeNames.Of))}";
        string move = BindAdvice.SetNode(_service.Spec.Annotations.Name, holders is [var only] ? only.Id : "NODE_ID");
        return $"waiting, because {UserText.List(added.Select(static path => UserText.Short(path)))} is missing on node "
            + $"{NodeNames.Of(_node)}, where the service stays, but {where}. Copy the directory, or create it to start empty. "
            + $"To move the service instead: {move}";
    }

    private string? WhyWaitForMount(IEnumerable<BindSource> sources) => IsRunning ? null : sources.WhyWaitForMount(_node);

    // The task of a service that is not pinned then goes to another node.
    private bool IsRejectedByEngine(BindSource source) =>
        source.Kind == Kind.Missing && !HostBinds.IsCreatedByEngine(_task.Spec, source.Path);

    private bool Fits(Node node) =>
        Feasibility.Fits(TaskRequirements.Of(_task), new NodeState(node), FeasibilityFilters.Constraints | FeasibilityFilters.Platform);

    private BindDecision Choose(IStoreView view, BindSearch search)
    {
        BindChoice choice = ChoiceIn(view);
        if (StartsOver)
        {
            return choice.MakeByFoundFiles(search);
        }
        List<string> paths = choice.PathsToSearch;
        List<Node> removed = PinHistory.FindRemoved(view, paths).ConvertAll(RemovedNode);
        IEnumerable<Node> unheard = search.Silent.Concat(search.Unchecked).Where(node => PinHistory.HasUsed(view, node.Id, paths));
        return choice.Make(search with { Silent = [.. search.Silent, .. removed] }, [.. unheard, .. removed]);
    }

    private void NoteUse(WriteTransaction tx)
    {
        // If a removed node had the paths, only a person's choice has brought a new service this far.
        if (ServiceData.Of(tx, _service).Directories.Count == 0)
        {
            PinHistory.ForgetRemoved(tx, _local.ConvertAll(static source => source.Path));
        }
        IEnumerable<BindSource> directories = _local.Where(static source => source.Kind == Kind.Directory);
        PinHistory.Add(tx, _node.Id, directories.Select(static source => source.Path));
    }

    private BindChoice ChoiceIn(IStoreView view)
    {
        IEnumerable<BindSharer> sharers =
            from other in view.List<Service>()
            let nodeId = HostBinds.NodeOf(other.Spec)
            where nodeId is not null
            let shared = HostBinds.PathsOf(other.Spec.Task).Intersect(_local.Select(static source => source.Path)).ToList()
            let node = view.Get<Node>(nodeId)
            where shared.Count > 0 && node is not null && StoredVolumes.HasHadEngine(view, node) && Fits(node)
            orderby nodeId != _node.Id
            select new BindSharer(node, shared, IsPredecessor(other));

        // A choice for another service with that path does not decide for this one, so removed nodes remain rivals.
        List<Node> rivals = [.. ServiceData.Of(view, _service).RivalNodeIds.Select(id => view.Get<Node>(id) ?? RemovedNode(id))];
        return new(_service.Spec, _node, _local, [.. sharers], rivals);
    }

    // Among several successors, any may be the renamed one.
    private bool IsPredecessor(Service other) =>
        other.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.StoppedFor) == _service.Spec.Annotations.Name
        && other.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.Successors) == "1";

    private void Pin(WriteTransaction tx, string nodeId)
    {
        Dictionary<string, ulong> known = StartsOver ? [] : DirectoriesKnownOn(tx, nodeId);
        ServiceData.SetLabel(tx, _service, SkepLabels.BindNode, nodeId);
        ServiceData.Change(tx, _service, found =>
        {
            found.Directories.Clear();
            found.Directories.Add(known);
            (found.MissingPath, found.RestoredAt) = ("", null);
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

    // The pin of a service that has not started since the cluster's restore may be outdated, and so is one that follows it.
    private bool TryInheritRestore(WriteTransaction tx, string nodeId)
    {
        StoredServiceData? restored = DataOfServicesOn(tx, nodeId)
            .FirstOrDefault(other => other.RestoredAt is not null && _local.Exists(source => other.Directories.ContainsKey(source.Path)));
        if (restored is null || IsRunning)
        {
            return false;
        }
        ServiceData.Change(tx, _service, found =>
        {
            found.RestoredAt = restored.RestoredAt;
            found.FormerManagers.Add([.. restored.FormerManagers.Except(found.FormerManagers)]);
        });
        return true;
    }

    // What another service has seen there must not be missing for this one either, which may be that service renamed.
    private Dictionary<string, ulong> DirectoriesKnownOn(IStoreView view, string nodeId)
    {
        IEnumerable<KeyValuePair<string, ulong>> known =
            from other in DataOfServicesOn(view, nodeId)
            from directory in other.Directories
            where _local.Exists(source => source.Path == directory.Key)
            select directory;
        return known.DistinctBy(static directory => directory.Key).ToDictionary();
    }

    private void Check(StoredServiceData found, VolumeInstructions instructions)
    {
        (found.MissingPath, found.UnpinnedNodeId) = ("", "");
        foreach (BindSource path in _local)
        {
            if (IsMissing(path, found.Directories))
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
        if (HostBinds.HasOneWriter(_service.Spec) && _local.Exists(static path => path.Kind == Kind.Directory))
        {
            ServiceData.Change(tx, _service, found => found.UnpinnedNodeId = _node.Id);
        }
    }
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Checks a restore against the cluster, and chooses the nodes of its volumes. The request's deployment is the client's, and authorization
/// has checked it. So data goes only to the topics that it lists, and to the volumes that its caller may write.
/// </summary>
internal sealed class RestorePlan(RestoredStack stack, RestoreStackRequest request)
{
    private readonly Dictionary<string, string> _nodes = new(StringComparer.Ordinal);

    public RestoredStack Stack => stack;

    public RestoreStackRequest Request => request;

    public RestoredData Data => new(stack.ImageVolumes);

    /// <summary>As the backup names them.</summary>
    public List<string> Topics =>
        [.. stack.Manifest.Stack.Topics.Where(topic => request.Deploy.Stack.Topics.Contains(stack.TopicPrefix + topic))];

    /// <summary>In the order of the manifest's volumes.</summary>
    public List<RestoredVolume> Volumes { get; } = [];

    /// <summary>Those that return to a path.</summary>
    public IEnumerable<(BackedUpVolume From, RestoredVolume To)> Directories =>
        stack.Manifest.Volumes.Zip(Volumes).Where(static pair => pair.Second.IsDirectory);

    /// <summary>The deployment as it can be planned before the volumes are there.</summary>
    /// <param name="hasImages">If not, they are planned as those of a registry.</param>
    public DeployStackRequest DeploymentToCheck(bool hasImages)
    {
        DeployStackRequest deploy = request.Deploy.Clone();
        HashSet<string> volumes = [.. stack.Manifest.Volumes.Where(volume => !stack.IsDirectory(volume)).Select(stack.NameOf)];
        foreach (ContainerSpec container in deploy.Stack.Services.Select(static s => s.Spec?.Task?.Container).OfType<ContainerSpec>())
        {
            if (!hasImages && ClusterImage.Of(container.Image) is { } image
                && stack.Images.Any(backedUp => backedUp.Image.Digest == image.Digest))
            {
                container.Image = $"{image.Name}:{image.Tag}";
            }

            // An external volume must exist.
            foreach (Mount mount in container.Mounts.Where(mount => volumes.Contains(mount.Source)))
            {
                (mount.VolumeOptions ??= new()).Labels.TryAdd(StackLabels.Namespace, stack.Name);
            }
        }
        return deploy;
    }

    /// <param name="planned">The plan for <see cref="DeploymentToCheck"/>. It gets further warnings.</param>
    /// <exception cref="Grpc.Core.RpcException">The restore is not possible.</exception>
    public void Check(ClusterStore store, PlannedDeployment planned)
    {
        if (!planned.Access.After.Covers(request.Deploy.AnyLabel))
        {
            throw Refusal.Denied($"a restore needs a role for the whole stack {stack.Name}");
        }
        if (!request.Replace && StackData.ServicesByStack(store.CaptureLists()).Contains(stack.Name))
        {
            throw Refusal.Precondition(
                $"stack {stack.Name} exists: try the backup beside it with --as NAME, or add --replace, which keeps its data under "
                + "other names");
        }

        // Volumes that were on one node belong together, and one that stays decides for the others.
        List<(BackedUpVolume From, string Name, string? NodeId)> volumes =
            [.. stack.Manifest.Volumes.Select(from => (from, stack.NameOf(from), store.Read(view => LiveNodeOf(view, from))))];
        foreach ((BackedUpVolume from, _, string? nodeId) in volumes.Where(static volume => volume.NodeId is not null))
        {
            _nodes.TryAdd(from.NodeName, nodeId!);
        }
        foreach ((BackedUpVolume from, string name, string? present) in volumes)
        {
            CheckSource(store.Read(view => SharedKinds.AccessOf(view, stack.Manifest.Stack.Name)), from);
            bool isDirectory = stack.IsDirectory(from);

            // Only its node knows whether a directory has files.
            bool exists = isDirectory ? request.Replace : Exists(name);
            if (isDirectory)
            {
                CheckGrantOfPath(planned.Access, name);
            }
            else
            {
                CheckPermission(store, planned.Access.After, name, exists);
            }
            if (exists && !request.Replace)
            {
                throw Refusal.Precondition($"volume {name} exists: add --replace, which keeps its data under another name");
            }
            string nodeId = present ?? NodeFor(from, store, planned);
            string nodeName = request.Deploy.AnyLabel.Count > 0 ? "" : store.Read(view => VolumeChecks.NameOf(view, nodeId));
            Volumes.Add(new()
            {
                Name = name,
                NodeId = nodeId,
                NodeName = nodeName,
                SizeBytes = from.SizeBytes,
                Replaces = exists,
                IsDirectory = isDirectory,
            });
        }
        CheckDirectories();
        CheckDistinctPaths();
        CheckRenamedWriters(store);
        CheckReplicas(planned);
        planned.Plan.Warnings.Add(
            FindMismatches(store).Concat(DescribePresentData(store)).Select(static text => new SpecProblem { Message = text }));

        bool Exists(string volume) => store.Read(view => VolumeChecks.FindNode(view, volume)) is not null
            || planned.Plan.Volumes.Any(found => found.Name == volume && found.Adopted);
    }

    /// <summary>The deployment that follows the data. It pins services to the nodes that have got their directories.</summary>
    public DeployStackRequest FinalDeployment()
    {
        DeployStackRequest deploy = request.Deploy.Clone();
        foreach ((BackedUpVolume from, RestoredVolume to) in Directories)
        {
            foreach (ServiceSpec writer in WritersOf(from, deploy))
            {
                writer.Annotations.Labels[SkepLabels.BindNode.Name] = to.NodeId;
            }
            deploy.Stack.Directories.Add(
                from.Projects.Select(project => new ProjectDirectory(project) { NodeId = to.NodeId, IsChosen = true }));

            // As the compose file would: services that only read a project's directory must be on its node too.
            foreach (ServiceSpec spec in deploy.Stack.Services.Select(static service => service.Spec)
                .Where(spec =>
                    spec.Task?.Container?.Mounts.Any(mount => from.Projects.Any(project => project.Path == mount.Source)) == true))
            {
                StackNodes.Constrain(spec, to.NodeId);
            }
        }
        return deploy;
    }

    /// <summary>The node with a host name that can take new volumes, or null.</summary>
    public static Node? NodeNamed(IStoreView view, string name) =>
        view.List<Node>().FirstOrDefault(node => NodeNames.Of(node) == name && VolumeChecks.WhyNotTarget(view, node, []) is null);

    private static IEnumerable<ServiceSpec> WritersOf(BackedUpVolume directory, DeployStackRequest deploy) =>
        deploy.Stack.Services.Select(static service => service.Spec).Where(spec => directory.Services.Contains(spec.Annotations.Name));

    private static IEnumerable<string> VolumesOf(ServiceSpec spec) => NamedVolumes.SlotsWithOwnVolumes(spec)
        .SelectMany(slot => LocalVolumes.MountedBy(LocalVolumes.NextTask(new() { Spec = spec }, slot)));

    private string? LiveNodeOf(IStoreView view, BackedUpVolume volume)
    {
        if (stack.IsDirectory(volume))
        {
            return new RestoredDirectories(view, stack, request.Deploy.Stack).FindLiveNode(volume);
        }
        string? nodeId = VolumeChecks.FindNode(view, stack.NameOf(volume));
        return nodeId is not null && !TaskFacts.IsLost(view.Get<Node>(nodeId)) ? nodeId : null;
    }

    private IEnumerable<string> FindMismatches(ClusterStore store)
    {
        List<string> restored = [.. Volumes.Where(static volume => !volume.IsDirectory).Select(static volume => volume.Name)];
        List<string> mounted = [.. request.Deploy.Stack.Services.SelectMany(static service => VolumesOf(service.Spec)).Distinct()];
        IEnumerable<string> ofJobs =
            stack.Manifest.Stack.Services.Where(static s => s.Spec.IsJob()).SelectMany(static s => VolumesOf(s.Spec));
        IEnumerable<string> unused = restored.Except(mounted).Except(ofJobs).Where(static name => !NamedVolumes.IsAnonymous(name));
        IEnumerable<string> newer = mounted.Except(restored).Where(name => store.Read(view => StoredVolumes.Find(view, name)) is not null);
        return unused.Select(static name => $"no restored service mounts volume {name}")
            .Concat(newer.Select(static name => $"volume {name} is not in the backup, and keeps its present data"));
    }

    private IEnumerable<string> DescribePresentData(ClusterStore store)
    {
        List<Service> present = [.. StackData.ServicesByStack(store.CaptureLists())[stack.Name]];

        // Whoever restores what was lost may not expect the rest to go back in time.
        if (present.Count > 0 && Volumes.Count > 1)
        {
            yield return "all volumes and directories return to the backup, also intact ones, whose present data stays under other names";
        }
        IEnumerable<string> mounted = request.Deploy.Stack.Services.SelectMany(static service => VolumesOf(service.Spec));
        IEnumerable<string> dropped = present.Where(static service => !service.Spec.IsJob())
            .SelectMany(static service => VolumesOf(service.Spec)).Except(mounted).Except(Volumes.Select(static volume => volume.Name))
            .Where(name => !NamedVolumes.IsAnonymous(name) && store.Read(view => StoredVolumes.Find(view, name)) is not null);
        foreach (string name in dropped)
        {
            yield return $"volume {name} is in use now, but not in the restored stack; it keeps its data";
        }
    }

    // An administrator may have given a team's service data that the team itself may not mount. The copy would be the team's.
    private void CheckSource(StackAccess source, BackedUpVolume from)
    {
        bool isDirectory = from.Path.Length > 0;
        string grant = isDirectory ? StackGrants.OfPath(from.Path) : StackGrants.OfVolume(from.Name);
        bool needsGrant = isDirectory ? request.NeedsGrants : request.Deploy.AnyLabel.Count > 0;
        if (needsGrant && !from.IsEntrusted && !source.Grants.Contains(grant))
        {
            string? newOwner = source.Owner.Length == 0 && stack.Manifest.Owner.Length > 0 ? stack.Manifest.Owner : null;
            throw Refusal.Denied(
                $"the backup has {StackRepository.Describe(from)}, which was not granted to the stack. An administrator can restore it, "
                + $"or allow that with: {StackGrants.CommandFor(source.Name, newOwner, [grant])}");
        }
    }

    private void CheckGrantOfPath(AccessPlan access, string path)
    {
        string grant = StackGrants.OfPath(path);
        if (request.NeedsGrants && !access.After.Grants.Contains(grant))
        {
            string? newOwner = access.Before.Owner == access.After.Owner ? null : access.After.Owner;
            throw Refusal.Denied(
                $"restoring the directory {UserText.Short(path)} needs the administrator role, or a grant: "
                + StackGrants.CommandFor(stack.Name, newOwner, [grant]));
        }
    }

    private void CheckPermission(ClusterStore store, StackAccess access, string volume, bool exists)
    {
        if (request.Deploy.AnyLabel.Count == 0 || access.Entrusts(volume))
        {
            return;
        }
        var scope = new LabelScope(request.Deploy.AnyLabel);
        bool isOfImage = NamedVolumes.IsAnonymous(volume) && (!exists || StackData.ServicesByStack(store.CaptureLists())[stack.Name]
            .Any(service => scope.Allows(service.Spec.Annotations) && ImageVolumes.Of(service.Spec).Any(kept => kept.Name == volume)));
        if (!isOfImage)
        {
            throw Refusal.Denied(OwnedVolumes.ExistsAlready(stack.Name, newOwner: null, volume));
        }
    }

    // The deployment would be refused only after the data has been replaced.
    private void CheckDirectories()
    {
        foreach ((BackedUpVolume from, RestoredVolume directory) in Directories)
        {
            HashSet<string> needed = [.. WritersOf(from, request.Deploy).SelectMany(VolumeGroups.MountedBy)];
            if (Volumes.Find(volume => needed.Contains(volume.Name) && volume.NodeId != directory.NodeId) is { } apart)
            {
                string node = directory.NodeName.Length > 0 ? directory.NodeName : directory.NodeId;
                throw Refusal.Precondition(
                    $"a service needs the directory {UserText.Short(from.Path)} together with volume {apart.Name}, which is on another "
                    + $"node now: move it to the directory's node first, with swarmctl volume move {apart.Name} {node}");
            }
        }
    }

    // One path can have had unrelated data on different nodes.
    private void CheckDistinctPaths()
    {
        foreach ((BackedUpVolume from, RestoredVolume to) in Directories)
        {
            BackedUpVolume? inner = Directories.Where(other => other.To.NodeId == to.NodeId).Select(static other => other.From)
                .FirstOrDefault(other => other.Name != from.Name && HostBinds.IsWithin(other.Path, from.Path));
            if (inner is not null)
            {
                throw Refusal.Precondition(
                    $"the backup has {UserText.Short(from.Path)} of node {from.NodeName} and {UserText.Short(inner.Path)} of node "
                    + $"{inner.NodeName}, which would replace each other on one node. Start or add a node for each, and do not send both "
                    + "to one with --node. If their services are on one node now, remove one of them first. Or restore with --as NAME, "
                    + "which gives each a volume");
            }
        }
    }

    // The deployment prunes such a service. If the restore stopped short of that, the service would continue with the wrong files.
    private void CheckRenamedWriters(ClusterStore store)
    {
        if (store.Read(view => new RestoredDirectories(view, stack, request.Deploy.Stack).FindAmbiguousWriter()) is { } writer)
        {
            string name = writer.Service.Spec.Annotations.Name;
            throw Refusal.Precondition(
                $"service {name} binds {UserText.Short(writer.Path)}, but is not in the backup. The stack has that path on several "
                + "nodes, so it is unclear which of the restored directories belongs to it. The restore would remove the service; "
                + $"do that first, which keeps its files: swarmctl service rm {name}");
        }
    }

    // Members that must be on different nodes would not all start.
    private void CheckReplicas(PlannedDeployment planned)
    {
        foreach (ServiceSpec spec in request.Deploy.Stack.Services.Select(static service => service.Spec)
            .Where(static spec => SkepLabels.Requested(spec).HasReplicatedVolumes && spec.Task.Placement?.MaxReplicas == 1))
        {
            HashSet<string> names = [.. VolumesOf(spec)];
            int nodes = Volumes.Where(volume => names.Contains(volume.Name)).DistinctBy(static volume => volume.NodeId).Count();
            if (nodes == 0 || (ulong)nodes >= spec.Replicated.Replicas)
            {
                continue;
            }
            string problem = $"service {spec.Annotations.Name} has {spec.Replicated.Replicas} members, and their volumes would be on "
                + UserText.Count(nodes, "node");
            if (request.NodeId.Length == 0)
            {
                throw Refusal.Precondition(
                    $"{problem}: start the nodes that are down, add nodes, or restore with --node, and then lower the number of members");
            }
            planned.Plan.Warnings.Add(new SpecProblem
            {
                Message = $"{problem}, so the deployment will not finish. Once the restore has succeeded, stop waiting, lower the number "
                    + "of members, and delete the volumes of the others",
            });
        }
    }

    // Data that has moved since the backup does not take the rest to a node that their services exclude.
    private bool MeetsConstraints(Node? node, BackedUpVolume volume) => node is not null && UsersOf([volume]).All(
        spec => Feasibility.Fits(TaskRequirements.Of(new Service { Spec = spec }), new NodeState(node), FeasibilityFilters.Constraints));

    private IEnumerable<ServiceSpec> UsersOf(List<BackedUpVolume> data) =>
        request.Deploy.Stack.Services.Select(static service => service.Spec).Where(spec => data.Exists(volume => Uses(spec, volume)));

    // Another service may have had other data at a directory's path, on its own node.
    private bool Uses(ServiceSpec spec, BackedUpVolume volume) =>
        stack.IsDirectory(volume) ? volume.Services.Contains(spec.Annotations.Name) : VolumesOf(spec).Contains(stack.NameOf(volume));

    private string NodeFor(BackedUpVolume from, ClusterStore store, PlannedDeployment planned)
    {
        string formerNode = from.NodeName;
        string? given = new[] { planned.Plan.NodeId, request.NodeId }.FirstOrDefault(static id => id.Length > 0);
        if (given is null && _nodes.GetValueOrDefault(formerNode) is { } known
            && MeetsConstraints(store.Read(view => view.Get<Node>(known)), from))
        {
            return known;
        }
        List<BackedUpVolume> ofFormerNode = [.. stack.Manifest.Volumes.Where(volume => volume.NodeName == formerNode)];
        List<string> together = ofFormerNode.ConvertAll(stack.NameOf);
        List<ServiceSpec> users = [.. UsersOf(ofFormerNode)];
        if (given is not null)
        {
            var unfit = new SpecProblem { Message = $"the chosen node cannot run the services of {UserText.List(together)} at present" };
            if (Choose([$"node.id=={given}"]) is null && !planned.Plan.Warnings.Contains(unfit))
            {
                planned.Plan.Warnings.Add(unfit);
            }
            return given;
        }

        // Data that was on several nodes stays apart if it can: it may be the replicas of a database.
        string? named = store.Read(view => NodeNamed(view, formerNode))?.Id;
        string? nodeId = named is null ? null : Choose([$"node.id=={named}"]);
        IEnumerable<string> namedByBackup = store.Read(view =>
            stack.Manifest.Volumes.Select(static volume => volume.NodeName).Distinct().Select(name => NodeNamed(view, name)?.Id)
                .OfType<string>().ToList());
        nodeId ??= ChooseExcept(_nodes.Values.Union(namedByBackup)) ?? ChooseExcept(_nodes.Values) ?? Choose([]);
        return _nodes[formerNode] = nodeId ?? throw Refusal.Precondition(
            $"no node can run the services of {UserText.List(together)}: check their constraints and host options, or choose "
            + "one with --node");

        string? ChooseExcept(IEnumerable<string> nodeIds) => Choose(nodeIds.Select(static id => $"node.id!={id}"));

        string? Choose(IEnumerable<string> constraints)
        {
            var constrained = new TaskSpec { Container = new(), Placement = new() { Constraints = { constraints } } };
            return planned.ChooseNode([.. users.Select(WithoutData), new() { Annotations = new(), Task = constrained }]);
        }

        // Its present data may be on a node that is lost.
        static ServiceSpec WithoutData(ServiceSpec spec)
        {
            ServiceSpec free = spec.Clone();
            free.Annotations.Name = "";
            free.Task.Container.Mounts.Clear();
            return free;
        }
    }
}

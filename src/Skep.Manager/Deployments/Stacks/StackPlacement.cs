using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Manager.Why;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Chooses and checks the node of services that must stay together.</summary>
internal sealed class StackPlacement(ClusterStore store, WhySnapshot cluster, LabelScope scope, Lazy<FoundVolumes> found)
{
    private const FeasibilityFilters Filters = FeasibilityFilters.NodeOnly;

    /// <summary>The ID of a node that can run all these services and has their data; null if there is none.</summary>
    public string? Choose(List<ServiceSpec> specs)
    {
        List<TaskRequirements> all = specs.ConvertAll(RequirementsOf);
        HashSet<string> preferred =
        [
            .. specs.SelectMany(static spec => spec.Task?.Container?.Mounts ?? []).Where(NamedVolumes.IsLocal)
                .SelectMany(mount => NodesWithData(mount.Source)),
        ];
        HashSet<string> running = [.. specs.SelectMany(NodesRunning)];
        return cluster.States.Where(node => all.TrueForAll(task => Feasibility.Fits(task, node, Filters)))
            .OrderByDescending(node => preferred.Contains(node.Node.Id))
            .ThenByDescending(node => running.Contains(node.Node.Id))
            .ThenByDescending(node => FitsTogether(all, node.CopyFor("", [])))
            .ThenBy(static node => node.ActiveTasks)
            .ThenBy(static node => node.Node.Id, StringComparer.Ordinal)
            .FirstOrDefault()?.Node.Id;
    }

    /// <summary>The node for the copied directories; null without any. One gets all, because services may mount any together.</summary>
    public string? ChooseForCopies(IEnumerable<ProjectDirectory> directories, IEnumerable<ResolvedService> services, SpecErrors errors)
    {
        HashSet<string> copies =
            [.. directories.Where(static d => d.Kind == ProjectDirectory.Types.Kind.Copy).Select(static d => d.Volume)];
        if (copies.Count == 0)
        {
            return null;
        }
        List<ServiceSpec> users =
        [
            .. services.Select(static service => service.Spec)
                .Where(spec => spec.Task?.Container?.Mounts.Any(mount => copies.Contains(mount.Source)) == true),
        ];
        string names = UserText.List(users.Select(static spec => spec.Annotations?.Name ?? ""));
        string? nodeId = Choose(users);
        errors.AddIf(
            nodeId is null,
            "directories",
            $"no node can run all services that get a copied directory ({names}): check their constraints, volumes and host options, "
            + "or copy each with swarmctl volume import --node");
        return nodeId;
    }

    /// <summary>States the node of a whole stack, if it has one, and checks that the volumes that it adopts are there.</summary>
    public void AddNodeTo(StackPlan plan, string? nodeId, SpecErrors errors)
    {
        if (nodeId is null)
        {
            return;
        }
        (plan.NodeId, plan.NodeName) = (nodeId, NameOf(nodeId));
        foreach (PlannedVolume volume in plan.Volumes.Where(v => v.Adopted && scope.AllowsAll && !v.Nodes.Contains(plan.NodeName)))
        {
            errors.Add("node_id", $"volume {volume.Name} has its data on {volume.Nodes[0]}, not on {plan.NodeName}: choose that node");
        }
    }

    /// <summary>Adds an error if a service's constraint would stop it, because its data is on another node or its node is gone.</summary>
    /// <param name="required">The nodes of the whole stack and of its bound directories. Other constraints are the user's own.</param>
    public void Check(ResolvedService service, HashSet<string> required, SpecErrors errors)
    {
        const string Field = "task.placement";
        List<string> nodes = [.. StackNodes.ConstraintsOf(service.Spec).Distinct()];
        bool sharesNetwork = SkepLabels.Requested(service.Spec)[SkepLabels.NetworkOf] is not null;
        if (nodes.Count == 0)
        {
            errors.AddIf(
                sharesNetwork,
                Field,
                "no node can run it together with the service whose network it uses: check their constraints, volumes and host options, "
                + "or choose the node with --node");
            return;
        }
        if (!sharesNetwork && !nodes.Exists(required.Contains))
        {
            return;
        }
        if (nodes.Count > 1)
        {
            errors.Add(
                Field,
                $"it would have to run on {string.Join(" and on ", nodes.Select(NameOf))}: its directories, the service whose network it "
                + "uses and --node must agree");
            return;
        }
        if (store.Read(view => view.Get<Node>(nodes[0])) is null)
        {
            errors.Add(Field, $"its node {UserText.Short(nodes[0])} is not in the cluster: choose another with --node NODE, or --node any");
            return;
        }
        if (FindUnpinnedBind(service, nodes[0]) is var (path, ranOn))
        {
            errors.Add(
                Field,
                $"it cannot run on {NameOf(nodes[0])}, because it writes to {UserText.Short(path)} on {NameOf(ranOn)}: choose that node, "
                + "or copy the directory, and scale the service to 0 first");
        }
        if (RequirementsOf(service.Spec).Volumes.Held.FirstOrDefault(data => data.NodeId != nodes[0]) is { } elsewhere && scope.AllowsAll)
        {
            string move = elsewhere.BoundBy is null
                ? $"swarmctl volume move {elsewhere.Volume} {NameOf(nodes[0])}"
                : BindAdvice.SetNode(service.Name, nodes[0]);
            errors.Add(
                Field,
                $"it cannot run on {NameOf(nodes[0])}, because {UserText.Short(elsewhere.Volume)} is on {NameOf(elsewhere.NodeId)}. "
                + $"To move the data, deploy with --node any if the stack has a node now, and then run: {move}");
        }
    }

    /// <summary>A node's name; its ID if it is unknown, or the caller may not see nodes.</summary>
    private string NameOf(string nodeId) =>
        scope.AllowsAll && store.Read(view => view.Get<Node>(nodeId)) is { } node ? NodeNames.Of(node) : UserText.Short(nodeId);

    private static bool FitsTogether(List<TaskRequirements> tasks, NodeState copy)
    {
        foreach (TaskRequirements task in tasks)
        {
            if (!Feasibility.Fits(task, copy, FeasibilityFilters.Resources))
            {
                return false;
            }
            copy.Fill(task, 1);
        }
        return true;
    }

    // A service from an earlier release is not pinned to its directories.
    private (string Path, string NodeId)? FindUnpinnedBind(ResolvedService service, string nodeId)
    {
        if (service.Stored?.Spec is not { } stored || !HostBinds.HasOneWriter(stored) || HostBinds.NodeOf(stored) is not null)
        {
            return null;
        }
        string? path = HostBinds.PathsOf(stored.Task).Intersect(HostBinds.PathsOf(service.Spec.Task)).FirstOrDefault();
        string? ranOn = NodesRunning(stored).Find(id => id.Length > 0 && id != nodeId);
        return path is null || ranOn is null ? null : (path, ranOn);
    }

    // For a volume without a record.
    private IEnumerable<string> NodesWithData(string volume)
    {
        FoundVolumes reported = found.Value;
        return store.Read(view => reported.CandidatesFor(view, volume, isExternal: false)).Select(static copy => copy.Node.Id);
    }

    private List<string> NodesRunning(ServiceSpec spec) => store.Read(view =>
        view.ByName<Service>(spec.Annotations?.Name ?? "") is { } stored
            ? view.TasksByService(stored.Id).Where(static task => task.IsWanted()).Select(static task => task.NodeId).ToList()
            : []);

    private TaskRequirements RequirementsOf(ServiceSpec declared)
    {
        ServiceSpec spec = declared.Clone();
        (spec.Annotations, spec.Task) = (spec.Annotations ?? new(), spec.Task ?? new());
        DataLabels.Keep(spec, store.Read(view => view.ByName<Service>(spec.Annotations.Name)?.Spec));
        var service = new Service { Spec = spec, SpecVersion = SkepLabels.SpecVersionOf(spec, null, 0, SkepLabels.Level) };
        VolumeTies ties = store.Read(view => StoredVolumes.TiesOf(view, service, LocalVolumes.NextTask(service, slot: 1)));
        return cluster.RequirementsOf(service).With(ties);
    }
}

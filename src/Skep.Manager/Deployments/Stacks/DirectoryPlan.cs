using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.ProjectDirectory.Types.Kind;

namespace Skep.Manager.Stacks;

/// <summary>
/// Compares a stack's project directories with what earlier deployments have recorded. A client of an earlier release, or of a user who is
/// no administrator, does not know the records, and would replace a bound directory with an empty volume.
/// </summary>
internal sealed class DirectoryPlan(IStoreView view, StackSpec stack, LabelScope scope)
{
    // With the limit on their number, this keeps a record within a transaction.
    private const int MaxChars = 600;

    private readonly IReadOnlyList<ProjectDirectory> _recorded = DirectoryLookup.BoundBy(view, stack.Name);

    /// <summary>The record after the deployment; null if that changes nothing.</summary>
    public StoredDirectories? Record()
    {
        HashSet<string> declared = [.. stack.Directories.Select(static d => d.Volume)];
        IEnumerable<ProjectDirectory> bound = stack.Directories.Where(static d => d.Kind == Kind.Bind)
            .Select(static d => new ProjectDirectory(d) { IsChosen = false, NodeName = "" });
        List<ProjectDirectory> all =
        [
            .. bound.Concat(_recorded.Where(known => !declared.Contains(known.Volume))).Take(2 * StackLimits.MaxDirectories)
                .OrderBy(static d => d.Volume, StringComparer.Ordinal),
        ];
        return all.SequenceEqual(_recorded) ? null : new() { Bound = { all } };
    }

    /// <summary>The directories as a plan shows them, with their nodes.</summary>
    public IEnumerable<ProjectDirectory> Describe(string? nodeOfCopies) => stack.Directories
        .Select(d => d.Kind == Kind.Copy ? new ProjectDirectory(d) { NodeId = nodeOfCopies ?? "" } : d)
        .Select(d => DirectoryLookup.WithNodeName(view, d));

    /// <summary>The volumes of directories whose data is on one node, except those that replicas already mount on several.</summary>
    /// <param name="stored">The services that the stack has now.</param>
    public HashSet<string> VolumesOnOneNode(IEnumerable<Service> stored) =>
    [
        .. stack.DirectoryVolumes.Where(name => StoredVolumes.Find(view, name) is not null)
            .Except(stored.SelectMany(static service => SpreadVolumesOf(service.Spec))),
        .. stack.Directories.Where(static d => d.Kind == Kind.Copy).Select(static d => d.Volume),
    ];

    public void Check(SpecErrors errors)
    {
        HashSet<string> mounted =
            [.. stack.Services.SelectMany(static s => s.Spec?.Task?.Container?.Mounts ?? []).Select(static mount => mount.Source)];
        foreach (ProjectDirectory known in _recorded)
        {
            ProjectDirectory? declared = stack.Directories.FirstOrDefault(d => d.Volume == known.Volume);
            bool isReplaced = declared is null ? mounted.Contains(known.Volume) : !DirectoryLookup.IsSamePlace(known, declared);
            if (isReplaced && declared is not { IsChosen: true })
            {
                errors.Add("directories", DescribeReplaced(known));
            }
        }
        foreach (ProjectDirectory directory in stack.Directories.Where(static d => d.Kind == Kind.Bind))
        {
            string name = UserText.Short(directory.Name);
            errors.AddIf(
                view.Get<Node>(directory.NodeId) is null,
                "directories",
                $"{name} is bound on a node that has left the cluster: restore its files, and deploy with --directory {name}=bind on "
                + $"their node, or with --directory {name}=copy");
            errors.AddIf(
                directory.Path.Length + directory.Name.Length + directory.Volume.Length > MaxChars,
                "directories",
                $"the path of {name} is too long: expected at most {MaxChars} characters with its name");
        }
        foreach (ProjectDirectory directory in stack.Directories.Where(d => !d.IsChosen && WasLeftHalfway(d)))
        {
            string name = UserText.Short(directory.Name);
            errors.Add(
                "directories",
                $"a service still has its data for {name} in the earlier place, as after a failed deployment: "
                + $"choose with --directory {name}=bind or {name}=volume");
        }
        if (Record() is not null && FinalizedRelease.WhyNot(view, Feature.ProjectDirectories, "binding a project's directory") is { } why)
        {
            errors.Add("directories", why);
        }
    }

    /// <summary>Why a deployment cannot start yet; null if it can.</summary>
    public string? FindMissingCopy() => stack.Directories
        .Where(d => d.Kind == Kind.Copy && StoredVolumes.Find(view, d.Volume) is null)
        .Select(static d => $"{UserText.Short(d.Name)} has not been copied: import it into volume {UserText.Short(d.Volume)} first")
        .FirstOrDefault();

    private static IEnumerable<string> SpreadVolumesOf(ServiceSpec spec) => NamedVolumes.HasOneTask(spec) ? []
        : (spec.Task?.Container?.Mounts ?? []).Select(static mount => mount.Source).Except(SkepLabels.Requested(spec).GroupedVolumes);

    private string DescribeReplaced(ProjectDirectory bound)
    {
        string name = scope.AllowsAll ? UserText.Short(bound.Name) : "a directory of the project";
        string path = scope.AllowsAll ? name : "PATH";
        return $"{name} is bound on a node, and this deployment would start without its data. Only an administrator can deploy a bound "
            + "directory, from the project's files and not with swarmctl 0.3 or earlier. To let operators deploy, an administrator "
            + "copies it into a volume, in the project's directory on that node: swarmctl stack rm --detach=false "
            + $"{UserText.Short(stack.Name)}, and then swarmctl stack deploy --directory {path}=copy";
    }

    // The record changes when a deployment starts, and its services one by one.
    private bool WasLeftHalfway(ProjectDirectory directory)
    {
        string source = directory.Kind == Kind.Bind ? directory.Path : directory.Volume;
        IEnumerable<Mount> present =
            from service in stack.Services
            from mount in service.Spec?.Task?.Container?.Mounts ?? []
            where mount.Source == source
            let stored = view.ByName<Service>(service.Spec.Annotations?.Name ?? "")?.Spec
            from had in stored?.Task?.Container?.Mounts ?? []
            where had.Target == mount.Target
            select had;
        return present.Any(had => directory.Kind == Kind.Bind ? had.Source == directory.Volume : had.Type == Mount.Types.Type.Bind);
    }
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Keeps a restored directory and the services that need it on one node, whatever has moved since the backup. Pure.</summary>
/// <param name="restored">The stack as the restore deploys it.</param>
internal sealed class RestoredDirectories(IStoreView view, RestoredStack stack, StackSpec restored)
{
    /// <summary>The node where the stack binds a directory now, or else that of a volume that it needs; null if none is alive.</summary>
    public string? FindLiveNode(BackedUpVolume directory)
    {
        IEnumerable<string?> ofBinds = StackData.ServicesByStack(view)[stack.Name]
            .Where(service => directory.Services.Contains(service.Spec.Annotations.Name))
            .Select(static service => HostBinds.NodeOf(service.Spec));
        IEnumerable<string?> ofVolumes =
            ServicesWith(directory).SelectMany(VolumeGroups.MountedBy).Select(volume => VolumeChecks.FindNode(view, volume));
        return ofBinds.Concat(ofVolumes).FirstOrDefault(nodeId => nodeId is not null && !TaskFacts.IsLost(view.Get<Node>(nodeId)));
    }

    /// <summary>The services that are pinned to a directory now, also under names that the backup does not have.</summary>
    public List<Service> FindWriters(BackedUpVolume directory)
    {
        (List<Service> named, List<Service> newer) = FindPinned(directory);

        // One path can have unrelated data on different nodes.
        if (named.Count > 0)
        {
            return [.. named, .. newer.Where(service => named.Exists(own => HostBinds.NodeOf(own.Spec) == HostBinds.NodeOf(service.Spec)))];
        }
        bool isOnOneNode = newer.DistinctBy(static service => HostBinds.NodeOf(service.Spec)).Count() == 1;
        return isOnOneNode && stack.Manifest.Volumes.Where(stack.IsDirectory).Count(Overlaps) == 1 ? newer : [];

        bool Overlaps(BackedUpVolume other) =>
            HostBinds.IsWithin(other.Path, directory.Path) || HostBinds.IsWithin(directory.Path, other.Path);
    }

    /// <summary>A service that may be the renamed writer of a directory, but is not found as that of any; null if there is none.</summary>
    public (Service Service, string Path)? FindAmbiguousWriter()
    {
        List<BackedUpVolume> directories = [.. stack.Manifest.Volumes.Where(stack.IsDirectory)];
        HashSet<string> found = [.. directories.SelectMany(FindWriters).Select(static service => service.Id)];
        foreach (BackedUpVolume directory in directories)
        {
            (List<Service> named, List<Service> newer) = FindPinned(directory);
            if (named.Count == 0 && newer.Find(service => !found.Contains(service.Id)) is { } ambiguous)
            {
                return (ambiguous, directory.Path);
            }
        }
        return null;
    }

    /// <summary>Removes the constraints that a project's directory gave to services, if it goes to another node now.</summary>
    /// <param name="requested">The ID of the node that the user has chosen, or empty.</param>
    public void UnconstrainMoved(string requested)
    {
        foreach (BackedUpVolume directory in stack.Manifest.Volumes.Where(stack.IsDirectory))
        {
            string target = FindLiveNode(directory) ?? requested;
            foreach (ServiceSpec spec in target.Length > 0 ? ServicesWith(directory) : [])
            {
                StackNodes.Unconstrain(spec, nodeId => nodeId != target && directory.Projects.Any(project => project.NodeId == nodeId));
            }
        }
    }

    /// <summary>Returns the project's directories that are bound now to their volumes, if the backup has those.</summary>
    /// <param name="warnings">Gets what the user must know.</param>
    public void UnbindRestoredAsVolumes(IList<string> warnings)
    {
        IEnumerable<ProjectDirectory> superseded = DirectoryLookup.BoundBy(view, stack.Name)
            .Where(bound => stack.Manifest.Volumes.Any(volume => volume.Name == bound.Volume));
        foreach (ProjectDirectory bound in superseded)
        {
            restored.Directories.Add(new ProjectDirectory { Volume = bound.Volume, Name = bound.Name, IsChosen = true });
            warnings.Add($"{UserText.Short(bound.Name)} is bound now, but returns to volume {UserText.Short(bound.Volume)}, as in the "
                + $"backup. The files in {UserText.Short(bound.Path)} stay on their node, unused");
        }
    }

    private static bool WritesTo(ServiceSpec spec, BackedUpVolume directory) =>
        HostBinds.PathsOf(spec.Task).Exists(bound => HostBinds.IsWithin(bound, directory.Path));

    private static bool MustShareNode(ServiceSpec one, ServiceSpec other) =>
        VolumeGroups.MountedBy(one).Intersect(VolumeGroups.MountedBy(other)).Any()
        || SkepLabels.Requested(one)[SkepLabels.NetworkOf] == other.Annotations.Name
        || SkepLabels.Requested(other)[SkepLabels.NetworkOf] == one.Annotations.Name;

    private static bool Binds(ServiceSpec spec, BackedUpVolume directory) => directory.Services.Contains(spec.Annotations.Name)
        || spec.Task?.Container?.Mounts.Any(mount => directory.Projects.Any(project => project.Path == mount.Source)) == true;

    // The pinned services that the backup names for the directory, and those that write to its path under other names.
    private (List<Service> Named, List<Service> Newer) FindPinned(BackedUpVolume directory)
    {
        List<Service> pinned =
            [.. StackData.ServicesByStack(view)[stack.Name].Where(static service => HostBinds.NodeOf(service.Spec) is not null)];
        List<Service> named = pinned.FindAll(service => directory.Services.Contains(service.Spec.Annotations.Name));
        List<Service> newer = pinned.FindAll(service =>
            !stack.Manifest.Volumes.Any(volume => volume.Services.Contains(service.Spec.Annotations.Name))
            && WritesTo(service.Spec, directory) && !IsRestoredWithOtherData(service));
        return (named, newer);

        bool IsRestoredWithOtherData(Service service) =>
            restored.Services.Any(s => s.Spec.Annotations.Name == service.Spec.Annotations.Name && !WritesTo(s.Spec, directory));
    }

    // Those that bind it, and all that must run beside one of them.
    private List<ServiceSpec> ServicesWith(BackedUpVolume directory)
    {
        List<ServiceSpec> rest = [.. restored.Services.Select(static service => service.Spec)];
        List<ServiceSpec> group = rest.FindAll(spec => Binds(spec, directory));
        rest.RemoveAll(spec => Binds(spec, directory));
        for (int i = 0; i < group.Count; i++)
        {
            ServiceSpec member = group[i];
            group.AddRange(rest.FindAll(spec => MustShareNode(member, spec)));
            rest.RemoveAll(spec => MustShareNode(member, spec));
        }
        return group;
    }
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;

namespace Skep.Manager.Stacks;

/// <summary>
/// Keeps a new service from starting empty in place of a predecessor whose data is in an anonymous volume: the same service
/// under Compose, or under its earlier name. Nothing proves that it is the same, so the user has to name the volume. Pure.
/// </summary>
/// <param name="ofCompose">See <see cref="FoundVolumes.OfCompose"/>. It is read only for a new service.</param>
internal sealed class InheritedVolumes(ResolvedStack stack, LabelScope scope, Lazy<ILookup<string, FoundCopy>> ofCompose)
{
    // The project may be someone else's, and such a caller may neither list nor mount its volumes.
    private const string NeedsClusterRole = "a project of Compose has data for a service with this name: choose another name, or ask an "
        + "operator of the whole cluster to deploy it";

    private readonly HashSet<string> _mounted =
        [.. stack.Services.SelectMany(static s => s.Spec.Task?.Container?.Mounts ?? []).Select(static mount => mount.Source)];

    private readonly List<Service> _leaving = [.. stack.UndeclaredServices.Where(static s => ImageVolumes.Of(s.Spec).Count > 0)];

    /// <summary>Adds an error for each such volume whose path the service does not mount.</summary>
    /// <returns>A warning for each one in whose place it mounts something else.</returns>
    public List<string> Check(ResolvedService service, SpecErrors errors)
    {
        List<string> warnings = [];
        if (service is not { Stored: null, Spec.Task.Container: not null } || !HostBinds.HasOneWriter(service.Spec))
        {
            return warnings;
        }
        List<Inheritance> ofContainers = [.. OfCompose(service).Where(IsUnmounted)];
        if (ofContainers.Count > 0 && !scope.AllowsAll)
        {
            errors.Add("task.container.mounts", NeedsClusterRole, StatusCode.FailedPrecondition);
            return warnings;
        }
        foreach (Inheritance data in OfRenamed(service).Where(IsUnmounted).Concat(ofContainers))
        {
            string path = UserText.Short(data.Path);
            string summary = $"it would start without the data that {data.Owner} has in {path}, an anonymous volume";
            string key = $"{service.Name[(service.Name.LastIndexOf('_') + 1)..]}-{Path.GetFileName(path)}";
            string keep = $"To keep the data, mount \"{key}:{path}\", and declare {key}: {{name: {data.Volume}, external: true}}";
            if (service.Spec.Task.Container.Mounts.Any(mount => TakesPlaceOf(data, mount)))
            {
                warnings.Add($"{summary}. {keep}");
                continue;
            }
            errors.Add("task.container.mounts", $"{summary}. {keep}. {data.StartEmpty}", StatusCode.FailedPrecondition);
        }
        return warnings;

        bool IsUnmounted(Inheritance data) => !_mounted.Contains(data.Volume);
    }

    /// <summary>The warnings for a service that has left the file, about the volumes of its image that none takes over.</summary>
    public IEnumerable<string> LeftBy(Service undeclared) =>
        from kept in ImageVolumes.Of(undeclared.Spec)
        where !_mounted.Contains(kept.Name)
        select $"its data from {UserText.Short(kept.Path)} stays in volume {kept.Name}, which no service of the file mounts";

    // An anonymous volume in the file is the same mount that Compose has kept.
    private static bool TakesPlaceOf(Inheritance data, Mount mount) =>
        mount.Target.TrimEnd('/') == data.Path.TrimEnd('/') && mount is not { Type: Mount.Types.Type.Volume, Source: "" };

    private static bool IsSuccessor(ServiceSpec added, ServiceSpec leaving) =>
        ImageReference.ShareRepository(leaving.Task.Container.Image, added.Task.Container.Image)
        || WrittenData.Of(leaving).Intersect(WrittenData.Of(added)).Any();

    private IEnumerable<Inheritance> OfRenamed(ResolvedService service) =>
        from leaving in _leaving
        where scope.Allows(leaving.Spec.Annotations) && IsSuccessor(service.Spec, leaving.Spec)
        let name = StackObjects.NameOf(leaving)
        from kept in ImageVolumes.Of(leaving.Spec)
        select new Inheritance(kept.Name, kept.Path, $"service {name}", $"To start empty, first run swarmctl service rm {name}");

    private IEnumerable<Inheritance> OfCompose(ResolvedService service) =>
        from copy in ofCompose.Value[service.Name]
        select new Inheritance(
            copy.Disk.Name,
            copy.Disk.Compose.Path,
            $"its container of Compose on node {copy.NodeName}",
            "If it has only a cache or the image's own files, delete it, "
            + $"or add {SkepLabels.Volumes.Name}={SkepLabels.PerNode} to deploy.labels");

    private sealed record Inheritance(string Volume, string Path, string Owner, string StartEmpty);
}

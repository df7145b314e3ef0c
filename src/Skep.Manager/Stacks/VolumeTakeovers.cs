using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;

namespace Skep.Manager.Stacks;

/// <summary>
/// A service that has left the file, and writes to a volume that a declared service is about to write to.
/// </summary>
internal sealed record VolumeTakeover(Service Predecessor, string Volume)
{
    public string PredecessorName => StackObjects.NameOf(Predecessor);
}

/// <summary>Finds the services that must stop before others start. A renamed service is the usual case. Pure.</summary>
/// <param name="undeclared">The stack's services that are not in its file.</param>
internal sealed class VolumeTakeovers(IEnumerable<Service> undeclared, WhySnapshot cluster)
{
    private readonly ILookup<string, Service> _writers = undeclared
        .SelectMany(service => VolumesWrittenBy(service, cluster), static (service, volume) => (Service: service, Volume: volume))
        .ToLookup(static writer => writer.Volume, static writer => writer.Service, StringComparer.Ordinal);

    /// <summary>
    /// The spec with which a predecessor waits for its removal. It keeps its settings, in case the deployment fails.
    /// </summary>
    public static ServiceSpec Stopped(Service predecessor, string successor)
    {
        ServiceSpec spec = predecessor.Spec.Clone();
        spec.Replicated.Replicas = 0;
        spec.Annotations.Labels[StackLabels.StoppedFor] = successor;
        return spec;
    }

    /// <summary>Why the takeover is not possible; null if the deployment can carry it out.</summary>
    public static string? WhyRefused(VolumeTakeover takeover, bool prunes)
    {
        string name = UserText.Short(takeover.PredecessorName);
        string conflict = $"service {name} has left the file, but still writes to volume {takeover.Volume}, and two writers can corrupt it";
        if (takeover.Predecessor.Spec.Replicated is null)
        {
            return $"{conflict}: remove it first with swarmctl service rm {name}";
        }
        return prunes ? null : $"{conflict}: deploy with --prune, which stops {name} first, or declare both services in the file";
    }

    /// <summary>
    /// The predecessors of a declared service, each once. Volumes that it writes to already are shared on purpose.
    /// </summary>
    public List<VolumeTakeover> Of(ResolvedService service)
    {
        return
        [
            .. AddedTo(service).SelectMany(volume => _writers[volume], static (volume, writer) => new VolumeTakeover(writer, volume))
                .DistinctBy(static takeover => takeover.Predecessor.Id),
        ];
    }

    /// <summary>
    /// Why a service may not get a volume that another one gives up in the same deployment, or null. Both stay, so nothing
    /// orders their steps. With different images, they are taken to share files.
    /// </summary>
    public static string? WhyNotHandedOver(ResolvedService service, IEnumerable<ResolvedService> declared)
    {
        List<string> added = [.. AddedTo(service)];
        IEnumerable<string> reasons =
            from other in added.Count > 0 ? declared : []
            from volume in WrittenBy(other.Stored?.Spec).Except(WrittenBy(other.Spec)).Intersect(added)
            where ImageReference.ShareRepository(other.Stored!.Spec.Task.Container.Image, service.Spec.Task.Container.Image)
            select $"service {UserText.Short(other.Name)} writes to volume {volume} until it is updated, and two writers can corrupt it: "
                + $"stop it first with swarmctl service scale {UserText.Short(other.Name)}=0";
        return reasons.FirstOrDefault();
    }

    private static IEnumerable<string> AddedTo(ResolvedService service) => WrittenBy(service.Spec).Except(WrittenBy(service.Stored?.Spec));

    // Volumes by their names, and the directories of a service with one task by their paths.
    private static IEnumerable<string> WrittenBy(ServiceSpec? spec) => NamedVolumes.WrittenBy(spec).Select(static mount => mount.Volume)
        .Concat(spec?.Replicated is { Replicas: 1 } ? HostBinds.PathsOf(spec.Task) : []);

    // Tasks may have an earlier spec, or still be stopping. A job without a schedule writes only while it has one.
    private static IEnumerable<string> VolumesWrittenBy(Service service, WhySnapshot cluster) =>
        cluster.TasksOf(service.Id).Where(static task => !task.HasEnded()).SelectMany(NamedVolumes.WrittenBy)
            .Select(static mount => mount.Volume)
            .Concat(service.Spec.IsJob() && !SkepLabels.Of(service).IsScheduled ? [] : WrittenBy(service.Spec)).Distinct();
}

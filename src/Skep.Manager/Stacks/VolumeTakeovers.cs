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
        IEnumerable<string> added = NamedVolumes.WrittenBy(service.Spec).Select(static mount => mount.Volume)
            .Except(NamedVolumes.WrittenBy(service.Stored?.Spec).Select(static mount => mount.Volume));
        return
        [
            .. added.SelectMany(volume => _writers[volume], static (volume, writer) => new VolumeTakeover(writer, volume))
                .DistinctBy(static takeover => takeover.Predecessor.Id),
        ];
    }

    // Tasks may have an earlier spec, or still be stopping. A job without a schedule writes only while it has one.
    private static IEnumerable<string> VolumesWrittenBy(Service service, WhySnapshot cluster) =>
        cluster.TasksOf(service.Id).Where(static task => !task.HasEnded()).SelectMany(NamedVolumes.WrittenBy)
            .Concat(service.Spec.IsJob() && !SkepLabels.Of(service).IsScheduled ? [] : NamedVolumes.WrittenBy(service.Spec))
            .Select(static mount => mount.Volume).Distinct();
}

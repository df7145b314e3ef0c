using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Scheduling;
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
/// <param name="all">The cluster's services.</param>
internal sealed class VolumeTakeovers(IEnumerable<Service> undeclared, IEnumerable<Service> all, WhySnapshot cluster)
{
    private readonly Lazy<ILookup<string?, Service>> _byNameInFile = new(() => all.ToLookup(static s => NameInFile(s.Spec)));

    private readonly ILookup<string, Service> _writers = undeclared
        .SelectMany(service => DataWrittenBy(service, cluster), static (service, data) => (Service: service, Data: data))
        .ToLookup(static writer => writer.Data, static writer => writer.Service, StringComparer.Ordinal);

    /// <summary>
    /// The spec with which a predecessor waits for its removal. It keeps its settings, in case the deployment fails.
    /// </summary>
    public static ServiceSpec Stopped(Service predecessor, string firstSuccessor, int successors)
    {
        ServiceSpec spec = predecessor.Spec.Clone();
        spec.Replicated.Replicas = 0;
        spec.Annotations.Labels[StackLabels.StoppedFor] = firstSuccessor;
        spec.Annotations.Labels[StackLabels.Successors] = successors.ToString(CultureInfo.InvariantCulture);
        return spec;
    }

    /// <summary>Why the takeover is not possible; null if the deployment can carry it out.</summary>
    public static string? WhyRefused(VolumeTakeover takeover, bool prunes)
    {
        string name = UserText.Short(takeover.PredecessorName);
        string data = WrittenData.Describe(takeover.Volume);
        string conflict = $"service {name} has left the file, but still writes to {data}, and two writers can corrupt it";
        if (takeover.Predecessor.Spec.Replicated is null)
        {
            return $"{conflict}: remove it first with swarmctl service rm {name}";
        }
        return prunes ? null : $"{conflict}: add --prune, which stops {name} first, or declare both services in the file";
    }

    /// <summary>
    /// The predecessors of a declared service, each once. Volumes that it writes to already are shared on purpose.
    /// </summary>
    public List<VolumeTakeover> Of(ResolvedService service)
    {
        IEnumerable<VolumeTakeover> takeovers =
            from added in AddedTo(service)
            from writer in WritersOf(added)
            select new VolumeTakeover(writer, added);
        return [.. takeovers.DistinctBy(static takeover => takeover.Predecessor.Id)];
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
            select $"service {UserText.Short(other.Name)} writes to {WrittenData.Describe(volume)} until it is updated, and two writers "
                + $"can corrupt it: stop it first with swarmctl service scale {UserText.Short(other.Name)}=0";
        return reasons.FirstOrDefault();
    }

    /// <summary>
    /// Why a new service may not start, or null: another stack runs it on the same data, as after renaming a stack.
    /// </summary>
    public string? WhyDuplicate(ResolvedService service)
    {
        if (service.Stored is not null || !HostBinds.HasOneWriter(service.Spec) || NameInFile(service.Spec) is not { } name)
        {
            return null;
        }
        List<(string Data, string Target)> written = [.. WrittenData.Of(service.Spec)];
        IEnumerable<string> reasons =
            from other in written.Count > 0 ? _byNameInFile.Value[name] : []
            from mount in WrittenData.Of(other.Spec).Intersect(written)
            where ImageReference.ShareRepository(other.Spec.Task.Container.Image, service.Spec.Task.Container.Image)
            where !WrittenData.IsDirectory(mount.Data) || MayJoin(service.Spec, other)
            let otherName = UserText.Short(StackObjects.NameOf(other))
            select $"service {otherName} of another stack writes to {WrittenData.Describe(mount.Data)} with the same image and path, "
                + $"and two writers can corrupt it: stop it first with swarmctl service scale {otherName}=0";
        return reasons.FirstOrDefault();
    }

    // A path is another directory on each node.
    private bool MayJoin(ServiceSpec added, Service other) =>
        HostBinds.NodeOf(other.Spec) is { } nodeId && cluster.Nodes.FirstOrDefault(node => node.Id == nodeId) is { } pinned
        && Feasibility.Fits(TaskRequirements.Of(new Service { Spec = added }), new NodeState(pinned), FeasibilityFilters.Constraints);

    private static string? NameInFile(ServiceSpec spec) =>
        StackLabels.StackOf(spec.Annotations) is { } stack && spec.Annotations.Name.StartsWith($"{stack}_", StringComparison.Ordinal)
            ? spec.Annotations.Name[(stack.Length + 1)..]
            : null;

    private static IEnumerable<string> AddedTo(ResolvedService service) => WrittenBy(service.Spec).Except(WrittenBy(service.Stored?.Spec));

    private static IEnumerable<string> WrittenBy(ServiceSpec? spec) => WrittenData.Of(spec).Select(static mount => mount.Data);

    // Tasks may have an earlier spec, or still be stopping. A job without a schedule writes only while it has one.
    private static IEnumerable<string> DataWrittenBy(Service service, WhySnapshot cluster)
    {
        bool countsDirectories = service.Spec.Replicated is { Replicas: <= 1 };
        IEnumerable<string> ofTasks = cluster.TasksOf(service.Id).Where(static task => !task.HasEnded()).SelectMany(WrittenData.Of)
            .Select(static mount => mount.Data).Where(data => countsDirectories || !WrittenData.IsDirectory(data));
        bool startsTasks = !service.Spec.IsJob() || SkepLabels.Of(service).IsScheduled;
        return ofTasks.Concat(startsTasks ? WrittenBy(service.Spec) : []).Distinct();
    }

    private IEnumerable<Service> WritersOf(string data) => WrittenData.IsDirectory(data)
        ? _writers.Where(writers => WrittenData.Overlap(writers.Key, data)).SelectMany(static writers => writers)
        : _writers[data];
}

using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Images;

/// <summary>Finds the images that are in use. Pure.</summary>
/// <param name="pendingSpecs">The specs that deployments have yet to apply.</param>
internal sealed class ImageUses(Func<IStoreLists, IEnumerable<ServiceSpec>> pendingSpecs)
{
    public static ClusterImage? Of(TaskSpec? task) => ClusterImage.Of(task?.Container?.Image);

    public static bool IsLive(SwarmTask task) => task.Status?.State is not > TaskState.Running;

    /// <summary>The services whose present or previous spec has an image.</summary>
    public static ILookup<(string Name, string? Digest), Service> Services(IStoreLists view) => view.List<Service>()
        .SelectMany(
            static s => new[] { Of(s.Spec?.Task), Of(s.PreviousSpec?.Task) }.OfType<ClusterImage>().Select(KeyOf).Distinct(),
            static (service, key) => (service, key))
        .ToLookup(static use => use.key, static use => use.service);

    /// <summary>The images of present, previous and pending specs, of revisions, and of tasks that have not ended.</summary>
    public HashSet<(string Name, string? Digest)> All(IStoreLists view) =>
    [
        .. view.List<Service>().SelectMany(static s => new[] { s.Spec, s.PreviousSpec }).Concat(pendingSpecs(view))
            .Concat(ServiceRevisions.AllSpecs(view))
            .Select(static spec => spec?.Task).Concat(view.List<SwarmTask>().Where(IsLive).Select(static t => t.Spec))
            .Select(static task => task?.Container?.Image).Where(ClusterImage.Is).Distinct()
            .Select(ClusterImage.Of).OfType<ClusterImage>().Select(KeyOf),
    ];

    private static (string Name, string? Digest) KeyOf(ClusterImage image) => (image.Name, image.Digest);
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>
/// The images and the managers that have them. It comes from the managers' disks and is never stored, so it is also true after a change
/// of leader and after a restore.
/// </summary>
internal sealed class ImageCensus(List<StoredImageName> names, Dictionary<string, StoredImage> images, ManagerBlobs[] managers)
{
    // Longer than the restart of a manager, and than the copying of a large image.
    private static readonly TimeSpan LossDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CopyDelay = TimeSpan.FromMinutes(15);

    public IReadOnlyList<StoredImageName> Names => names;

    public IReadOnlyDictionary<string, StoredImage> Images => images;

    /// <summary>The images with fewer copies than a push makes, including the unavailable ones.</summary>
    public int UnderReplicatedCount => images.Values.Count(image => CopiesOf(image) < WantedCopies);

    public int UnavailableCount => images.Values.Count(IsUnavailable);

    // The digests of the services' present specs.
    private HashSet<string?> Deployed { get; init; } = [];

    // A package's images are named catalog/PACKAGE, or are below that.
    private ILookup<string, string> PackagesByDigest => field ??= names
        .Where(static name => name.Name.StartsWith("catalog/", StringComparison.Ordinal))
        .SelectMany(static name => name.Tags.Select(tag => (tag.Digest, Package: name.Name.Split('/')[1])))
        .ToLookup(static entry => entry.Digest, static entry => entry.Package);

    private int WantedCopies => CopiesWanted(managers.Select(static m => m.Manager));

    /// <summary>Two copies, or one if only one voting manager stays.</summary>
    public static int CopiesWanted(IEnumerable<ImageManager> managers) =>
        Math.Clamp(managers.Count(static m => m.IsVoter && m.IsStaying), 1, 2);

    public static async Task<ImageCensus> TakeAsync(ClusterStore store, IImagePeers peers, BlobStore own, CancellationToken ct)
    {
        // The records are read first: blobs are on disk before their image is committed.
        IStoreLists all = store.CaptureLists();
        ManagerBlobs[] managers = StoredImages.Any(all) || own.IsDiskFull ? await ManagerBlobs.ReadAsync(peers, own, ct) : [];
        HashSet<string?> deployed = [.. all.List<Service>().Select(static s => ImageUses.Of(s.Spec?.Task)?.Digest)];
        return await Task.Run(
            () => new ImageCensus(StoredImages.Names(all), StoredImages.Images(all), managers) { Deployed = deployed }, ct);
    }

    public int CopiesOf(StoredImage image) => managers.Count(m => m.Has(image));

    /// <summary>Whether a blob is on no manager that responds.</summary>
    public bool IsUnavailable(StoredImage image) => !StoredImages.BlobsOf(image).All(blob => managers.Any(m => m.Has(blob)));

    /// <summary>What is wrong with an image's copies, and the fix; null if there are enough.</summary>
    public (string Cause, string Fix)? ProblemOf(StoredImage image)
    {
        if (IsUnavailable(image))
        {
            string silent = string.Join(", ", managers.Where(static m => m.IsSilent).Select(static m => m.Manager.Name));
            return silent.Length == 0
                ? ("no manager has all its blobs", HowToPushAgain(image))
                : ("no manager that responds has all its blobs", $"start {silent}, or {HowToPushAgain(image)}");
        }
        if (CopiesOf(image) is var copies && copies >= WantedCopies)
        {
            return null;
        }
        ManagerBlobs lacking = managers.Where(m => !m.Has(image)).MaxBy(static m => m.Manager.IsStaying)!;
        string name = lacking.Manager.Name;
        return (
            $"it has {copies} of {WantedCopies} copies",
            lacking.IsEarlierRelease ? $"upgrade {name}, whose release stores no images"
            : lacking.IsSilent ? $"start {name}, which does not respond"
            : lacking.Inventory!.IsDiskFull ? $"free up disk space on {name}"
            : $"wait for {name} to fetch it");
    }

    /// <summary>The needed blobs that no staying manager is known to have.</summary>
    public HashSet<string> BlobsWithoutStayingCopy() =>
        [.. images.Values.SelectMany(StoredImages.BlobsOf).Where(blob => !managers.Any(m => m.Manager.IsStaying && m.Has(blob)))];

    /// <summary>The needed blobs of which the staying managers are known to have fewer copies than a push makes.</summary>
    public IEnumerable<string> UnderReplicatedBlobs() => images.Values.SelectMany(StoredImages.BlobsOf)
        .Where(blob => managers.Count(m => m.Manager.IsStaying && m.Has(blob)) < WantedCopies);

    /// <summary>Why a manager that is being demoted must stay for now; null if it may leave.</summary>
    public string? WhyNeeded(string nodeId) =>
        managers.FirstOrDefault(m => m.Manager.NodeId == nodeId) is { } leaver && BlobsWithoutStayingCopy().Any(leaver.Has)
            ? $"manager {leaver.Manager.Name} has the last copy of an image, so its demotion waits until another manager has fetched it: "
                + "see swarmctl image ls"
            : null;

    /// <summary>The problems of the managers, then those of the images, the unavailable ones first.</summary>
    public List<Problem> FindProblems()
    {
        IEnumerable<Problem> ofImages =
            from name in names
            from entry in name.Tags
            let image = images[entry.Digest]
            let problem = ProblemOf(image)
            where problem is not null

            // Nobody can push an earlier revision's image that has lost its tag. A rollback to it names the problem.
            where entry.Tag.Length > 0 || Deployed.Contains(entry.Digest) || !IsUnavailable(image)
            orderby IsUnavailable(image) descending, name.Name, entry.Tag
            let version = entry.Tag.Length > 0 ? ":" + entry.Tag : "@" + entry.Digest
            let isNeeded = IsUnavailable(image) && Deployed.Contains(entry.Digest)
            select Describe(name.Name + version, $"{name.Name}{version}: {problem.Value.Cause}: {problem.Value.Fix}", isNeeded);
        IEnumerable<Problem> ofManagers =
            from manager in managers
            from text in ProblemsOf(manager)
            select Describe(manager.Manager.Name, text, isCritical: false);
        return [.. ofManagers, .. ofImages];
    }

    private static Problem Describe(string subject, string text, bool isCritical) =>
        new(ProblemKinds.Image, subject, Problem.CriticalIf(isCritical), isCritical ? LossDelay : CopyDelay, () =>
            new(subject, text, "See swarmctl image ls", "managers") { Detail = text })
        {
            IsReported = true,
        };

    private IEnumerable<string> ProblemsOf(ManagerBlobs manager)
    {
        string name = manager.Manager.Name;
        if (manager.Inventory is { IsDiskFull: true })
        {
            yield return $"the disk of {name} is too full for images: free up space, or remove images with swarmctl image rm";
        }
        if (manager.Inventory is { CorruptBlobs: > 0 and var count })
        {
            yield return $"{name} has {UserText.Count(count, "corrupt blob")}: it fetches sound copies if another manager has them";
        }
        if (!manager.Manager.IsStaying && WhyNeeded(manager.Manager.NodeId) is { } why)
        {
            yield return why;
        }
    }

    // Nobody has a package's image on their own machine.
    private string HowToPushAgain(StoredImage image) => PackagesByDigest[image.Digest].FirstOrDefault() is { } package
        ? $"build it again with swarmctl catalog build {package}, and then run swarmctl catalog upgrade STACK"
        : "push it again with swarmctl image push";
}

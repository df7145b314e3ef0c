using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>The records of the cluster's images in the store. An image exists as long as a name has it.</summary>
internal static class StoredImages
{
    private const string ImageKind = "skep.image.v1";

    private static readonly StoredKind<StoredImage> ImageRecords = new(ImageKind, StoredImage.Parser);

    public static List<StoredImageName> Names(IStoreLists view) => [.. SharedKinds.ImageNames.All(view).Select(static n => n.Value)];

    public static Dictionary<string, StoredImage> Images(IStoreLists view) =>
        ImageRecords.All(view).ToDictionary(static i => i.Value.Digest, static i => i.Value);

    public static bool Any(IStoreLists view) => view.ResourcesOfKind(ImageKind).Any();

    public static bool IsImage(StoreChange change) => change.Object is Resource { Kind: ImageKind };

    public static StoredImageName? FindName(IStoreView view, string name) =>
        SharedKinds.ImageNames.Find(view, SharedKinds.KeyOfImageName(name));

    public static StoredImage? FindImage(IStoreView view, string digest) => ImageRecords.Find(view, digest);

    /// <summary>The config and the layers, each once.</summary>
    public static IEnumerable<string> BlobsOf(StoredImage image) => image.LayerDigests.Append(image.Digest).Distinct();

    public static HashSet<string> AllBlobs(IStoreLists view) => [.. Images(view).Values.SelectMany(BlobsOf)];

    /// <summary>The entry that a reference means: by its digest if it has one, or else by its tag.</summary>
    public static StoredImageTag? EntryOf(StoredImageName? name, ClusterImage reference) =>
        name?.Tags.FirstOrDefault(t => reference.Digest is null ? t.Tag == reference.Tag : t.Digest == reference.Digest);

    /// <summary>Whether a service with these labels may use the images of a name.</summary>
    public static bool MayUse(StoredImageName name, IDictionary<string, string>? labels) =>
        name.Labels.All(l => labels is not null && labels.TryGetValue(l.Key, out string? value) && value == l.Value);

    /// <summary>Throws if a tag would exceed a limit. The digest may be unknown.</summary>
    public static void CheckCapacity(IStoreView view, StoredImageName name, string tag, string digest)
    {
        bool addsEntry = !name.Tags.Any(t => t.Digest == digest && (t.Tag == tag || t.Tag.Length == 0));
        string? exceeded =
            name.Tags.Count == 0 && view.ResourcesOfKind(SharedKinds.ImageName).Count() >= ImageLimits.MaxNames
                ? $"the cluster has {ImageLimits.MaxNames} image names"
            : addsEntry && name.Tags.Count >= ImageLimits.MaxTagsPerName
                ? $"{name.Name} has {ImageLimits.MaxTagsPerName} tags and recently replaced images"
            : FindImage(view, digest) is null && view.ResourcesOfKind(ImageKind).Count() >= ImageLimits.MaxImages
                ? $"the cluster has {ImageLimits.MaxImages} images"
            : null;
        if (exceeded is not null)
        {
            throw new RpcException(new(StatusCode.ResourceExhausted, $"{exceeded}, the limit: remove some with swarmctl image rm"));
        }
    }

    /// <summary>Points a tag to an image. The tag's previous image stays until it is collected.</summary>
    public static void Tag(WriteTransaction tx, StoredImageName name, string tag, StoredImage image, Timestamp now)
    {
        CheckCapacity(tx, name, tag, image.Digest);
        Untag(name, tag);
        if (name.Tags.FirstOrDefault(t => t.Digest == image.Digest && t.Tag.Length == 0) is { } untagged)
        {
            name.Tags.Remove(untagged);
        }
        name.Tags.Add(new StoredImageTag { Tag = tag, Digest = image.Digest, PushedAt = now });
        SharedKinds.ImageNames.Put(tx, SharedKinds.KeyOfImageName(name.Name), name);
        ImageRecords.Put(tx, image.Digest, image);
    }

    /// <summary>Removes a tag from a name, but keeps its image. <see cref="Save"/> stores the result.</summary>
    public static void Untag(StoredImageName name, string tag)
    {
        if (name.Tags.FirstOrDefault(t => t.Tag == tag) is not { } entry)
        {
            return;
        }
        name.Tags.Remove(entry);
        if (!name.Tags.Any(t => t.Digest == entry.Digest))
        {
            name.Tags.Add(new StoredImageTag { Digest = entry.Digest, PushedAt = entry.PushedAt });
        }
    }

    /// <summary>Stores a name without some of its untagged images, and removes those images that no other name has.</summary>
    public static void Save(WriteTransaction tx, StoredImageName name, IReadOnlyCollection<string> droppedDigests)
    {
        foreach (StoredImageTag entry in name.Tags.Where(t => t.Tag.Length == 0 && droppedDigests.Contains(t.Digest)).ToList())
        {
            name.Tags.Remove(entry);
        }
        if (name.Tags.Count == 0)
        {
            SharedKinds.ImageNames.Remove(tx, SharedKinds.KeyOfImageName(name.Name));
        }
        else
        {
            SharedKinds.ImageNames.Put(tx, SharedKinds.KeyOfImageName(name.Name), name);
        }
        IEnumerable<StoredImageName> others = Names(tx).Where(other => other.Name != name.Name);
        foreach (string digest in droppedDigests.Except(others.Append(name).SelectMany(static n => n.Tags, static (_, t) => t.Digest)))
        {
            ImageRecords.Remove(tx, digest);
        }
    }
}

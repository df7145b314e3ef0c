using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>
/// What a caller whose role is bound to labels may push. The leader checks this in the transaction that writes, so no other push can come
/// between the check and the write. Such a caller must upload each blob that is not in an image of theirs, so a digest opens no layer.
/// </summary>
internal sealed class PushAccess(TimeProvider time)
{
    private const int MaxUploadsPerScope = 2_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Scope, string Digest), long> _uploadedAt = [];

    /// <summary>Reads <c>NAME:TAG</c>.</summary>
    public static ClusterImage ParseName(string name) => ClusterImage.Named(name) is { Digest: null } image ? image : throw Refusal.Invalid(
        $"invalid image name {UserText.Quote(UserText.Short(name))}: expected NAME:TAG in lower case, without a digest, such as web:1");

    /// <summary>Whether a caller may see a name.</summary>
    public static bool Sees(LabelScope scope, StoredImageName name) => name.Labels.Count == 0 || scope.Allows(AnnotationsOf(name));

    /// <summary>The stored name of a push, or the new one.</summary>
    public static StoredImageName NameOf(IStoreView view, ClusterImage image, PushImageRequest request)
    {
        StoredImageName name = StoredImages.FindName(view, image.Name) ?? new() { Name = image.Name, Labels = { request.Labels } };
        Require(name, request.AnyLabel);
        return name;
    }

    public static void Require(StoredImageName name, IReadOnlyCollection<string> anyLabel)
    {
        if (!new LabelScope(anyLabel).Allows(AnnotationsOf(name)))
        {
            throw Refusal.Denied(name.Tags.Count == 0
                ? $"the new image name {name.Name} needs one of your labels: {string.Join(", ", anyLabel)}"
                : $"the image name {name.Name} needs the operator role for one of its labels, or for the whole cluster");
        }
    }

    /// <summary>Notes that a caller has sent a blob's content.</summary>
    public void NoteUpload(PushImageRequest request, string digest)
    {
        if (request.AnyLabel.Count == 0)
        {
            return;
        }
        string scope = ScopeOf(request);
        lock (_gate)
        {
            _uploadedAt[(scope, digest)] = time.GetTimestamp();
            IEnumerable<(string, string)> surplus = _uploadedAt.Where(u => u.Key.Scope == scope).OrderByDescending(static u => u.Value)
                .Skip(MaxUploadsPerScope).Concat(_uploadedAt.Where(u => IsExpired(u.Value))).Select(static u => u.Key);
            surplus.ToList().ForEach(key => _uploadedAt.Remove(key));
        }
    }

    /// <summary>The blobs that a caller must upload even if the cluster has them. The caller's uploads of the others are renewed.</summary>
    public List<string> Unproven(IStoreLists view, PushImageRequest request, IEnumerable<string> digests)
    {
        var labels = new LabelScope(request.AnyLabel);
        if (labels.AllowsAll)
        {
            return [];
        }
        Dictionary<string, StoredImage> images = StoredImages.Images(view);
        IEnumerable<string> visible = StoredImages.Names(view).Where(name => Sees(labels, name)).SelectMany(static name => name.Tags)
            .SelectMany(tag => StoredImages.BlobsOf(images[tag.Digest]));
        List<string> hidden = [.. digests.Except(visible)];
        string scope = ScopeOf(request);
        lock (_gate)
        {
            return hidden.FindAll(digest => !TryRenew((scope, digest)));
        }
    }

    private static Annotations AnnotationsOf(StoredImageName name) => new() { Labels = { name.Labels } };

    private static string ScopeOf(PushImageRequest request) => string.Join('\n', request.AnyLabel.Order(StringComparer.Ordinal));

    private bool IsExpired(long at) => time.GetElapsedTime(at) > ImageLimits.PushLease;

    private bool TryRenew((string, string) key)
    {
        bool isValid = _uploadedAt.TryGetValue(key, out long at) && !IsExpired(at);
        if (isValid)
        {
            _uploadedAt[key] = time.GetTimestamp();
        }
        return isValid;
    }
}

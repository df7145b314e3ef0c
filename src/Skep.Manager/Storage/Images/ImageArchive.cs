using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>
/// The cluster's images in a backup. The archive has their blobs in the order of <see cref="BlobsOf"/>. A blob is a sequence of
/// <see cref="BlobChunk"/> messages, each after its length as 4 big-endian bytes, and ends with the length 0.
/// </summary>
internal sealed class ImageArchive(ImageParts parts)
{
    private const int LengthBytes = 4, MaxMessageBytes = 2 * ImageLimits.MaxChunkBytes;

    /// <summary>The cluster's images that some services use.</summary>
    /// <exception cref="IOException">One is gone.</exception>
    public static List<BackedUpImage> UsedBy(IStoreView view, IEnumerable<ServiceSpec> specs) =>
    [
        .. specs.Select(static spec => ClusterImage.Of(spec.Task?.Container?.Image)).OfType<ClusterImage>()
            .DistinctBy(static used => (used.Name, used.Digest)).Select(used => Describe(view, used)),
    ];

    public async Task WriteAsync(IEnumerable<BackedUpImage> images, Stream output, CancellationToken ct)
    {
        byte[] length = new byte[LengthBytes];
        foreach (string digest in BlobsOf(images))
        {
            await foreach (BlobChunk chunk in parts.Blobs.ReadAsync(digest, ct))
            {
                byte[] message = chunk.ToByteArray();
                BinaryPrimitives.WriteInt32BigEndian(length, message.Length);
                if (message.Length > 0)
                {
                    await output.WriteAsync(length, ct);
                    await output.WriteAsync(message, ct);
                }
            }
            await output.WriteAsync(new byte[LengthBytes], ct);
        }
    }

    /// <summary>Whether the cluster lacks one of the images, or this manager one of their blobs.</summary>
    public async Task<bool> IsNeededAsync(IReadOnlyList<BackedUpImage> images) =>
        images.Count > 0 && ((await parts.Blobs.LeaseAsync(BlobsOf(images))).Count > 0 || !images.All(IsRecorded));

    /// <param name="anyLabel">The labels of the caller's roles, as in a push.</param>
    public async Task RestoreAsync(IReadOnlyList<BackedUpImage> images, IReadOnlyList<string> anyLabel, Stream input, CancellationToken ct)
    {
        foreach (string digest in BlobsOf(images))
        {
            await parts.Blobs.WriteAsync(digest, token => ReadBlobAsync(input, token), ct);
        }
        await input.CopyToAsync(Stream.Null, ct);
        foreach (BackedUpImage image in images.Where(image => !IsRecorded(image)))
        {
            if (await parts.Blobs.LeaseAsync(BlobsOf(images)) is [var expired, ..])
            {
                throw new IOException($"blob {expired} was deleted before its image was complete; repeat the restore");
            }
            await new ImagePusher(parts).RestoreAsync(image, anyLabel, ct);
        }
    }

    private static IEnumerable<string> BlobsOf(IEnumerable<BackedUpImage> images) =>
        images.SelectMany(static backedUp => StoredImages.BlobsOf(backedUp.Image)).Distinct();

    private static BackedUpImage Describe(IStoreView view, ClusterImage used) =>
        StoredImages.FindName(view, used.Name) is { } name && StoredImages.FindImage(view, used.Digest ?? "") is { } image
            ? new() { Name = used.Name, Tag = used.Tag, Labels = { name.Labels }, Image = image }
            : throw new IOException($"image {used.Name}:{used.Tag} is not in the cluster any more; deploy the stack again");

    private static async IAsyncEnumerable<BlobChunk> ReadBlobAsync(Stream input, [EnumeratorCancellation] CancellationToken ct)
    {
        byte[] length = new byte[LengthBytes];
        while (true)
        {
            await input.ReadExactlyAsync(length, ct);
            uint size = BinaryPrimitives.ReadUInt32BigEndian(length);
            if (size == 0)
            {
                yield break;
            }
            byte[] message = size <= MaxMessageBytes ? new byte[size] : throw new InvalidDataException($"a part has {size} bytes");
            await input.ReadExactlyAsync(message, ct);
            yield return BlobChunk.Parser.ParseFrom(message);
        }
    }

    private bool IsRecorded(BackedUpImage backedUp) =>
        parts.Store.Read(view => StoredImages.FindName(view, backedUp.Name))?.Tags.Any(tag => tag.Digest == backedUp.Image.Digest) == true;
}

using System.Runtime.CompilerServices;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using ZstdSharp;

namespace Skep.Manager.Images;

/// <summary>The three steps of a push, on the leader.</summary>
internal sealed class ImagePusher(ImageParts parts)
{
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromMinutes(1);

    private readonly PushAccess _access = new(parts.Time);
    private readonly TransferSlots _uploads = new(ImageLimits.MaxUploads, "uploads", parts.Time);
    private readonly TransferSlots _finishes = new(ImageLimits.MaxFinishes, "pushes", parts.Time);

    /// <summary>Returns the blobs that must be uploaded, and leases the others.</summary>
    public Task<List<string>> StartAsync(PushImageRequest request)
    {
        Admit(request);
        return MissingAsync(request);
    }

    public async Task UploadAsync(IAsyncStreamReader<BlobUpload> messages, CancellationToken ct)
    {
        BlobUpload first = await FirstAsync(messages, ct);
        PushImageRequest request = first.Image ?? throw Refusal.Invalid("the first message of an upload must name the image");
        Admit(request);
        string digest = Digests.Checked(first.Digest);
        using TransferSlots.Slot slot = await _uploads.TakeAsync(ct);
        try
        {
            await parts.Blobs.WriteAsync(digest, token => ChunksAsync(first, messages, token), ct);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            ImageLog.UploadFailed(parts.Logger, digest, e is RpcException error ? error.Status.Detail : "the client disconnected");
            throw;
        }
        _access.NoteUpload(request, digest);
        await MissingAsync(request);
    }

    /// <summary>Makes the second copy, and commits the tag.</summary>
    public async Task<(StoredImageName Name, ClusterImage Pinned)> FinishAsync(PushImageRequest request, CancellationToken ct)
    {
        ClusterImage image = Admit(request) with { Digest = Digests.Checked(request.Digest) };
        using TransferSlots.Slot slot = await _finishes.TakeAsync(ct);
        using var timeout = new CancellationTokenSource(ImageLimits.FinishTimeout, parts.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        long started = parts.Time.GetTimestamp();
        await RequireBlobsAsync(request);
        StoredImage record = await DescribeAsync(request, ct);
        string? failure = await CopyAsync(BlobsOf(request), ending.Token);
        ct.ThrowIfCancellationRequested();

        // Sending the blobs may have found one of them corrupt.
        await RequireBlobsAsync(request);
        if (failure is not null)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"image {image.Name}:{image.Tag} was not stored, because {failure}"));
        }
        StoredImageName? name = null;
        await parts.WriteAsync(
            tx =>
            {
                // The other manager's leases must outlast the commit, even if this process was paused.
                if (parts.Time.GetElapsedTime(started) > ImageLimits.PushLease / 2)
                {
                    throw Refusal.Precondition("the push took too long: start it again");
                }
                name = PushAccess.NameOf(tx, image, request);
                StoredImages.Tag(tx, name, image.Tag, record, Timestamp.FromDateTimeOffset(parts.Time.GetUtcNow()));
            },
            ct);
        return (name!, image);
    }

    /// <summary>Records an image from a backup, whose blobs the leader has leased. A tag that exists keeps its image.</summary>
    public async Task RestoreAsync(BackedUpImage backedUp, IEnumerable<string> anyLabel, CancellationToken ct)
    {
        var request = new PushImageRequest { Labels = { backedUp.Labels }, AnyLabel = { anyLabel } };
        var image = new ClusterImage(backedUp.Name, backedUp.Tag, null);
        using var timeout = new CancellationTokenSource(ImageLimits.PushLease / 2, parts.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        if (await CopyAsync([.. StoredImages.BlobsOf(backedUp.Image)], ending.Token) is { } failure)
        {
            throw new IOException($"image {image.Name}:{image.Tag} was not stored, because {failure}");
        }
        await parts.WriteAsync(
            tx =>
            {
                StoredImageName name = PushAccess.NameOf(tx, image, request);
                string tag = name.Tags.Any(entry => entry.Tag == image.Tag) ? "" : image.Tag;
                StoredImages.Tag(tx, name, tag, backedUp.Image, Timestamp.FromDateTimeOffset(parts.Time.GetUtcNow()));
            },
            ct);
    }

    private static List<string> BlobsOf(PushImageRequest request) =>
        [.. request.LayerDigests.Concat(request.Digest.Length > 0 ? [request.Digest] : []).Distinct()];

    private ClusterImage Admit(PushImageRequest request)
    {
        ClusterImage image = PushAccess.ParseName(request.Name);
        if (request.LayerDigests.Count > ImageLimits.MaxLayers)
        {
            throw Refusal.Invalid($"the image has {request.LayerDigests.Count} layers: expected at most {ImageLimits.MaxLayers}");
        }
        if (request.Labels.Count > ImageLimits.MaxLabels
            || request.Labels.Any(static l => l.Key.Length == 0 || l.Key.Length + l.Value.Length > ImageLimits.MaxLabelChars))
        {
            throw Refusal.Invalid(
                $"expected at most {ImageLimits.MaxLabels} labels, each with a key and at most {ImageLimits.MaxLabelChars} characters");
        }
        foreach (string digest in BlobsOf(request))
        {
            Digests.Checked(digest);
        }
        return parts.Store.Read(view =>
        {
            StoredImages.CheckCapacity(view, PushAccess.NameOf(view, image, request), image.Tag, request.Digest);
            return image;
        });
    }

    // It also renews the leases of the push's blobs.
    private async Task<List<string>> MissingAsync(PushImageRequest request)
    {
        List<string> blobs = BlobsOf(request);
        List<string> unproven = await Task.Run(() => _access.Unproven(parts.Store.CaptureLists(), request, blobs));
        List<string> absent = await parts.Blobs.LeaseAsync(blobs.Except(unproven));
        return blobs.FindAll(digest => unproven.Contains(digest) || absent.Contains(digest));
    }

    private async Task RequireBlobsAsync(PushImageRequest request)
    {
        if (await MissingAsync(request) is [var digest, ..])
        {
            throw Refusal.Precondition($"the leader does not have blob {digest}: start the push again");
        }
    }

    private async Task<BlobUpload> FirstAsync(IAsyncStreamReader<BlobUpload> messages, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(ImageLimits.StallTimeout, parts.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return await messages.MoveNext(ending.Token) ? messages.Current : throw Refusal.Invalid("the upload has no message");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "the upload stalled before its first message"));
        }
    }

    private async IAsyncEnumerable<BlobChunk> ChunksAsync(
        BlobUpload first, IAsyncStreamReader<BlobUpload> messages, [EnumeratorCancellation] CancellationToken ct)
    {
        yield return new() { SizeBytes = first.SizeBytes, Data = first.Data };
        for (long renewed = parts.Time.GetTimestamp(); await messages.MoveNext(ct);)
        {
            yield return new() { Data = messages.Current.Data };
            if (parts.Time.GetElapsedTime(renewed) > RenewalPeriod)
            {
                renewed = parts.Time.GetTimestamp();
                await MissingAsync(first.Image);
            }
        }
    }

    private async Task<StoredImage> DescribeAsync(PushImageRequest request, CancellationToken ct)
    {
        try
        {
            StoredImage image = ImageConfig.Parse(await ReadConfigAsync(request.Digest, ct), request.Digest, request.LayerDigests);
            foreach (string layer in request.LayerDigests)
            {
                image.SizeBytes += (await parts.Blobs.ReadAsync(layer, ct).FirstAsync(ct)).SizeBytes;
            }
            return image;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.DataLoss or StatusCode.NotFound)
        {
            throw Refusal.Precondition($"{e.Status.Detail}; start the push again");
        }
    }

    private async Task<byte[]> ReadConfigAsync(string digest, CancellationToken ct)
    {
        using var compressed = new MemoryStream();
        byte[]? config = null;
        await foreach (BlobChunk chunk in parts.Blobs.ReadAsync(digest, ct))
        {
            config ??= chunk.SizeBytes <= ImageLimits.MaxConfigBytes ? new byte[chunk.SizeBytes] : throw Refusal.Invalid(
                $"the image's config has {chunk.SizeBytes} bytes: expected at most {ImageLimits.MaxConfigBytes >> 20} MiB");
            chunk.Data.WriteTo(compressed);
        }
        using var zstd = new Decompressor();
        zstd.Unwrap(compressed.ToArray(), config);
        return config!;
    }

    /// <summary>Asks all other managers to fetch the blobs, and waits for as many as are needed.</summary>
    /// <returns>Why there are too few copies, or null.</returns>
    private async Task<string?> CopyAsync(List<string> digests, CancellationToken ct)
    {
        IReadOnlyList<ImageManager> managers = parts.Peers.Managers();
        int needed = ImageCensus.CopiesWanted(managers) - (managers.Any(m => m.NodeId == parts.Peers.SelfId && !m.IsStaying) ? 0 : 1);
        List<string> reasons = [];
        using var others = CancellationTokenSource.CreateLinkedTokenSource(ct);
        List<Task<string?>> copies =
        [
            .. managers.Where(m => needed > 0 && m.IsStaying && m.NodeId != parts.Peers.SelfId)
                .Select(m => CopyAsync(m, digests, others.Token)),
        ];
        await foreach (Task<string?> copy in Task.WhenEach(copies))
        {
            if (await copy is { } reason)
            {
                reasons.Add(reason);
            }
            else if (--needed == 0)
            {
                await others.CancelAsync();
            }
        }
        return needed <= 0 ? null : $"too few managers could store a copy ({string.Join("; ", reasons.Order(StringComparer.Ordinal))})";
    }

    private async Task<string?> CopyAsync(ImageManager manager, List<string> digests, CancellationToken ct)
    {
        try
        {
            // This has a short timeout, so a frozen manager is found early.
            await parts.Peers.InventoryAsync(manager, ct);
            await parts.Peers.ReplicateAsync(manager, digests, ct);
            return null;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && ct.IsCancellationRequested)
        {
            return $"{manager.Name}: not finished after {GoDuration.Format(ImageLimits.FinishTimeout)}; push again to continue";
        }
        catch (RpcException e)
        {
            return $"{manager.Name}: " + e.StatusCode switch
            {
                StatusCode.Unimplemented => "its release stores no images; upgrade it",
                StatusCode.DeadlineExceeded => "it does not respond",
                _ => e.Status.Detail,
            };
        }
    }
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>Sends blobs from this manager's disk to other managers, and to nodes that have a task with the image.</summary>
public sealed class ImageBlobsService : ImageBlobs.ImageBlobsBase
{
    private readonly ImageParts _parts;

    // Separate, so that a large deployment does not delay replication.
    private readonly TransferSlots _toManagers;
    private readonly TransferSlots _toAgents;

    internal ImageBlobsService(ImageParts parts) => (_parts, _toManagers, _toAgents) =
        (parts, new(ImageLimits.MaxFetches, "downloads", parts.Time), new(ImageLimits.MaxFetches, "downloads", parts.Time));

    public override async Task Fetch(FetchBlobRequest request, IServerStreamWriter<BlobChunk> responseStream, ServerCallContext context)
    {
        CancellationToken ct = context.CancellationToken;
        Digests.Checked(request.Digest);
        CallerIdentity caller = context.Caller();
        if (!caller.IsManager)
        {
            await RequireTaskAsync(caller.NodeId, request, ct);
        }
        using TransferSlots.Slot slot = await (caller.IsManager ? _toManagers : _toAgents).TakeAsync(ct);
        using var stall = new CancellationTokenSource(ImageLimits.StallTimeout, _parts.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, stall.Token);
        try
        {
            await foreach (BlobChunk chunk in _parts.Blobs.ReadAsync(request.Digest, ct))
            {
                await responseStream.WriteAsync(chunk, ending.Token);
                stall.CancelAfter(ImageLimits.StallTimeout);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, $"the download of blob {request.Digest} stalled"));
        }
    }

    // The labels are checked again, because a leader of an earlier release admits any image.
    private static bool HasTask(IStoreView view, string nodeId, FetchBlobRequest request) =>
        StoredImages.FindImage(view, request.ImageDigest) is { } image && StoredImages.BlobsOf(image).Contains(request.Digest)
        && view.TasksByNode(nodeId).Any(task => ImageUses.IsLive(task) && task.Spec?.Container?.Image is { } reference
            && reference.EndsWith("@" + image.Digest, StringComparison.Ordinal)
            && ImagePins.Resolve(view, reference, task.ServiceAnnotations?.Labels) is not null);

    private async Task RequireTaskAsync(string nodeId, FetchBlobRequest request, CancellationToken ct)
    {
        if (_parts.Store.Read(view => HasTask(view, nodeId, request)))
        {
            return;
        }
        if (!await _parts.Peers.TryCatchUpAsync(ct))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager has no leader, and does not know the task: try again"));
        }
        if (!_parts.Store.Read(view => HasTask(view, nodeId, request)))
        {
            throw Refusal.Denied($"the cluster has no image with blob {request.Digest} that a task on this node may use");
        }
    }
}

using Grpc.Core;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>The calls with which managers count and make copies.</summary>
public sealed class ImageReplicasService : ImageReplicas.ImageReplicasBase
{
    private readonly ImageParts _parts;

    internal ImageReplicasService(ImageParts parts) => _parts = parts;

    public override Task<BlobInventory> Inventory(BlobInventoryRequest request, ServerCallContext context)
    {
        RequireSelf(request.NodeId);
        return _parts.Blobs.InventoryAsync();
    }

    public override async Task<ReplicateBlobsResponse> Replicate(ReplicateBlobsRequest request, ServerCallContext context)
    {
        RequireSelf(request.NodeId);
        if (request.Digests.Count > ImageLimits.MaxLayers + 1)
        {
            throw Refusal.Invalid($"expected at most {ImageLimits.MaxLayers + 1} digests");
        }
        await _parts.Replicator.EnsureAsync(request.Digests, _parts.Stopping, context.CancellationToken);
        return new();
    }

    public override async Task<BlobDigests> FindLastCopies(BlobDigests request, ServerCallContext context)
    {
        if (!await _parts.Peers.TryCatchUpAsync(context.CancellationToken))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager has no leader: try again"));
        }
        ImageCensus census = await _parts.CensusAsync(context.CancellationToken);
        return new() { Digests = { request.Digests.Intersect(census.UnderReplicatedBlobs()) } };
    }

    private void RequireSelf(string nodeId)
    {
        if (nodeId != _parts.Peers.SelfId)
        {
            throw Refusal.Unimplemented("the request was forwarded by a manager whose release stores no images");
        }
    }
}

using Grpc.Core;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>What one manager has on disk.</summary>
/// <param name="Inventory">Null if it did not respond, or stores no images.</param>
/// <param name="IsEarlierRelease">Whether its release stores no images.</param>
internal sealed record ManagerBlobs(ImageManager Manager, BlobInventory? Inventory, bool IsEarlierRelease = false)
{
    private readonly HashSet<string> _digests = [.. Inventory?.Digests ?? []];

    /// <summary>Whether it is unknown what it has.</summary>
    public bool IsSilent => Inventory is null && !IsEarlierRelease;

    /// <summary>Queries all managers.</summary>
    public static Task<ManagerBlobs[]> ReadAsync(IImagePeers peers, BlobStore own, CancellationToken ct) =>
        Task.WhenAll(peers.Managers().Select(async Task<ManagerBlobs> (manager) =>
        {
            try
            {
                return new(manager, await (manager.NodeId == peers.SelfId ? own.InventoryAsync() : peers.InventoryAsync(manager, ct)));
            }
            catch (RpcException e)
            {
                ct.ThrowIfCancellationRequested();
                return new(manager, null, IsEarlierRelease: e.StatusCode == StatusCode.Unimplemented);
            }
        }));

    public bool Has(string digest) => _digests.Contains(digest);

    public bool Has(StoredImage image) => Has(image.Digest) && image.LayerDigests.All(Has);
}

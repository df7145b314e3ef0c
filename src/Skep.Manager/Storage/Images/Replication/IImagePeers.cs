using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>A member of the managers' group.</summary>
/// <param name="IsStaying">Whether it is not being demoted.</param>
internal sealed record ImageManager(string NodeId, string Name, bool IsVoter, bool IsStaying);

/// <summary>The other managers. Calls fail with <see cref="Grpc.Core.RpcException"/>.</summary>
internal interface IImagePeers
{
    string SelfId { get; }

    /// <summary>All managers including this one, the leader first.</summary>
    IReadOnlyList<ImageManager> Managers();

    /// <summary>Brings this manager's store up to date; false if no leader responds in time.</summary>
    Task<bool> TryCatchUpAsync(CancellationToken ct);

    /// <summary>It has a timeout.</summary>
    Task<BlobInventory> InventoryAsync(ImageManager manager, CancellationToken ct);

    Task ReplicateAsync(ImageManager manager, IEnumerable<string> digests, CancellationToken ct);

    IAsyncEnumerable<BlobChunk> FetchAsync(ImageManager manager, string digest, CancellationToken ct);
}

using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Store;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>Calls the other managers. Each call has its own connection, so a transfer shares no flow control window.</summary>
internal sealed class RemoteImagePeers(ClusterStore store, GroupMembers members, NodeIdentitySource identity, TimeProvider time)
    : IImagePeers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public string SelfId => identity.Current.NodeId;

    public IReadOnlyList<ImageManager> Managers()
    {
        MembersView view = members.View;
        return
        [
            .. from node in store.Read(static v => v.List<Node>().Where(static n => n.Role == NodeRole.Manager).ToList())
               let member = view.OfNode(node.Id)
               where member is not null
               orderby member.Id == view.LeaderId descending
               select new ImageManager(
                   node.Id, ObjectNames.Of(node), member.Kind == MemberKind.Voter, node.Spec?.DesiredRole == NodeRole.Manager),
        ];
    }

    public async Task<bool> TryCatchUpAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return await members.TryCatchUpAsync(ending.Token) && store.Membership.Cluster is not null;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }

    public async Task<BlobInventory> InventoryAsync(ImageManager manager, CancellationToken ct)
    {
        using GrpcChannel channel = Connect(manager);
        return await new ImageReplicas.ImageReplicasClient(channel).InventoryAsync(
            new() { NodeId = manager.NodeId }, deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
    }

    public async Task ReplicateAsync(ImageManager manager, IEnumerable<string> digests, CancellationToken ct)
    {
        using GrpcChannel channel = Connect(manager);
        await new ImageReplicas.ImageReplicasClient(channel).ReplicateAsync(
            new() { NodeId = manager.NodeId, Digests = { digests } }, cancellationToken: ct);
    }

    public async IAsyncEnumerable<BlobChunk> FetchAsync(ImageManager manager, string digest, [EnumeratorCancellation] CancellationToken ct)
    {
        using GrpcChannel channel = Connect(manager);
        using AsyncServerStreamingCall<BlobChunk> call =
            new ImageBlobs.ImageBlobsClient(channel).Fetch(new() { Digest = digest }, cancellationToken: ct);
        await foreach (BlobChunk chunk in call.ResponseStream.ReadAllAsync(ct))
        {
            yield return chunk;
        }
    }

    private GrpcChannel Connect(ImageManager manager) => members.View.OfNode(manager.NodeId) is { } member
        ? ManagerChannel.As(identity, members.AddressOf(member))
        : throw new RpcException(new Status(StatusCode.Unavailable, "it has left the managers"));
}

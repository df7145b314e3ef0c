using Docker.Swarmkit.V1;

namespace Skep.EngineApi;

/// <summary>Gives containers that are not tasks an address in a network of the cluster.</summary>
public interface INetworkAttacher
{
    /// <param name="request">Its container ID is a key, which the container gets as a label.</param>
    /// <returns>Null if the cluster has no such network.</returns>
    /// <exception cref="Grpc.Core.RpcException">The network is not attachable, or this node cannot provide it.</exception>
    Task<AttachedNetwork?> AttachAsync(AttachNetworkRequest request, CancellationToken ct);

    /// <summary>Call it once the container is created, or that has failed. Its attachments then last as long as it exists.</summary>
    void Complete(string key);
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>The error for a node that may not route.</summary>
public static class RouterPermission
{
    // Earlier releases deny every method that they do not know, so the status code alone does not show a revocation.
    private const string Trailer = "skep-router-denied";

    /// <summary>Whether the leader has decided that the caller may not route.</summary>
    public static bool IsDenial(RpcException error) =>
        error.StatusCode == StatusCode.PermissionDenied && error.Trailers.Get(Trailer) is not null;

    /// <param name="node">Null if it was removed.</param>
    /// <returns>Null if the node may route.</returns>
    public static RpcException? Check(Node? node, RoutingSettings settings) => node switch
    {
        null => Denial("this node is not a member of the cluster"),
        _ when RouterLabel.IsAllowed(node, settings) => null,
        _ => Denial(
            "this worker is not allowed to route, because routers get the private keys of all sites. To allow it, run on a manager: "
            + $"swarmctl node update {NodeNames.Of(node)} --allow-router"),
    };

    private static RpcException Denial(string message) => new(new(StatusCode.PermissionDenied, message), new Metadata { { Trailer, "1" } });
}

using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>Applies the permissions for services to a task that has none.</summary>
public static class TaskAuthorization
{
    /// <exception cref="Grpc.Core.RpcException">The user lacks a permission for something that the spec uses.</exception>
    public static void Require(Person user, ServiceSpec spec, ClusterStore store) => store.Read(view =>
    {
        ServiceChecks.CheckReach(new(user, new(), view), spec);
        return true;
    });
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs;
using Swarmctl.Connection;
using Client = Skep.V1.Stacks.StacksClient;

namespace Swarmctl.Stacks;

/// <summary>The requests that several stack commands send.</summary>
internal static class StackCalls
{
    public static async Task<T> CallAsync<T>(Session s, Func<Client, AsyncUnaryCall<T>> call)
    {
        try
        {
            return await call(new(s.Connection.Invoker));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "this manager or its leader does not support stacks. If it runs Skep 0.2.0 or earlier, upgrade all managers "
                + "(swarmctl cluster upgrade); if it is Docker Swarm, use docker stack");
        }
    }

    /// <summary>Makes a call that managers of 0.3.0 lack.</summary>
    public static async Task<T> CallNewAsync<T>(Session s, Func<Client, AsyncUnaryCall<T>> call)
    {
        try
        {
            return await call(new(s.Connection.Invoker));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this command needs Skep 0.4 or later on the managers: upgrade them (swarmctl cluster upgrade)");
        }
    }

    /// <summary>The services that have the stack's label. Every kind of manager can list them.</summary>
    public static async Task<List<Service>> ServicesAsync(Session s, string stack, CancellationToken ct)
    {
        var request = new ListServicesRequest { Filters = new() { Labels = { [StackLabels.Namespace] = stack } } };
        return [.. (await s.Control.ListServicesAsync(request, cancellationToken: ct)).Services];
    }

    /// <exception cref="UserException">The stack has no services.</exception>
    public static async Task<List<Service>> SomeServicesAsync(Session s, string stack, CancellationToken ct) =>
        await ServicesAsync(s, stack, ct) is { Count: > 0 } services
            ? services
            : throw new UserException($"nothing found in stack: {stack}");
}

using Grpc.Core;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Client = Skep.V1.PackageCatalog.PackageCatalogClient;

namespace Swarmctl.Catalog;

/// <summary>The requests that several catalog commands send.</summary>
internal static class CatalogCalls
{
    public static async Task<T> CallAsync<T>(Session s, Func<Client, AsyncUnaryCall<T>> call)
    {
        try
        {
            return await call(new(s.Connection.Invoker));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("the catalog needs Skep 0.4 or later on the managers: upgrade them (swarmctl cluster upgrade)");
        }
    }

    public static async Task<CatalogPackage> ShowAsync(Session s, string name, bool withFiles, CancellationToken ct)
    {
        CatalogPackage package = await CallAsync(
            s, c => c.ShowAsync(new() { Package = name, WithFiles = withFiles }, cancellationToken: ct));
        return SourceRules.WhyInvalid(package.Files) is { } invalid
            ? throw new UserException($"the manager has sent an invalid package: {invalid}")
            : package;
    }
}

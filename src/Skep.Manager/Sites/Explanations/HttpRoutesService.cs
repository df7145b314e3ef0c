using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Sites.Explanations;

/// <summary>Lists and explains HTTP routes, and keeps their settings.</summary>
public sealed partial class HttpRoutesService(ClusterStore store, ILogger<HttpRoutesService> logger) : HttpRoutes.HttpRoutesBase
{
    public override Task<RoutingSettings> GetSettings(GetRoutingSettingsRequest request, ServerCallContext context) =>
        Task.FromResult(store.Read(StoredSettings.Of));

    public override async Task<RoutingSettings> UpdateSettings(RoutingSettings request, ServerCallContext context)
    {
        RoutingSettings next = null!;
        try
        {
            await store.UpdateAsync(tx =>
            {
                RoutingSettings present = StoredSettings.Of(tx);
                next = request.Version == present.Version
                    ? SettingsRules.Admit(request, present, tx)
                    : throw new RpcException(new(StatusCode.Aborted, "the routing settings have changed meanwhile: read them again"));
                StoredSettings.Put(tx, next);
            });
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
        LogUpdated(logger, next.Version);
        return next;
    }

    [LoggerMessage(EventId = 8500, Level = LogLevel.Information, Message = "Routing settings updated to version {Version}")]
    private static partial void LogUpdated(ILogger logger, ulong version);
}

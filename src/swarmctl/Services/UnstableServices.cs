using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Services;

/// <summary>Finds the services whose tasks crash again and again.</summary>
internal static class UnstableServices
{
    /// <summary>Returns the number of crashes by service id. Docker's managers and earlier releases do not count them.</summary>
    /// <param name="serviceId">The only service of interest; empty for all.</param>
    /// <param name="ct">Cancels the calls.</param>
    public static async Task<Dictionary<string, ulong>> ReadAsync(Session s, string serviceId, CancellationToken ct)
    {
        var lists = new Lists.ListsClient(s.Connection.Invoker);
        var request = new ServiceRowsRequest { Search = "unstable", OnlyTroubled = true, ServiceId = serviceId, Limit = Paging.MaxLimit };
        Dictionary<string, ulong> crashes = [];
        try
        {
            ServiceRows page;
            do
            {
                page = await lists.ServicesAsync(request, cancellationToken: ct);
                foreach (ServiceRow row in page.Rows)
                {
                    crashes[row.Id] = row.Crashes;
                }
                request.Offset += request.Limit;
            }
            while (request.Offset < page.Total);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            // The manager has no such list.
        }
        return crashes;
    }
}

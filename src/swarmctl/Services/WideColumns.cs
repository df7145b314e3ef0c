using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Services;

/// <summary>The columns that <c>service ls --wide</c> adds to SwarmKit's.</summary>
internal static class WideColumns
{
    public static readonly Option<bool> Flag = new("--wide") { Description = "Also show each service's state, published ports and routes" };

    public static string[] Header => ["State", "Ports", "Routes"];

    /// <returns>The cells of a service.</returns>
    public static async Task<Func<Service, string[]>> ReadAsync(Session s, CancellationToken ct)
    {
        var states = (await new Lists.ListsClient(s.Connection.Invoker).CountsAsync(new(), cancellationToken: ct).OrUnsupportedAsync())
            .Services.ToDictionary(static count => count.ServiceId, static count => count.State);
        ILookup<string, string> routes =
            (await new HttpRoutes.HttpRoutesClient(s.Connection.Invoker).ListAsync(new(), cancellationToken: ct).OrUnsupportedAsync())
            .Routes.ToLookup(static row => row.ServiceId, NameOf);
        return service =>
        [
            WireNames.Of(states.GetValueOrDefault(service.Id)).ToLowerInvariant(),
            PortText.Of(service),
            string.Join(", ", routes[service.Id].Distinct()),
        ];
    }

    private static string NameOf(RouteRow row)
    {
        string name = (row.Route.Host.Length > 0 ? row.Route.Host : "*") + row.Route.Path.TrimEnd('/');
        return row.Problem.Length > 0 ? $"{name} (problem)" : name;
    }
}

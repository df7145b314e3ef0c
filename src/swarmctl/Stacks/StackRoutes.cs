using Grpc.Core;
using Skep.Specs.Routes;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary>Prints each route of a stack with its URL, or with what keeps it from working.</summary>
internal static class StackRoutes
{
    private const int MaxShown = 50;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task WriteAsync(Session s, TextWriter output, IEnumerable<ServiceRow> services, CancellationToken ct)
    {
        HashSet<string> routed = [.. services.Where(MayHaveAny).Select(static service => service.Id)];
        List<RouteRow> rows = routed.Count == 0 ? [] : [.. (await ListAsync(s, ct)).Where(row => routed.Contains(row.ServiceId))];
        if (rows.Count == 0)
        {
            return;
        }
        output.WriteLine("Routes:");
        IEnumerable<string> lines = rows.OrderBy(static row => row.Problem.Length == 0).Take(MaxShown).Select(Describe);
        output.Write(TabText.ForList().Line(string.Join('\n', lines)));
        if (rows.Count > MaxShown)
        {
            output.WriteLine($"  and {rows.Count - MaxShown} more: see swarmctl route ls");
        }
    }

    public static bool MayHaveAny(ServiceRow service) =>
        ServiceRoutes.MayHave(new() { Annotations = new() { Labels = { service.Labels } } });

    private static string Describe(RouteRow row)
    {
        bool usesHttps = row.Route.Https && (!row.Route.Http || row is { IsHttpOnly: false, Certificate.Source: not 0 });
        string url = $"{(usesHttps ? "https" : "http")}://{(row.Route.Host.Length > 0 ? row.Route.Host : "*")}{row.Route.Path}";
        return $"  {OneLine.Of(row.ServiceName)}\t{OneLine.Of(row.Problem.Length > 0 ? $"{url}: {row.Problem}" : url)}";
    }

    // The deployment has succeeded, so this must not fail the command.
    private static async Task<IEnumerable<RouteRow>> ListAsync(Session s, CancellationToken ct)
    {
        try
        {
            var routes = new HttpRoutes.HttpRoutesClient(s.Connection.Invoker);
            return (await routes.ListAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: ct)).Routes;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            s.Around.Warn($"the state of the stack's routes is unknown: {e.Status.Detail}");
            return [];
        }
    }
}

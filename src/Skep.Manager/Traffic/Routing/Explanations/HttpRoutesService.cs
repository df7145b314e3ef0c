using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Manager.Routing.Routers;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>Lists and explains HTTP routes, and keeps their settings.</summary>
public sealed partial class HttpRoutesService(ClusterStore store, TimeProvider time, ILogger logger) : HttpRoutes.HttpRoutesBase
{
    /// <summary>The number of routes that are not served. It is up to date only on the leader.</summary>
    public int UnservedCount => Monitor.UnservedCount;

    /// <summary>The routers that have a stream to this manager.</summary>
    internal Func<IReadOnlyList<ConnectedRouter>> Connected { get; init; } = static () => [];

    /// <inheritdoc cref="RouterHub.TrafficOf"/>
    internal Func<string, string, RouteTraffic> TrafficOf { get; init; } = static (_, _) => new();

    /// <inheritdoc cref="RouterHub.CollectAsync"/>
    internal Func<RequestLogQuery, CancellationToken, Task<RouteLogsResponse>> CollectAsync { get; init; } =
        static (_, _) => Task.FromResult(new RouteLogsResponse());

    /// <summary>The status of each host's certificate.</summary>
    internal Func<IStoreLists, DateTimeOffset, IReadOnlyDictionary<string, SiteCertificateStatus>> Certificates { get; init; } =
        static (_, _) => new Dictionary<string, SiteCertificateStatus>();

    internal RouteMonitor Monitor => field ??= new(Facts, time, logger);

    public override Task<ListRoutesResponse> List(ListRoutesRequest request, ServerCallContext context) =>
        Task.FromResult(new RouteExplainer(Facts(), new(request.AnyLabel), TrafficOf).List(request.ServiceId));

    public override Task<ExplainRouteResponse> Explain(ExplainRouteRequest request, ServerCallContext context) =>
        Task.FromResult(new RouteExplainer(Facts(), new(request.AnyLabel), TrafficOf).Explain(HostOf(request.Host)));

    public override Task<RouteLogsResponse> Logs(RouteLogsRequest request, ServerCallContext context)
    {
        string host = HostOf(request.Host);
        List<string> services =
            [.. new RouteExplainer(Facts(), new(request.AnyLabel), TrafficOf).ServicesOf(host).Select(static s => s.Id)];
        return services.Count == 0
            ? throw Refusal.NotFound($"no route for {Claims.Claim.NameOf(host)}; `swarmctl route ls` lists the routes")
            : CollectAsync(new() { Host = HostNames.IsWildcard(host) ? "" : host, ServiceIds = { services } }, context.CancellationToken);
    }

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

    /// <summary>The problems of a service's routes and certificates.</summary>
    internal IEnumerable<Reason> ProblemsOf(Service service) =>
        ServiceRoutes.MayHave(service.Spec) ? RouteFindings.OfService(Facts(), service) : [];

    internal IEnumerable<Problem> FindProblems() => RouteProblems.Find(Facts());

    /// <inheritdoc cref="RouteFindings.UnreachablePorts"/>
    internal Dictionary<string, uint> UnreachablePorts() =>
        Connected().Any(static r => r.Latest.FailingTasks.Count > 0) ? RouteFindings.UnreachablePorts(Facts()).ToDictionary() : [];

    private static string HostOf(string text) => text is "*" ? "" : HostNames.Normalize(text) ?? throw Refusal.Invalid(
        $"invalid host {UserText.Quote(UserText.Short(text))}: expected a DNS name without a scheme, port or path, such as "
        + "shop.example.com, or * for the routes without a host");

    private RouteFacts Facts()
    {
        (IStoreLists lists, DateTimeOffset now) = (store.CaptureLists(), time.GetUtcNow());
        return new(lists, id => store.Read(view => view.TasksByService(id).ToArray()), Connected(), () => Certificates(lists, now), now);
    }

    [LoggerMessage(EventId = 8500, Level = LogLevel.Information, Message = "Routing settings updated to version {Version}")]
    private static partial void LogUpdated(ILogger logger, ulong version);
}

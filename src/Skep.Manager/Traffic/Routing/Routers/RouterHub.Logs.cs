using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

// Collects the latest requests from the routers.
public sealed partial class RouterHub
{
    private const int MaxLoggedRequests = 1000;

    private static readonly TimeSpan LogTimeout = TimeSpan.FromSeconds(3);

    private ulong _lastQueryId;

    /// <summary>What the routers that respond in time have. Those of earlier releases never do.</summary>
    internal async Task<RouteLogsResponse> CollectAsync(RequestLogQuery query, CancellationToken ct)
    {
        query.Id = Interlocked.Increment(ref _lastQueryId);
        Dictionary<RouterStream, Task<RequestLogResult>> asked =
            Measure(streams => streams.All.ToDictionary(s => s, s => s.Ask(query))) ?? [];
        await ((Task)Task.WhenAll(asked.Values)).WaitAsync(LogTimeout, Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            asked.Keys.ToList().ForEach(stream => stream.Forget(query));
        }

        var results =
            asked.Where(static a => a.Value.IsCompletedSuccessfully).ToDictionary(static a => a.Key.NodeId, static a => a.Value.Result);
        Node[] routers = store.Read(static view =>
        {
            RoutingSettings settings = StoredSettings.Of(view);
            return view.List<Node>().Where(node => RouterLabel.IsRouter(node) && RouterLabel.IsAllowed(node, settings)).ToArray();
        });
        IEnumerable<LoggedRequest> requests = routers.Where(router => results.ContainsKey(router.Id))
            .SelectMany(router => ReportLimits.RequestsOf(results[router.Id], NodeNames.Of(router)));
        return new()
        {
            Requests = { requests.OrderBy(static request => request.Time).TakeLast(MaxLoggedRequests) },
            SilentRouters = { routers.Where(router => !results.ContainsKey(router.Id)).Select(NodeNames.Of).Order(StringComparer.Ordinal) },
        };
    }
}

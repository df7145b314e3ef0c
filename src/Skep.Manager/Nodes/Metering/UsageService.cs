using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>Receives usage reports from nodes and serves usage queries.</summary>
public sealed class UsageService : Usage.UsageBase
{
    // Clients accept messages of up to 4 MiB.
    private const int MaxPageBytes = 3 * 1024 * 1024;

    private readonly ClusterStore _store;
    private readonly Func<KeptUsage?> _kept;

    internal UsageService(ClusterStore store, Func<KeptUsage?> kept) => (_store, _kept) = (store, kept);

    private KeptUsage Kept => _kept()
        ?? throw new RpcException(new Status(StatusCode.Unavailable, "the leader is changing; try again in a moment"));

    /// <summary>All rows of a kind, for metrics; empty unless this manager is the leader.</summary>
    public IReadOnlyList<UsageRow> Rows(UsageTopRequest.Types.By by) => _kept()?.Rows(by) ?? [];

    /// <summary>Whether a node has reported a data plane recently; false unless this manager is the leader.</summary>
    internal bool HasDataPlane(Node node) => _kept()?.Latest.DataPlaneOf(node) is not null;

    public override Task<UsageReportResponse> Report(UsageReport request, ServerCallContext context)
    {
        if (request.Tasks.Count > UsageLimits.MaxTasks)
        {
            throw Refusal.Invalid($"the report has {request.Tasks.Count} tasks; at most {UsageLimits.MaxTasks} are allowed");
        }
        if (request.DataPlane?.CalculateSize() is > UsageLimits.MaxDataPlaneBytes and var bytes)
        {
            throw Refusal.Invalid($"data_plane has {bytes} bytes; at most {UsageLimits.MaxDataPlaneBytes} are allowed");
        }
        Kept.Latest.Take(context.Caller().NodeId, request);
        return Task.FromResult(new UsageReportResponse());
    }

    public override Task<UsageTopResponse> Top(UsageTopRequest request, ServerCallContext context) =>
        Task.FromResult(Kept.Ranking.Top(request));

    public override Task<UsageSeries> Series(UsageSeriesRequest request, ServerCallContext context) =>
        Task.FromResult(Kept.History.Series(request));

    public override Task<UsageSamples> Samples(UsageSamplesRequest request, ServerCallContext context) =>
        Task.FromResult(Kept.History.Samples);

    public override Task<ListDataPlanesResponse> DataPlanes(ListDataPlanesRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        List<NodeDataPlane> found =
        [
            .. _store.Read(static view => view.List<Node>().ToList()).Select(Kept.Latest.DataPlaneOf).OfType<NodeDataPlane>()
                .Where(p => paging.Matches([p.NodeName, .. p.Summary.Stats?.Services.Select(static s => s.Name) ?? []]))
                .OrderBy(static p => p.NodeName, StringComparer.Ordinal).ThenBy(static p => p.NodeId, StringComparer.Ordinal),
        ];
        int bytes = 0;
        return Task.FromResult(new ListDataPlanesResponse
        {
            DataPlanes = { paging.Page(found).TakeWhile(p => (bytes += p.CalculateSize()) <= MaxPageBytes) },
            Total = (uint)found.Count,
        });
    }
}

using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Coordination.Inspection;
using Skep.V1;

namespace Skep.Node.Services.Coordination;

/// <summary>Shows coordination's statistics, sessions and znodes in pages.</summary>
internal sealed class CoordinationOverviewService(Inspector inspector) : CoordinationOverview.CoordinationOverviewBase
{
    private const int MaxPathChars = 4096;
    private const int MaxDataBytes = 16 * 1024;

    // Clients wait while the names are copied.
    private const int MaxChildren = 50_000;

    public override Task<CoordinationStatus> Status(CoordinationStatusRequest request, ServerCallContext context)
    {
        MemberSummary member = inspector.Summary();
        return Task.FromResult(new CoordinationStatus
        {
            Addresses = { member.Addresses },
            HasLeader = member.HasLeader,
            Zxid = member.Zxid,
            Znodes = (uint)member.Znodes,
            Ephemerals = (uint)member.Ephemerals,
            Sessions = (uint)member.Sessions,
            DataBytes = member.SizeBytes,
            Connections = (uint)member.Connections,
            Watches = (uint)member.Watches,
        });
    }

    public override Task<CoordinationSessionRows> Sessions(OverviewRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        List<SessionSummary> found =
            [.. inspector.Sessions().Where(s => paging.MatchesAll || paging.Matches([Hex(s.Id), .. s.Identities]))];
        IEnumerable<CoordinationSessionRow> rows = paging.Page(found.OrderBy(s => s.Id)).Select(s => new CoordinationSessionRow
        {
            Id = Hex(s.Id),
            TimeoutMs = (uint)s.TimeoutMs,
            Ephemerals = (uint)s.Ephemerals,
            Identities = { s.Identities },
        });
        return Task.FromResult(new CoordinationSessionRows { Rows = { rows }, Total = (uint)found.Count });
    }

    public override Task<ZnodeRows> Browse(ZnodeRowsRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        string path = request.Path.Length == 0 ? "/" : request.Path;
        if (path[0] != '/' || path.Length > MaxPathChars)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, $"a path must start with / and have at most {MaxPathChars} characters"));
        }
        ZnodeSummary znode = inspector.Znode(path, MaxDataBytes)
            ?? throw new RpcException(new(StatusCode.NotFound, "there is no znode at this path"));
        List<string> names = [.. inspector.Children(path, MaxChildren).Where(name => paging.Matches(name))];
        IEnumerable<string> page = paging.Page(names.Order(StringComparer.Ordinal)).Select(name => $"{path.TrimEnd('/')}/{name}");
        return Task.FromResult(new ZnodeRows
        {
            Rows = { page.Select(p => inspector.Znode(p, maxDataBytes: 0) is { } child ? Row(p, child) : null).OfType<ZnodeRow>() },
            Total = (uint)names.Count,
            Znode = Row(path, znode),
            Data = ByteString.CopyFrom(znode.Data.Span),
            Acl = { znode.Acl },
        });
    }

    private static ZnodeRow Row(string path, ZnodeSummary znode)
    {
        var row = new ZnodeRow { Name = path[(path.LastIndexOf('/') + 1)..], Path = path };
        if (znode.Stat is { } stat)
        {
            row.Readable = true;
            (row.Children, row.DataBytes, row.Version) = ((uint)stat.NumChildren, (uint)stat.DataLength, stat.Version);
            row.EphemeralOwner = stat.EphemeralOwner == 0 ? "" : Hex(stat.EphemeralOwner);
            (row.CreatedAt, row.ModifiedAt) = (TimeOf(stat.Ctime), TimeOf(stat.Mtime));
        }
        return row;
    }

    // Built-in znodes have no timestamps.
    private static Timestamp? TimeOf(long ms) => ms == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms).ToTimestamp();

    private static string Hex(long sessionId) => $"0x{sessionId:x}";
}

using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.History;

/// <summary>The cluster's change history. It follows the store on every manager, so that a new leader has it too.</summary>
internal sealed class ChangeHistory : ManagerLoop
{
    // Commits are batched for this long, so that not every commit wakes a thread.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly HistoryLog _log = new();
    private readonly ClusterStore _store;
    private readonly HistoryRecorder _recorder;
    private readonly Timestamp _started;
    private readonly ulong _versionAtStart;
    private StoreSubscription? _subscription;
    private ulong _version;

    /// <summary>Creates a history that starts with the commits that the store still retains.</summary>
    public ChangeHistory(ClusterStore store, TimeProvider time, ILogger<ChangeHistory> logger)
        : base(time, logger)
    {
        (_store, _versionAtStart, _started) = (store, store.Version, time.GetUtcNow().ToTimestamp());
        _recorder = new(_log, id => store.Read(view => view.Get<Node>(id)));
    }

    /// <summary>One page, with all that was committed before the call.</summary>
    public HistoryRows Read(HistoryRequest request)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        HashSet<string>? allowed = ServicesIn(new(request.AnyLabel));
        CatchUp();
        lock (_gate)
        {
            IEnumerable<HistoryRow> rows = request switch
            {
                { ServiceId: "", NodeId: "" } => _log.All,
                { NodeId: "" } => _log.About(request.ServiceId),
                { ServiceId: "" } => _log.About(request.NodeId),
                _ => throw Refusal.Invalid("service_id and node_id are mutually exclusive; provide one, or neither for the whole cluster"),
            };
            List<HistoryRow> found =
                [.. rows.Where(r => allowed?.Contains(r.ServiceId) != false && (paging.MatchesAll || Matches(r, paging)))];
            return new() { Rows = { paging.Page(found).Select(static r => r.Clone()) }, Total = (uint)found.Count, Since = _started };
        }
    }

    /// <summary>Adds a row for this manager's election. The log has no entry for it, so other managers lack the row.</summary>
    public void NoteElection(string nodeId, int voters)
    {
        if (voters == 1)
        {
            return;
        }
        string name = _store.Read(view => view.Get<Node>(nodeId)) is { } node ? NodeNames.Of(node) : nodeId;
        var row = new HistoryRow { Kind = HistoryRow.Types.Kind.LeaderChanged, NodeId = nodeId, NodeName = name };
        (row.Summary, row.At) = ("became the leader", Time.GetUtcNow().ToTimestamp());
        lock (_gate)
        {
            _log.Add(nodeId, row);
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        try
        {
            while (await CatchUp().WaitToReadAsync(ct))
            {
                await Task.Delay(Pause, Time, ct);
            }
        }
        finally
        {
            lock (_gate)
            {
                _subscription?.Dispose();
            }
        }
    }

    private static bool Matches(HistoryRow row, Paging paging) => paging.Matches(
        row.ServiceName, row.NodeName, row.Summary, row.Author,
        string.Join(' ', row.Changes.Select(static c => $"{c.Field} {c.From} {c.To}")));

    // Null means no restriction.
    private HashSet<string>? ServicesIn(LabelScope scope) => scope.AllowsAll ? null
        : [.. _store.Read(static v => v.List<Service>().ToArray()).Where(s => scope.Allows(s.Spec?.Annotations)).Select(static s => s.Id)];

    private ChannelReader<StoreCommit> CatchUp()
    {
        lock (_gate)
        {
            while (true)
            {
                ChannelReader<StoreCommit> commits = (_subscription ??= Subscribe()).Commits;
                DateTimeOffset now = Time.GetUtcNow();
                for (int left = commits.Count; left > 0 && commits.TryRead(out StoreCommit? commit); left--)
                {
                    _version = commit.Version;
                    _recorder.Note(commit, commit.Version > _versionAtStart ? now : null);
                }
                if (!commits.Completion.IsCompleted)
                {
                    return commits;
                }
                _subscription = null;
            }
        }
    }

    // Resumes after the last recorded commit, or at the oldest one that the store retains.
    private StoreSubscription Subscribe()
    {
        if (_store.SubscribeFrom(_version) is { } whole)
        {
            return whole;
        }
        _recorder.NoteGap();
        return _store.SubscribeFromOldest();
    }
}

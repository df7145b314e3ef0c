using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.HistoryRow.Types.Kind;

namespace Skep.Manager.History;

/// <summary>Turns commits into rows. Times come from the commits, so that a replayed log produces the same rows. Not thread-safe.</summary>
/// <param name="nodeOf">Finds a node by its id.</param>
internal sealed class HistoryRecorder(HistoryLog log, Func<string, Node?> nodeOf)
{
    private const int MaxUndated = 1000;
    private const long CoalescingSeconds = 10 * 60;

    // The nodes that are down or drained as of the last commit. The store may be ahead of it.
    private readonly Dictionary<string, Node> _lost = new(StringComparer.Ordinal);

    // The log has no time for a removal, but it was no later than the next write.
    private readonly List<HistoryRow> _undated = [];
    private Timestamp? _lastWrite;

    /// <summary>Processes a commit. The usual changes of tasks allocate nothing.</summary>
    /// <param name="now">The current time; null if the commit is known to be an old one.</param>
    public void Note(StoreCommit commit, DateTimeOffset? now)
    {
        for (int i = 0; i < commit.Changes.Count; i++)
        {
            StoreChange change = commit.Changes[i];
            if (change.Kind != StoreChangeKind.Remove && change.Object.Meta?.UpdatedAt is { } written)
            {
                NoteWrite(written, isOld: now is null);
            }
            switch (change.Object)
            {
                case SwarmTask { ServiceId.Length: > 0 } task when change.Old is SwarmTask old && !old.HasEnded():
                    NoteTask(old, task);
                    break;
                case Service service when ChangeRows.Of(change.Kind, change.Old as Service, service) is { } row:
                    (row.ServiceId, row.ServiceName) = (service.Id, service.Spec?.Annotations?.Name ?? "");
                    row.Author = AuthorIn(commit, service.Id);
                    Add(row, change, now);
                    break;
                case Node node:
                    NoteNode(node, change, now);
                    break;
            }
        }
    }

    /// <summary>Forgets what commits that were missed may have changed.</summary>
    public void NoteGap() => _lost.Clear();

    private void NoteWrite(Timestamp written, bool isOld)
    {
        foreach (HistoryRow removal in _undated)
        {
            removal.At = isOld || written < removal.At ? written : removal.At;
        }
        _undated.Clear();
        _lastWrite = written;
    }

    private void NoteNode(Node node, StoreChange change, DateTimeOffset? now)
    {
        _lost.Remove(node.Id);
        if (change.Kind != StoreChangeKind.Remove && TaskFacts.IsLost(node))
        {
            _lost[node.Id] = node;
        }
        foreach (HistoryRow row in ChangeRows.Of(change.Kind, change.Old as Node, node))
        {
            (row.NodeId, row.NodeName) = (node.Id, NameOf(node));
            Add(row, change, now);
        }
    }

    private void NoteTask(SwarmTask old, SwarmTask task)
    {
        if (!old.IsWanted())
        {
            return;
        }
        if (task.Observed() is TaskState.Failed or TaskState.Rejected)
        {
            Node? node = nodeOf(task.NodeId);
            Count(RowFor(Kind.TasksFailed, task), task, node, "failed", EndingExplainer.Explain(task, node, "")!.Summary);
        }
        else if (task.DesiredState == TaskState.Shutdown && _lost.TryGetValue(task.NodeId, out Node? lost))
        {
            string cause = $"{NameOf(lost)} {(TaskFacts.IsUnreachable(lost) ? "went down" : "was drained")}";
            Count(RowFor(Kind.TasksEvicted, task), task, lost, "evicted", cause);
        }
    }

    // Tasks share a row until their service changes, or none is added for a while.
    private HistoryRow RowFor(Kind kind, SwarmTask task)
    {
        Timestamp at = task.Meta.UpdatedAt ?? new();
        HistoryRow? row = log.About(task.ServiceId).TakeWhile(static r => r.Count > 0).FirstOrDefault(r => r.Kind == kind);
        if (row is null || at.Seconds - row.LastAt.Seconds > CoalescingSeconds)
        {
            row = new() { Kind = kind, At = at, Trouble = true, ServiceId = task.ServiceId, ServiceName = TaskExplainer.NameOf(task) };
            log.Add(task.ServiceId, row);
        }
        else
        {
            log.MoveToFront(task.ServiceId, row);
        }
        row.LastAt = at;
        return row;
    }

    private void Add(HistoryRow row, StoreChange change, DateTimeOffset? now)
    {
        row.At = change.Object.Meta?.UpdatedAt ?? new();
        if (change.Kind == StoreChangeKind.Remove)
        {
            row.At = now?.ToTimestamp() ?? _lastWrite ?? row.At;
            if (_undated.Count < MaxUndated)
            {
                _undated.Add(row);
            }
        }
        log.Add(change.Object.Id, row);
    }

    // Whatever changes a spec or removes a service writes its revisions in the same transaction.
    private static string AuthorIn(StoreCommit commit, string serviceId) => commit.Changes
        .Where(static c => c.Kind != StoreChangeKind.Remove).Select(static c => c.Object).OfType<Resource>()
        .Where(resource => ServiceRevisions.Stored.KeyOf(resource) == serviceId)
        .Select(static resource => ServiceRevisions.Stored.Read(resource)!.Value.Value.ChangedBy).LastOrDefault("");

    private static void Count(HistoryRow row, SwarmTask task, Node? node, string what, string cause)
    {
        row.Count++;
        (row.NodeId, row.NodeName) = (task.NodeId, node is null ? "" : NameOf(node));
        string last = $"{ObjectNames.ServiceAndSlot(task)}: {SpecChanges.Cut(cause)}";
        row.Summary = row.Count == 1 ? $"1 task {what}, {last}" : $"{row.Count} tasks {what}, the last was {last}";
    }

    private static string NameOf(Node node) => SpecChanges.Cut(ObjectNames.Of(node));
}

using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Pins;

/// <summary>
/// Applies <see cref="VolumeAdoption"/> to the services that have changed, and <see cref="FoundVolumes"/> to the volumes that still have
/// no record. The scheduler runs it before each round, so a task is never placed while its volume's record is missing or outdated.
/// </summary>
internal sealed partial class VolumeAdopter(ClusterStore store, ILogger logger)
{
    private readonly HashSet<string> _services = new(StringComparer.Ordinal);
    private readonly HashSet<(string ServiceId, ulong Slot)> _slots = [];
    private readonly HashSet<string> _returnedNodes = new(StringComparer.Ordinal);

    // The services that had a task without a node, and a volume without a record. A node's next report may have their data.
    private readonly HashSet<string> _unrecorded = new(StringComparer.Ordinal);
    private FoundVolumes _found = new();

    /// <summary>Starts from everything that the store holds.</summary>
    public void Load(IStoreLists view)
    {
        _services.UnionWith(view.List<SwarmTask>().Where(static t => LocalVolumes.MountsAny(t.Spec)).Select(static t => t.ServiceId));
        _found = FoundVolumes.From(view);
    }

    /// <summary>Processes a change.</summary>
    /// <returns>Whether a record may have to change.</returns>
    public bool Note(StoreChange change) => change.Object switch
    {
        SwarmTask task when LocalVolumes.MountsAny(task.Spec) => _slots.Add((task.ServiceId, task.Slot)),
        Service service when LocalVolumes.AreMountedBy(service) => _services.Add(service.Id),
        Node node when change.Old is Node old && TaskFacts.IsUnreachable(old) && !TaskFacts.IsUnreachable(node) =>
            _returnedNodes.Add(node.Id),
        Resource resource when StoredVolumes.Inventories.Read(resource) is (string nodeId, VolumeReport report) =>
            NoteInventory(nodeId, change.Kind == StoreChangeKind.Remove ? null : report),
        _ => false,
    };

    /// <summary>Changes the records that disagree with their tasks.</summary>
    /// <returns>The records that were written.</returns>
    public async Task<List<StoredVolume>> RunAsync(Timestamp now, CancellationToken ct)
    {
        foreach (string nodeId in _returnedNodes)
        {
            _services.UnionWith(store.Read(view =>
                view.TasksByNode(nodeId).Where(static t => LocalVolumes.MountsAny(t.Spec)).Select(static t => t.ServiceId).ToList()));
        }
        List<Finding> findings =
        [
            .. _services.SelectMany(id => Find(id, null, now)),
            .. _slots.Where(s => !_services.Contains(s.ServiceId)).SelectMany(s => Find(s.ServiceId, s.Slot, now)),
        ];
        _services.Clear();
        _slots.Clear();
        _returnedNodes.Clear();
        var written = new List<(Finding Finding, StoredVolume Before, StoredVolume After)>();
        await store.BatchAsync(
            findings,
            (tx, finding) =>
            {
                // A command may have changed the record, and so may the finding for another service.
                StoredVolume before = RecordOf(tx, finding.Volume);
                if (Review(tx, finding, before, now) is var after && after != before)
                {
                    StoredVolumes.Put(tx, after);
                    if (before.CopyFor("") is { } pinned && after.CopyOn(pinned.NodeId)?.Released == true)
                    {
                        StoredVolumes.SuspendBackups(tx, after.Name, "its service has continued with another node's data");
                    }
                    written.Add((finding, before, after));
                }
            },
            ct);
        written.ForEach(change => Log(change.Finding.Service.Spec.Annotations?.Name ?? "", change.Before, change.After));
        return [.. written.Select(static change => change.After)];
    }

    private static StoredVolume RecordOf(IStoreView view, string name) => StoredVolumes.Find(view, name) ?? new() { Name = name };

    private bool NoteInventory(string nodeId, VolumeReport? report)
    {
        _found.Put(nodeId, report);
        bool matters = _unrecorded.Count > 0;
        _services.UnionWith(_unrecorded);
        _unrecorded.Clear();
        return matters;
    }

    private StoredVolume Review(IStoreView view, Finding finding, StoredVolume record, Timestamp now)
    {
        StoredVolume reviewed = new VolumeAdoption(finding.Service, finding.Tasks, view.Get<Node>).Review(record, now);
        if (record.Copies.Count + reviewed.Copies.Count > 0 || !finding.Tasks.Exists(static t => t.IsWanted() && t.NodeId.Length == 0))
        {
            return reviewed;
        }
        _unrecorded.Add(finding.Service.Id);
        return _found.Adopt(view, finding.Volume, finding.Service.Spec, Ids.New(), now) ?? reviewed;
    }

    // Where a service has several tasks, a volume ties the tasks of one slot, so a change of a task concerns only its slot.
    private IEnumerable<Finding> Find(string serviceId, ulong? slot, Timestamp now)
    {
        // A service that is being scaled to zero still has the tasks of all its replicas.
        (Service? service, SwarmTask[] all) = store.Read<(Service?, SwarmTask[])>(view =>
            view.Get<Service>(serviceId) is { Spec: { Replicated: not { Replicas: 0 } } spec } found && LocalVolumes.CanTie(found)
                ? (found, [.. slot is > 0 && !NamedVolumes.HasOneTask(spec)
                    ? view.TasksBySlot(serviceId, slot.Value)
                    : view.TasksByService(serviceId)])
                : (null, []));

        // A task that was prepared on the target of a move says nothing about where the data is, unless it runs.
        return all.Where(static t => t.DesiredState < TaskState.Remove)
            .Where(static t => Succession.Of(t)?.Cause != HandoverCause.Volume || t.DesiredState == TaskState.Running)
            .SelectMany(t => LocalVolumes.TiedTo(service!, t), static (task, volume) => (Task: task, Volume: volume))
            .Where(tie => tie.Task.NodeId.Length == 0 || !Follows(service!, tie.Volume))
            .GroupBy(static tie => tie.Volume, static tie => tie.Task, (volume, tasks) => new Finding(service!, volume, [.. tasks]))
            .Where(finding => store.Read(view => RecordOf(view, finding.Volume) is var record
                && Review(view, finding, record, now) != record));
    }

    // Replicas that ran on other nodes before they followed a volume say nothing about where its data is.
    private static bool Follows(Service service, string volume) =>
        !NamedVolumes.HasOneTask(service.Spec) && SkepLabels.Of(service).GroupedVolumes.Contains(volume);

    private void Log(string service, StoredVolume before, StoredVolume after)
    {
        StoredVolumeCopy? had = before.CopyFor(service);
        if (after.Copies.Count < before.Copies.Count || after.CopyFor(service) is not { } has || had?.NodeId == has.NodeId)
        {
            return;
        }
        if (had is null)
        {
            LogAdopted(logger, after.Name, service, has.NodeName);
        }
        else
        {
            LogDiverged(logger, service, after.Name, has.NodeName, had.NodeName);
        }
    }

    [LoggerMessage(EventId = 1121, Level = LogLevel.Information, Message = "Volume {Volume} of service {Service} is on node {Node}")]
    private static partial void LogAdopted(ILogger logger, string volume, string service, string node);

    [LoggerMessage(
        EventId = 1122,
        Level = LogLevel.Warning,
        Message = "Service {Service} uses volume {Volume} on node {Node} and stays there, but node {OtherNode} has a different volume with "
            + "that name; see swarmctl volume inspect")]
    private static partial void LogDiverged(ILogger logger, string service, string volume, string node, string otherNode);

    private sealed record Finding(Service Service, string Volume, List<SwarmTask> Tasks);
}

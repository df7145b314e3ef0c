using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.History;
using Skep.Manager.Metering;
using Skep.Manager.Why;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Listing;

/// <summary>Lists the cluster's objects and their history as rows that are ready to show: searched, sorted and paged.</summary>
public sealed class ListsService : Lists.ListsBase
{
    private readonly ClusterStore _store;
    private readonly ClusterDigest _digest;
    private readonly NodeHealthService _health;
    private readonly ChangeHistory _history;

    internal ListsService(ClusterStore store, ClusterDigest digest, NodeHealthService health, ChangeHistory history) =>
        (_store, _digest, _health, _history) = (store, digest, health, history);

    /// <summary>Knows nothing unless this manager is the leader.</summary>
    internal UsageService Usage { get => field ??= new(_store, static () => null); init; }

    /// <summary>The name, state and counts of every service, for metrics.</summary>
    public IReadOnlyList<ServiceRow> ServiceCounts() => _digest.Services(static _ => true).ConvertAll(ServiceList.Counts);

    public override Task<ServiceRows> Services(ServiceRowsRequest request, ServerCallContext context) =>
        Task.FromResult(ServiceList.Of(request, _digest, () => Usage.Rows(UsageTopRequest.Types.By.Service)));

    public override Task<TaskCountsResponse> Counts(TaskCountsRequest request, ServerCallContext context)
    {
        var scope = new LabelScope(request.AnyLabel);
        IEnumerable<TaskCounts> counts = _digest
            .Services(s => (request.ServiceId.Length == 0 || s.Id == request.ServiceId) && scope.Allows(s.Spec.Annotations))
            .Select(static s => new TaskCounts(s.Count) { Crashes = s.Crashes, Schedule = s.Schedule, State = s.State });
        return Task.FromResult(new TaskCountsResponse { Services = { counts } });
    }

    public override Task<TaskRows> Tasks(TaskRowsRequest request, ServerCallContext context) =>
        Task.FromResult(TaskList.Of(request, _store, _digest.Snapshot()));

    public override Task<NodeRows> Nodes(NodeRowsRequest request, ServerCallContext context)
    {
        NodeRows page = NodeList.Of(request, _digest.Nodes(), _health);
        if (request.WithTasks)
        {
            AddTaskMarks(page);
        }
        return Task.FromResult(page);
    }

    public override Task<FileRows> Secrets(RowsRequest request, ServerCallContext context) =>
        Task.FromResult(new UsedObjectList(request, _store).Secrets());

    public override Task<FileRows> Configs(RowsRequest request, ServerCallContext context) =>
        Task.FromResult(new UsedObjectList(request, _store).Configs());

    public override Task<NetworkRows> Networks(RowsRequest request, ServerCallContext context) =>
        Task.FromResult(new UsedObjectList(request, _store).Networks());

    public override Task<NetworkServiceRows> NetworkServices(NetworkServiceRowsRequest request, ServerCallContext context) =>
        Task.FromResult(NetworkServiceList.Of(request, _store));

    public override Task<HistoryRows> History(HistoryRequest request, ServerCallContext context) =>
        Task.FromResult(_history.Read(request));

    public override Task<EnabledSubsystems> Subsystems(SubsystemsRequest request, ServerCallContext context)
    {
        List<Node> nodes = [.. _store.CaptureLists().List<Node>()];
        return Task.FromResult(new EnabledSubsystems
        {
            Streams = IsAdvertised(BuiltInService.Streams.EngineLabel),
            Coordination = IsAdvertised(BuiltInService.Coordination.EngineLabel),
            Offers = IsAdvertised(NodeTraits.OffersLabel),
            DataPlane = nodes.Exists(Usage.HasDataPlane),
        });

        bool IsAdvertised(string label) => nodes.Exists(node => node.Description?.Engine?.Labels.ContainsKey(label) == true);
    }

    private void AddTaskMarks(NodeRows page)
    {
        foreach (NodeRow row in page.Rows)
        {
            row.TaskMarks.Add(TaskList.Marks(_store.Read(view => view.TasksByNode(row.Id).ToArray())));
        }
        ILookup<string, TaskMark> marks = page.Rows.SelectMany(static row => row.TaskMarks).ToLookup(static mark => mark.ServiceId);
        foreach (ServiceDigest service in _digest.Services(s => marks.Contains(s.Id)).Where(static s => s.IsFailing))
        {
            foreach (TaskMark mark in marks[service.Service.Id])
            {
                mark.IsFailing = !mark.Running || service.State == ServiceRow.Types.State.Unstable;
            }
        }
    }
}

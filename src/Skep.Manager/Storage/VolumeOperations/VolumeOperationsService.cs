using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Starts, shows and cancels moves, backups and restores, and keeps the backup schedules.</summary>
public sealed class VolumeOperationsService : V1.VolumeOperations.VolumeOperationsBase
{
    private static readonly TimeSpan FirstMessageTimeout = TimeSpan.FromSeconds(30);

    private readonly ClusterStore _store;
    private readonly SharedFleet _fleet;
    private readonly VolumeOperator _operator;
    private readonly OpenVolumeSession _open;
    private readonly TimeProvider _time;

    internal VolumeOperationsService(
        ClusterStore store, SharedFleet fleet, VolumeOperator loop, OpenVolumeSession open, TimeProvider time) =>
        (_store, _fleet, _operator, _open, _time) = (store, fleet, loop, open, time);

    public override Task<VolumeOperation> Move(MoveVolumeRequest request, ServerCallContext context)
    {
        List<NodeState> target = _fleet.Read(f => f.Nodes.Where(n => n.Node.Id == request.NodeId).Select(static n => n.Copy()).ToList());
        return _operator.WriteAsync(tx => new MoveRequests(tx, target, _time.GetUtcNow()).Move(request));
    }

    public override async Task<VolumeOperationList> Evacuate(EvacuateNodeRequest request, ServerCallContext context)
    {
        List<NodeState> nodes = _fleet.Read(static f => f.Nodes.Select(static n => n.Copy()).ToList());
        return await _operator.WriteAsync(
            tx => new VolumeOperationList { Operations = { new MoveRequests(tx, nodes, _time.GetUtcNow()).Evacuate(request) } });
    }

    public override Task<VolumeOperation> Backup(BackupVolumeRequest request, ServerCallContext context) =>
        _operator.WriteAsync(tx => StoredOperations.Add(tx, BackupRequests.Backup(tx, request, _time.GetUtcNow())));

    public override Task<VolumeOperation> Restore(RestoreVolumeRequest request, ServerCallContext context) =>
        _operator.WriteAsync(tx => StoredOperations.Add(tx, BackupRequests.Restore(tx, request, _time.GetUtcNow())));

    public override Task<VolumeOperation> Get(GetVolumeOperationRequest request, ServerCallContext context) =>
        Task.FromResult(_operator.Get(request.Id) ?? throw Refusal.NotFound($"operation {UserText.Short(request.Id)} not found"));

    public override Task<VolumeOperationList> List(ListVolumeOperationsRequest request, ServerCallContext context) =>
        Task.FromResult(new VolumeOperationList { Operations = { _operator.List() } });

    public override Task<VolumeOperation> Cancel(CancelVolumeOperationRequest request, ServerCallContext context) =>
        _operator.WriteAsync(tx => StoredOperations.Cancel(tx, request.Volume));

    public override Task Download(
        GetVolumeOperationRequest request, IServerStreamWriter<VolumeData> responseStream, ServerCallContext context) =>
        TransferOf(request.Id, static stored => stored.Backup?.File).ServeDownloadAsync(responseStream, context.CancellationToken);

    public override async Task<UploadVolumeResponse> Upload(IAsyncStreamReader<VolumeData> requestStream, ServerCallContext context)
    {
        using var timeout = new CancellationTokenSource(FirstMessageTimeout, _time);
        string id = await requestStream.MoveNext(timeout.Token) ? requestStream.Current.OperationId : "";
        await TransferOf(id, static stored => stored.Restore?.File).ServeUploadAsync(requestStream, context.CancellationToken);
        return new();
    }

    public override async Task<BackupSchedule> SetSchedule(SetBackupScheduleRequest request, ServerCallContext context)
    {
        BackupVolumeRequest backup = BackupSchedules.From(request, _time.GetUtcNow()).Backup;
        if (backup.Volume == VolumeBackups.Streams && _store.Read(StreamsRequests.WhyTooEarly) is { } reason)
        {
            throw Refusal.Precondition(reason);
        }
        await UseRepositoryAsync(StepAction.OpenRepository, backup.Repository, backup.Volume, nodeId: "", context.CancellationToken);
        StoredBackupSchedule stored = BackupSchedules.From(request, _time.GetUtcNow());
        return await _operator.WriteAsync(tx => BackupSchedules.Set(tx, stored));
    }

    public override Task<BackupSchedule> RemoveSchedule(RemoveBackupScheduleRequest request, ServerCallContext context) =>
        _operator.WriteAsync(tx => BackupSchedules.Remove(tx, request.Volume));

    public override Task<BackupScheduleList> ListSchedules(ListBackupSchedulesRequest request, ServerCallContext context) =>
        Task.FromResult(new BackupScheduleList { Schedules = { _store.Read(BackupSchedules.WithCoveredVolumes) } });

    public override async Task<BackupSnapshotList> ListSnapshots(ListBackupSnapshotsRequest request, ServerCallContext context)
    {
        BackupRepository repository =
            request.Repository ?? _store.Read(view => BackupRequests.ScheduledBackup(view, request.Volume)).Repository;
        BackupRequests.Check(new() { Volume = request.Volume, Repository = repository });
        VolumeStepResult listed =
            await UseRepositoryAsync(StepAction.List, repository, request.Volume, request.NodeId, context.CancellationToken);
        return new() { Snapshots = { listed.Snapshots } };
    }

    // Snapshots are listed above all when the data is missing. If its node is lost too, the leader lists them.
    private static string NodeFor(IStoreView view, StepAction action, string volume)
    {
        if (action != StepAction.List)
        {
            return VolumeChecks.NodeOf(view, volume).Id;
        }
        Node? node = view.Get<Node>(VolumeChecks.FindNode(view, volume) ?? "");
        return TaskFacts.IsUnreachable(node) ? "" : VolumeChecks.Usable(view, node!.Id).Id;
    }

    private async Task<VolumeStepResult> UseRepositoryAsync(
        StepAction action, BackupRepository repository, string volume, string nodeId, CancellationToken ct)
    {
        nodeId = nodeId.Length > 0 || VolumeBackups.IsOnLeader(volume) ? nodeId : _store.Read(view => NodeFor(view, action, volume));
        VolumeStep step = _store.Read(view => VolumeSessionSteps.InRepository(view, repository, volume));
        step.Action = action;
        step.MustExist = _store.Read(view => BackupSchedules.HasSnapshotsIn(view, volume, repository));
        try
        {
            using IVolumeSession session = await _open(nodeId, new() { Volume = volume }, ct);
            return await session.RunAsync(step, ct);
        }
        catch (IOException e)
        {
            throw Refusal.Precondition(e.Message);
        }
    }

    private ClientTransfer TransferOf(string id, Func<StoredVolumeOperation, bool?> hasFile) =>
        _operator.Find(id) is { } attempt && hasFile(attempt.Stored) == true ? attempt.Client
        : throw Refusal.Precondition($"operation {UserText.Short(id)} is not running, or does not transfer a file in this direction");
}

using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Restores a stack: its images, then its topics and volumes, each by an operation of its own, and last its deployment. So no task starts
/// before all its data is there. It is not repeated after a change of the leader.
/// </summary>
internal sealed class StackRestore(BackupParts parts, RestorePlan plan, BackupRepository location, string author)
{
    private const int MaxReplicasAtOnce = 8;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromHours(6);

    private readonly StackBackupManifest _manifest = plan.Stack.Manifest;
    private OperationAttempt _attempt = null!;
    private StackRepository _repository = null!;

    // For the present files of a directory; empty if there must be none.
    private string ReplacedSuffix => plan.Request.Replace ? $"-replaced-{_attempt.Operation.Id[^8..]}" : "";

    public async Task RunAsync(OperationAttempt attempt, CancellationToken ct)
    {
        _attempt = attempt;
        IVolumeSession here = await attempt.OpenAsync(nodeId: "", attempt.Operation.Volumes[0], ct);
        _repository = new(location, _manifest.Stack.Name, host: "", here, parts.KeyIterations);
        bool isDeployed = attempt.Read(view => StackData.ServicesByStack(view).Contains(plan.Stack.Name));
        await CheckPartsAsync(readsAll: isDeployed, ct);
        await CheckNodesAsync(ct);
        await RestoreImagesAsync(ct);
        RequireValid(
            (await parts.Stacks.PlanAsync(plan.DeploymentToCheck(hasImages: true), plan.Data, ct)).Plan, "the stack cannot be deployed");
        foreach ((BackedUpVolume from, RestoredVolume to) in plan.Directories)
        {
            await ClaimDirectoryAsync(from, to, ct);
        }
        if (isDeployed)
        {
            await CheckSpaceAsync(ct);
            await StopAsync(ct);
        }
        if (plan.Topics.Count > 0)
        {
            var topics = new StreamsSelection { Topics = { plan.Topics }, Prefix = plan.Stack.TopicPrefix, Replace = plan.Request.Replace };
            var request =
                new RestoreVolumeRequest { Volume = VolumeBackups.Streams, Snapshot = _manifest.TopicsSnapshot, Streams = topics };
            await RestoreAsync(StackRepository.Topics, [request], ct);
        }
        await RestoreVolumesAsync(ct);

        // An image without a tag may have been collected meanwhile.
        await RestoreImagesAsync(ct);
        await DeployAsync(ct);
        await attempt.CommitAsync(plan.Request.Snapshot, ct);
    }

    // A stack that runs is stopped only for a backup that can be read to its end.
    private async Task CheckPartsAsync(bool readsAll, CancellationToken ct)
    {
        foreach ((string part, string snapshot) in StackRepository.PartsOf(_manifest).Where(
            p => p.Part != StackRepository.Topics || plan.Topics.Count > 0))
        {
            _attempt.Step = $"checking the backup of {StackRepository.Describe(part, _manifest)}";
            try
            {
                if (!(await _repository.ListAsync(part, ct)).Exists(listed => listed.Id == snapshot))
                {
                    throw new IOException($"snapshot {snapshot[..8]} is not in {_repository.NameOf(part)}");
                }
                await (readsAll ? _repository.CheckAsync(part, snapshot, ct) : Task.CompletedTask);
            }
            catch (IOException e)
            {
                throw new IOException(
                    $"the backup of {StackRepository.Describe(part, _manifest)} is missing or corrupt, and nothing was changed; "
                    + $"try an earlier backup with --snapshot: {e.Message}",
                    e);
            }
        }
    }

    // A node may be down without anyone knowing yet, or lack restic or the repository.
    private async Task CheckNodesAsync(CancellationToken ct)
    {
        _attempt.Step = "checking the nodes";
        foreach ((BackedUpVolume from, RestoredVolume to) in _manifest.Volumes.Zip(plan.Volumes).DistinctBy(
            static pair => pair.Second.NodeId))
        {
            // Without an operation, it ends no other session.
            using IVolumeSession node = await parts.Open(to.NodeId, new() { Volume = from.Name }, ct);
            await node.RunAsync(await _repository.StepAsync(StackRepository.PartOf(from), StepAction.List), ct);
        }
    }

    // The present data is kept, so the backup must fit beside it. The volumes of a node are on one disk.
    private async Task CheckSpaceAsync(CancellationToken ct)
    {
        IEnumerable<(BackedUpVolume From, RestoredVolume To)> all = _manifest.Volumes.Zip(plan.Volumes);
        foreach (IGrouping<(string NodeId, string Path), (BackedUpVolume From, RestoredVolume To)> onDisk in
            all.GroupBy(static pair => (pair.To.NodeId, pair.To.IsDirectory ? pair.From.Path : "")))
        {
            (string nodeId, string path) = onDisk.Key;
            (BackedUpVolume from, RestoredVolume to) = onDisk.MaxBy(static pair => pair.To.Replaces);
            if (_attempt.Read(view => VolumeChecks.Usable(view, nodeId)).Supports(Feature.StackBackups))
            {
                var request = new VolumeSessionRequest { Volume = to.IsDirectory ? from.Name : to.Name, Directory = path };
                using IVolumeSession node = await parts.Open(nodeId, request, ct);
                ulong size = onDisk.Aggregate(0UL, static (sum, pair) => sum + pair.From.SizeBytes);
                await node.RunAsync(new VolumeStep { Action = StepAction.CheckSpace, SizeBytes = size }, ct);
            }
        }
    }

    private async Task RestoreImagesAsync(CancellationToken ct)
    {
        if (await parts.Images.IsNeededAsync(plan.Stack.Images))
        {
            _attempt.Step = "restoring the images";
            await _repository.ReadAsync(
                StackRepository.Images,
                _manifest.ImagesSnapshot,
                (input, token) => parts.Images.RestoreAsync(plan.Stack.Images, plan.Request.Deploy.AnyLabel, input, token),
                ct);
        }
    }

    private async Task StopAsync(CancellationToken ct)
    {
        // First, so that no interruption leaves the stack stopped without saying so.
        await _attempt.AdvanceAsync(
            (tx, stored) =>
            {
                stored.HasStoppedStack = true;
                IncompleteRestores.NoteStop(tx, plan.Stack.Name);
            },
            ct);
        StopStackResponse stopped =
            await parts.Stacks.StopAsync(new() { Name = plan.Stack.Name, AnyLabel = { plan.Request.Deploy.AnyLabel } }, ct);
        await _attempt.WarnAsync(stopped.Warnings, ct);
        await _attempt.UntilAsync(WhyNotStopped, StopTimeout, ct);

        // A restore on another node is how a lost one is replaced.
        string? WhyNotStopped(IStoreView view) => StackData.ServicesByStack(view)[plan.Stack.Name]
            .Where(service => (service.Spec.StopPhase() is StoppedServices.Stopping) || view.TasksByService(service.Id)
                .Any(task => !task.HasEnded() && task.NodeId.Length > 0
                    && !TaskFacts.IsUnreachable(view.Get<Docker.Swarmkit.V1.Node>(task.NodeId))))
            .Select(static service => $"waiting for {service.Spec.Annotations.Name} to stop").FirstOrDefault();
    }

    private void MarkIncomplete(WriteTransaction tx)
    {
        IEnumerable<RestoredReplica> replicas = RestoredReplicas.Of(
            tx, plan.Request.Deploy.Stack.Services.Select(static s => s.Spec), plan.Volumes.ConvertAll(static volume => volume.Name));

        // What an earlier restore has changed stays so until this one reaches it.
        IEnumerable<RestoredReplica> known = IncompleteRestores.Find(tx, plan.Stack.Name)?.Replicas ?? [];
        IncompleteRestores.Put(tx, new()
        {
            Stack = plan.Stack.Name,
            Source = _manifest.Stack.Name,
            Snapshot = plan.Request.Snapshot,
            Replicas = { known.UnionBy(replicas, static replica => replica.Volume) },
        });
    }

    private async Task<IVolumeSession> ClaimDirectoryAsync(BackedUpVolume from, RestoredVolume to, CancellationToken ct)
    {
        // An earlier release would ignore the path, and create a volume.
        if (_attempt.Read(view => VolumeChecks.Usable(view, to.NodeId)) is var node && !node.Supports(Feature.StackBackups))
        {
            throw new IOException($"node {NodeNames.Of(node)} runs an earlier release, and cannot restore a directory; upgrade it");
        }
        IVolumeSession session = await _attempt.OpenDirectoryAsync(to.NodeId, from.Name, from.Path, ct);
        await session.RunAsync(new VolumeStep { Action = StepAction.Claim, ReplacedVolume = ReplacedSuffix }, ct);
        return session;
    }

    private async Task RestoreDirectoryAsync(BackedUpVolume from, RestoredVolume to, CancellationToken ct)
    {
        _attempt.Step = $"restoring {StackRepository.Describe(from)}";
        IVolumeSession session = await ClaimDirectoryAsync(from, to, ct);

        // Staging creates the directory, empty.
        await _attempt.AdvanceAsync((tx, _) => MarkIncomplete(tx), ct);
        await session.RunAsync(new VolumeStep { Action = StepAction.Stage, SizeBytes = from.SizeBytes }, ct);
        await session.RunAsync(new VolumeStep(await _repository.StepAsync(from.Name, StepAction.Fetch)) { Snapshot = from.Snapshot }, ct);
        VolumeStepResult activated =
            await session.RunAsync(new VolumeStep { Action = StepAction.Activate, ReplacedVolume = ReplacedSuffix }, ct);
        await _attempt.WarnAsync(activated.Warnings, ct);
        await _attempt.WriteAsync((tx, _) => AcceptAsLatest(tx, from.Path, to.NodeId), ct);
    }

    // After a restore of the cluster, a task waits while another node may have newer files. The user has chosen these,
    // but not those of a node to which a service stays pinned if the restore is abandoned.
    private void AcceptAsLatest(WriteTransaction tx, string path, string nodeId)
    {
        foreach (Docker.Swarmkit.V1.Service service in StackData.ServicesByStack(tx)[plan.Stack.Name]
            .Where(service => (HostBinds.NodeOf(service.Spec) ?? nodeId) == nodeId)
            .Where(service => HostBinds.PathsOf(service.Spec.Task).Exists(bound => HostBinds.IsWithin(bound, path))))
        {
            ServiceData.Change(tx, service, static found => found.RestoredAt = null);
        }
    }

    // The replicas of a volume are restored together, because each is on its own node.
    private async Task RestoreVolumesAsync(CancellationToken ct)
    {
        IEnumerable<(BackedUpVolume From, RestoredVolume To)> all = _manifest.Volumes.Zip(plan.Volumes);
        foreach (IGrouping<string, (BackedUpVolume From, RestoredVolume To)> part in
            all.GroupBy(static pair => StackRepository.PartOf(pair.From)))
        {
            (BackedUpVolume from, RestoredVolume first) = part.First();
            if (first.IsDirectory)
            {
                await RestoreDirectoryAsync(from, first, ct);
                continue;
            }
            foreach (RestoredVolume[] replicas in part.Select(static pair => pair.To).Chunk(MaxReplicasAtOnce))
            {
                RestoreVolumeRequest[] requests = Array.ConvertAll(replicas, to =>
                    new RestoreVolumeRequest { Volume = to.Name, Snapshot = from.Snapshot, NodeId = to.NodeId, Replace = to.Replaces });
                await RestoreAsync(part.Key, requests, ct);
            }
        }
    }

    private async Task RestoreAsync(string part, RestoreVolumeRequest[] requests, CancellationToken ct)
    {
        foreach (RestoreVolumeRequest request in requests)
        {
            request.Repository = await _repository.AccessToAsync(part);
        }
        await _attempt.UntilAsync(WhyBusy, BusyTimeout, ct);
        List<Child> children = [];
        bool isFirstChange = false;
        await _attempt.AdvanceAsync(
            (tx, _) =>
            {
                children = [.. requests.Select(request => AddChild(tx, part, request))];
                isFirstChange = IncompleteRestores.Find(tx, plan.Stack.Name) is null;
                MarkIncomplete(tx);
            },
            ct);
        parts.Operator.Wake();
        List<VolumeOperation> outcomes = await FollowAsync(children, ct);
        foreach ((Child child, VolumeOperation ended) in children.Zip(outcomes).Where(static pair => !HasFailed(pair.Second)))
        {
            await _attempt.WarnAsync(ended.Warnings, ct);
            if (ended.ReplacedVolume.Length > 0)
            {
                await _attempt.WriteAsync((tx, stored) => KeepReplaced(tx, stored.Operation, child.Volume, ended.ReplacedVolume), ct);
            }
        }
        if (outcomes.Find(HasFailed) is { } failed)
        {
            // An operation warns if it may have taken effect.
            if (isFirstChange && outcomes.TrueForAll(static ended => HasFailed(ended) && ended.Warnings.Count == 0))
            {
                await _attempt.WriteAsync((tx, _) => IncompleteRestores.Remove(tx, plan.Stack.Name), ct);
            }
            throw new IOException($"the {failed.Description} failed: {string.Join("; ", failed.Warnings.Prepend(failed.Error))}");
        }

        string? WhyBusy(IStoreView view) => requests.Select(request => StoredOperations.ActiveOn(view, request.Volume))
            .OfType<StoredVolumeOperation>().Select(static other => $"waiting for the {other.Operation.Description}").FirstOrDefault();

        static bool HasFailed(VolumeOperation ended) => ended.State != VolumeOperation.Types.State.Succeeded;
    }

    private Child AddChild(WriteTransaction tx, string part, RestoreVolumeRequest request)
    {
        StoredVolumeOperation own = BackupRequests.Restore(tx, request, parts.Time.GetUtcNow());
        own.Restore.Source = _repository.NameOf(part);
        return new(StoredOperations.Add(tx, own).Id, request.Volume);
    }

    // Whoever may delete a volume may delete its earlier data.
    private void KeepReplaced(WriteTransaction tx, VolumeOperation operation, string volume, string replaced)
    {
        operation.Warnings.Add($"the earlier data of {volume} is kept; to delete it: swarmctl volume rm {replaced}");
        StackAccess access = SharedKinds.AccessOf(tx, plan.Stack.Name);
        if (access.Owns(volume) && access.CheckedVolumes.Count + access.TrustedVolumes.Count < OwnedVolumes.MaxPerStack)
        {
            (access.CheckedVolumes.Contains(volume) ? access.CheckedVolumes : access.TrustedVolumes).Add(replaced);
            SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack(access.Name), access);
        }
    }

    private async Task<List<VolumeOperation>> FollowAsync(List<Child> children, CancellationToken ct)
    {
        Dictionary<Child, VolumeOperation?> ended = [];
        try
        {
            // Those operations have timeouts of their own.
            await _attempt.UntilAsync(WhyNotEnded, TimeSpan.MaxValue, ct);
            return children.ConvertAll(
                child => ended[child] ?? throw new IOException($"the outcome for {VolumeBackups.Subject(child.Volume)} is unknown"));
        }
        catch (OperationCanceledException)
            when (_attempt.Read(view => StoredVolumes.Operations.Find(view, _attempt.Operation.Id))?.IsCanceled == true)
        {
            await _attempt.WriteAsync((tx, _) => children.ForEach(child => Cancel(tx, child)), CancellationToken.None);
            throw;
        }

        string? WhyNotEnded(IStoreView view)
        {
            // The store keeps only the latest outcomes, so each is taken when it appears.
            foreach (Child child in children.Where(child => StoredVolumes.Operations.Find(view, child.Id) is null))
            {
                ended.TryAdd(child, StoredOperations.Ended.Find(view, child.Id));
            }
            List<string> running = [.. children.Except(ended.Keys).Select(static child => VolumeBackups.Subject(child.Volume))];
            return running.Count == 0 ? null : $"restoring {string.Join(", ", running)}";
        }

        static void Cancel(WriteTransaction tx, Child child)
        {
            if (StoredVolumes.Operations.Find(tx, child.Id) is { } running && StoredOperations.CanCancel(running))
            {
                StoredOperations.Cancel(tx, child.Volume);
            }
        }
    }

    private async Task DeployAsync(CancellationToken ct)
    {
        _attempt.Step = "starting the deployment";
        await _attempt.AdvanceAsync(
            (tx, stored) =>
            {
                stored.IsActivating = true;
                MovePins(tx);
                foreach ((BackedUpVolume from, RestoredVolume to) in plan.Directories)
                {
                    AcceptAsLatest(tx, from.Path, to.NodeId);
                }
            },
            ct);
        DeployStackResponse response = await parts.Stacks.DeployAsync(plan.FinalDeployment(), plan.Data, author, ct);
        RequireValid(response.Plan, "the data is restored, but the stack cannot be deployed");
    }

    // The deployment pins only the backup's services, and may be superseded before it has reached them or pruned the others.
    // A pin that stayed behind would lead its service, and any that joins it, to the files on the former node.
    private void MovePins(WriteTransaction tx)
    {
        var directories = new RestoredDirectories(tx, plan.Stack, plan.Request.Deploy.Stack);
        List<(Docker.Swarmkit.V1.Service Writer, string NodeId)> moved =
        [
            .. from directory in plan.Directories
               from writer in directories.FindWriters(directory.From)
               where HostBinds.NodeOf(writer.Spec) != directory.To.NodeId
               select (writer, directory.To.NodeId),
        ];
        foreach ((Docker.Swarmkit.V1.Service writer, string nodeId) in moved.DistinctBy(static move => move.Writer.Id))
        {
            ServiceData.SetLabel(tx, writer, SkepLabels.BindNode, nodeId);
        }
    }

    private static void RequireValid(StackPlan planned, string consequence)
    {
        IEnumerable<string> errors = planned.Errors.Select(static error => error.Message)
            .Concat(planned.Objects.SelectMany(static o => o.Plan.Errors, static (o, error) => $"{o.Kind} {o.Plan.Name}: {error.Message}"));
        if (errors.FirstOrDefault() is { } first)
        {
            throw new IOException($"{consequence}: {first}");
        }
    }

    /// <summary>The operation that restores one volume, or the topics.</summary>
    private sealed record Child(string Id, string Volume);
}

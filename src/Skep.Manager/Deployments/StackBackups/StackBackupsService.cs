using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Certificates;
using Skep.Manager.Orchestration;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using Contract = Skep.V1.StackBackups;

namespace Skep.Manager.StackBackups;

/// <summary>Starts, shows and cancels the backups and restores of stacks.</summary>
public sealed class StackBackupsService : Contract.StackBackupsBase
{
    private const int MaxReaders = 8, MaxWaitingRestores = 16, MaxListed = 1_000;

    private readonly BackupParts _parts;
    private readonly ClusterStore _store;

    // By the ID of the operation, until it starts. A stack with its secrets is too large for an operation's record.
    private readonly ConcurrentDictionary<string, StackRestore> _restores = new(StringComparer.Ordinal);
    private int _readers;

    internal StackBackupsService(BackupParts parts) => (_parts, _store) = (parts, parts.Store);

    public override Task<VolumeOperation> Backup(StackInRepository request, ServerCallContext context) => _parts.Operator.WriteAsync(tx =>
    {
        RequireWholeStack(tx, request.Stack, request.AnyLabel);
        return request.Location is null
            ? StoredOperations.Add(tx, StackRequests.Backup(tx, request.Stack, request.Repository, _parts.Time.GetUtcNow()))
            : throw Refusal.Invalid("a backup needs the name of a repository: define one with swarmctl repository add");
    });

    public override async Task<BackupSnapshotList> List(StackInRepository request, ServerCallContext context)
    {
        CancellationToken ct = context.CancellationToken;
        List<BackupSnapshot> backups = await ReadAsync(request, repository => ListAsync(repository, request, ct), ct);
        return new() { Snapshots = { backups.TakeLast(MaxListed) } };
    }

    public override Task<StackBackupStatus> Status(GetStackRequest request, ServerCallContext context)
    {
        string subject = VolumeBackups.OfStack(request.Name);
        StackBackupStatus status = _store.Read(view =>
        {
            RequireWholeOrFreeStack(view, request);
            BackupSchedule? schedule = BackupSchedules.Find(view, subject)?.Schedule;
            schedule?.Gap = new BackupGaps(view, []).Of(subject) ?? "";
            var present = new StackCapture(view, request.Name);
            List<PinnedDirectory> directories = StackData.Of(view, request.Name, present.Services).Directories;
            return new StackBackupStatus
            {
                Schedule = schedule,
                Needs = { RestoreNeeds.Of(present.Spec, directories.Select(static directory => directory.Path)) },
                IncompleteRestore = IncompleteRestores.Failed(view).FirstOrDefault(restore => restore.Stack == request.Name),
            };
        });
        status.Operations.Add(_parts.Operator.List().Where(operation => operation.Volumes[0] == subject));
        return Task.FromResult(status);
    }

    public override Task<VolumeOperation> Cancel(GetStackRequest request, ServerCallContext context) => _parts.Operator.WriteAsync(tx =>
    {
        RequireWholeStack(tx, request.Name, request.AnyLabel);
        return StoredOperations.Cancel(tx, VolumeBackups.OfStack(request.Name));
    });

    public override async Task<PreparedRestore> PrepareRestore(RestoreStackRequest request, ServerCallContext context)
    {
        (BackupSnapshot snapshot, RestoredStack stack) = await ReadBackupAsync(request, context.CancellationToken);
        var prepared = new PreparedRestore { Snapshot = snapshot, Request = new(request) { Snapshot = snapshot.Id } };
        DeployStackRequest deploy = _store.Read(view =>
        {
            DeployStackRequest restored = stack.ToDeployment(id => !TaskFacts.IsLost(view.Get<Node>(id)), prepared.Warnings);
            var directories = new RestoredDirectories(view, stack, restored.Stack);
            directories.UnconstrainMoved(request.NodeId);

            // A team may neither see nor change where a directory is bound.
            if (new LabelScope(request.From.AnyLabel).AllowsAll)
            {
                directories.UnbindRestoredAsVolumes(prepared.Warnings);
            }
            return restored;
        });
        deploy.NodeId =
            stack.Manifest.NodeName.Length == 0 ? "" : _store.Read(view => NodeOfWholeStack(view, stack.Manifest, request.NodeId));
        deploy.Source = stack.Manifest.SourceReaders.All(new LabelScope(request.From.AnyLabel).Allows) ? deploy.Source : null;
        prepared.Request.Deploy = deploy;
        prepared.Request.From.AnyLabel.Clear();
        prepared.Needs.Add(RestoreNeeds.Of(deploy.Stack, stack.Manifest.Volumes.Select(static volume => volume.Path)));
        return prepared;
    }

    public override async Task<RestoreStackResponse> Restore(RestoreStackRequest request, ServerCallContext context)
    {
        CancellationToken ct = context.CancellationToken;
        StackLimits.Check(request.Deploy?.Stack);
        (BackupSnapshot snapshot, RestoredStack stack) = await ReadBackupAsync(request, ct);
        if (request.Deploy!.Stack.Name != stack.Name || request.Deploy.RollbackTo > 0 || request.Snapshot != snapshot.Id)
        {
            throw Refusal.Invalid("expected the request that PrepareRestore has returned");
        }
        var plan = new RestorePlan(stack, request);
        PlannedDeployment planned = await _parts.Stacks.PlanAsync(plan.DeploymentToCheck(hasImages: false), plan.Data, ct);
        var response = new RestoreStackResponse { Plan = planned.Plan };
        if (planned.HasErrors)
        {
            return response;
        }
        plan.Check(_store, planned);
        response.Volumes.Add(plan.Volumes);
        response.Topics.Add(plan.Topics.Select(topic => stack.TopicPrefix + topic));
        if (!request.DryRun)
        {
            var restore = new StackRestore(_parts, plan, LocationOf(request.From), Principal.Of(context).Author);
            response.Operation = await _parts.Operator.WriteAsync(tx => Start(tx, stack.Name, restore, planned.Access));
        }
        return response;
    }

    public override Task<IncompleteRestore> AbandonRestore(GetStackRequest request, ServerCallContext context) =>
        _parts.Operator.WriteAsync(tx => Abandon(tx, request));

    /// <inheritdoc cref="VolumeOperator.RunForStack"/>
    internal Task RunAsync(OperationAttempt attempt, CancellationToken ct)
    {
        if (attempt.Stored.Backup is not null)
        {
            return new StackBackup(_parts, attempt).RunAsync(ct);
        }
        return _restores.TryRemove(attempt.Operation.Id, out StackRestore? restore)
            ? restore.RunAsync(attempt, ct)
            : throw new IOException("it was interrupted by a restart or change of the leader");
    }

    private static IncompleteRestore Abandon(WriteTransaction tx, GetStackRequest request)
    {
        RequireWholeOrFreeStack(tx, request);
        IncompleteRestore restore = IncompleteRestores.Failed(tx).FirstOrDefault(failed => failed.Stack == request.Name)
            ?? throw Refusal.Precondition($"no restore of stack {UserText.Short(request.Name)} has ended halfway");
        if (RestoredReplicas.WhyMixed(tx, restore) is { } mixed)
        {
            throw Refusal.Precondition(mixed);
        }
        IncompleteRestores.Remove(tx, request.Name);

        // Their failures are no problem any more.
        foreach ((string id, VolumeOperation failed) in StoredOperations.Ended.All(tx).Where(ended =>
            ended.Value is { Kind: VolumeOperation.Types.Kind.Restore, State: VolumeOperation.Types.State.Failed }
            && ended.Value.Volumes[0] == VolumeBackups.OfStack(request.Name)).Take(ClusterStore.MaxChanges / 2))
        {
            StoredOperations.Ended.Put(tx, id, new(failed) { IsAccepted = true });
        }
        return restore;
    }

    private static void RequireWholeStack(IStoreView view, string stack, IReadOnlyCollection<string> anyLabel)
    {
        if (!SharedKinds.AccessOf(view, stack).Covers(anyLabel))
        {
            throw Refusal.Denied($"the backups of a stack need a role for its owner, or for {StackOwners.LabelOf(UserText.Short(stack))}");
        }
    }

    // The restore of a stack without volumes claims its name only with its deployment.
    private static void RequireWholeOrFreeStack(IStoreView view, GetStackRequest request)
    {
        StackAccess access = SharedKinds.AccessOf(view, request.Name);
        bool isFree = access.Owner.Length == 0 && !access.HasAssets() && !StackData.ServicesByStack(view).Contains(request.Name);
        RequireWholeStack(view, request.Name, isFree ? [] : request.AnyLabel);
    }

    private static string NodeOfWholeStack(IStoreView view, StackBackupManifest manifest, string requested)
    {
        string? nodeId = requested.Length > 0 ? requested : RestorePlan.NodeNamed(view, manifest.NodeName)?.Id;
        return nodeId ?? (view.List<Node>().Take(2).ToList() is [var only]
            ? only.Id
            : throw Refusal.Precondition("the stack was kept on one node, which is gone: choose another with --node"));
    }

    // The volumes become the stack's now. Once they have data, no deployment could tell them from someone else's.
    private VolumeOperation Start(WriteTransaction tx, string stack, StackRestore restore, AccessPlan access)
    {
        StackRequests.CheckRelease(tx);
        foreach (string ended in _restores.Keys.Where(id => StoredVolumes.Operations.Find(tx, id) is null))
        {
            _restores.TryRemove(ended, out _);
        }
        if (_restores.Count >= MaxWaitingRestores)
        {
            throw Refusal.Precondition($"{MaxWaitingRestores} restores of stacks are waiting: try again later");
        }
        string subject = VolumeBackups.OfStack(stack);
        VolumeOperation operation = VolumeChecks.NewOperation(tx, [subject], _parts.Time.GetUtcNow());
        (operation.Kind, operation.Description) = (VolumeOperation.Types.Kind.Restore, $"restore of {VolumeBackups.Subject(subject)}");
        if (!access.TryWrite(tx))
        {
            throw new RpcException(new(StatusCode.Aborted, "the stack's volumes or grants have changed: try again"));
        }
        _restores[operation.Id] = restore;
        return StoredOperations.Add(tx, new() { Operation = operation, Restore = new() { Volume = subject } });
    }

    private Task<(BackupSnapshot, RestoredStack)> ReadBackupAsync(RestoreStackRequest request, CancellationToken ct) => ReadAsync(
        request.From ?? throw Refusal.Invalid("the request names no stack"),
        async repository =>
        {
            string clusterId = _store.Read(ClusterObject.Find)?.Id ?? "";
            BackupSnapshot snapshot =
                BackupChoice.Among(await ListAsync(repository, request.From, ct), request, clusterId, _parts.Time.GetUtcNow());
            StackBackupManifest manifest = await repository.ReadManifestAsync(snapshot.Id, ct);
            return RestoredStack.MayRead(manifest, request.From.AnyLabel)
                ? (snapshot, new RestoredStack(manifest, request))
                : throw Refusal.Denied("restoring this backup needs the operator role and the secrets permission for all that it has");
        },
        ct);

    // A team sees only the backups of stacks that it has owned.
    private static async Task<List<BackupSnapshot>> ListAsync(StackRepository repository, StackInRepository request, CancellationToken ct)
    {
        List<BackupSnapshot> all = await repository.ListAsync(StackRepository.Manifests, ct);
        bool seesAll = new StackAccess { Name = request.Stack }.Covers(request.AnyLabel);
        return all.FindAll(snapshot => seesAll || request.AnyLabel.Any(label => StackRepository.IsOfOwner(snapshot, label)));
    }

    private BackupRepository LocationOf(StackInRepository request) => request.Location ?? _store.Read(
        view => StoredRepositories.Get(view, StackRequests.RepositoryFor(view, request.Stack, request.Repository)).Repository);

    private async Task<T> ReadAsync<T>(StackInRepository request, Func<StackRepository, Task<T>> read, CancellationToken ct)
    {
        if (StackLimits.WhyInvalidName(request.Stack) is { } invalid)
        {
            throw Refusal.Invalid(invalid);
        }
        BackupRepository location = LocationOf(request);
        BackupRequests.CheckRepository(location);
        try
        {
            if (Interlocked.Increment(ref _readers) > MaxReaders)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"{MaxReaders} calls are reading repositories: try again"));
            }
            using IVolumeSession session = await _parts.Open("", new() { Volume = VolumeBackups.OfStack(request.Stack) }, ct);

            // Handlers run on the sockets' threads, which must not block.
            return await Task.Run(() => read(new(location, request.Stack, host: "", session, _parts.KeyIterations)), ct);
        }
        catch (IOException e)
        {
            throw Refusal.Precondition($"cannot read the backups of stack {request.Stack}: {e.Message}");
        }
        finally
        {
            Interlocked.Decrement(ref _readers);
        }
    }
}

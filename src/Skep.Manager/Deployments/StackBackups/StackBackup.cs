using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Certificates;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Why;
using Skep.Specs.Labels;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.StackBackups;

/// <summary>
/// One attempt at a stack's backup: volumes, topics, images, and last the manifest, without which the others do not count.
/// </summary>
internal sealed class StackBackup(BackupParts parts, OperationAttempt attempt)
{
    // One transaction changes the records of all.
    private const int MaxVolumes = ClusterStore.MaxChanges / 2;

    private static readonly TimeSpan BusyTimeout = TimeSpan.FromHours(6);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromMinutes(2);

    private readonly string _subject = attempt.Stored.Backup.Volume;
    private readonly string _stack = VolumeBackups.StackOf(attempt.Stored.Backup.Volume)!;
    private readonly StackBackupSettings _settings = attempt.Stored.Backup.Stack;
    private readonly Dictionary<string, List<BackupSnapshot>> _snapshots = [];
    private readonly List<string> _topicsWithRecords = [];
    private StackBackupManifest _manifest = null!;
    private StackRepository _repository = null!;
    private IVolumeSession _here = null!;
    private string? _deploymentId;

    // Each attempt has its own, so that the parts of a failed one can be told apart.
    private string BackupId => $"{attempt.Operation.Id}.{attempt.Stored.Attempt}";

    public async Task RunAsync(CancellationToken ct)
    {
        StackBackupManifest manifest = _manifest = await CaptureAsync(ct);
        await OpenRepositoryAsync(manifest.Owner, ct);

        // A missing topic must cost no downtime.
        IVolumeSession? streams = manifest.Stack.Topics.Count > 0 ? await attempt.OpenAsync(nodeId: "", VolumeBackups.Streams, ct) : null;
        await (streams?.RunAsync(StepAction.Measure, ct) ?? Task.CompletedTask);
        var volumes = new VolumeCopies(attempt, _repository, manifest);
        await volumes.CopyAsync(CheckBeforeStop, ct);
        CheckDeployment();
        DateTimeOffset moment = volumes.StoppedAt ?? parts.Time.GetUtcNow();

        // Topics follow the volumes, so that a consumer with its position in a database finds the records that it has yet to read.
        if (streams is not null)
        {
            manifest.TopicsSnapshot = await BackUpTopicsAsync(streams, ct);
        }
        foreach (BackedUpVolume volume in manifest.Volumes)
        {
            (IVolumeSession node, VolumeStepResult made) = await volumes.UploadAsync(volume, ct);
            (volume.Snapshot, volume.SizeBytes) = (await VerifyAsync(node, volume.Name, made, ct), made.SizeBytes);
        }
        if (manifest.Images.Count > 0)
        {
            attempt.Step = "backing up the images";
            await _repository.OpenAsync(StackRepository.Images, ct);
            VolumeStepResult made = await _repository.WriteAsync(
                StackRepository.Images, (output, token) => parts.Images.WriteAsync(manifest.Images, output, token), ct);
            manifest.ImagesSnapshot = await VerifyAsync(_here, StackRepository.Images, made, ct);
        }
        await attempt.WarnAsync(manifest.Gaps.Count > 0 ? [$"the backup {BackupGaps.LacksInStack([.. manifest.Gaps])}"] : [], ct);
        string snapshot = await WriteManifestAsync(manifest, moment, ct);
        await PruneAsync(snapshot, ct);
        await attempt.CommitAsync(snapshot, ct);
    }

    private async Task<StackBackupManifest> CaptureAsync(CancellationToken ct)
    {
        await WaitForStoppedMembersAsync(ct);
        await attempt.UntilAsync(WhyBusy, BusyTimeout, ct);
        StackCapture capture = null!;
        StackBackupManifest manifest = null!;
        await attempt.AdvanceAsync(
            (tx, stored) =>
            {
                capture = WhyBusy(tx) is { } reason ? throw new OperationOutdatedException($"it was still {reason}") : new(tx, _stack);
                manifest = capture.ToManifest(parts.Time.GetUtcNow());
                Check(tx, manifest, stored.Operation);
                _deploymentId = StoredDeployments.Find(tx, _stack)?.Id;
                stored.Backup.Streams = new() { Topics = { manifest.Stack.Topics } };
                stored.Gaps.Clear();
                StoredOperations.Lock(
                    tx,
                    stored,
                    [.. manifest.Volumes.Where(static volume => volume.Path.Length == 0).Select(static volume => volume.Name)],
                    [.. WritersOf(manifest).Select(name => tx.ByName<Service>(name)!.Id)]);
            },
            ct);
        WhySnapshot cluster = parts.Digest.Snapshot();
        manifest.Completed.Add(capture.Services.Where(service => cluster.HealthOf(service).State == ServiceRow.Types.State.Complete)
            .Select(static service => service.Spec.Annotations.Name));
        return manifest;
    }

    // While the member that an earlier attempt has stopped is starting, another would be chosen, and two would be missing.
    private async Task WaitForStoppedMembersAsync(CancellationToken ct)
    {
        if (attempt.Read(view => StackData.ServicesByStack(view)[_stack].Any(static s => SkepLabels.Of(s).HasReplicatedVolumes)))
        {
            // A member that does not return must not prevent the backup.
            _ = await attempt.WaitAsync(static tasks => tasks.WhyNotRunning(), MemberTimeout, ct);
        }
    }

    // In the middle of a deployment, a migration may have changed the data for a version that is not there yet.
    private string? WhyBusy(IStoreView view)
    {
        if (StoredDeployments.Find(view, _stack) is { State: Deployment.Types.State.Running } running)
        {
            return $"waiting for deployment {running.Number}";
        }
        List<Service> services = [.. StackData.ServicesByStack(view)[_stack]];
        if (ReplicaBackups.FindUnknownNode(view, services) is { } node)
        {
            return $"waiting for node {NodeNames.Of(node)} to register";
        }
        if (services.Find(service => ReplicaBackups.IsFailingOver(view, service)) is { } replicated)
        {
            string name = replicated.Spec.Annotations.Name;
            return ReplicaBackups.AreAllDisksFull(view, replicated)
                ? throw new IOException($"the disks of {name} are full, so a stopped member might not start again; free some space first")
                : $"waiting for a healthy member of {name}";
        }
        List<string> volumes = StackData.Of(view, _stack, services).Volumes;
        return StoredOperations.Active(view).Select(static stored => stored.Operation)
            .Where(other => other.Id != attempt.Operation.Id && other.Volumes.Any(volumes.Contains))
            .Select(static other => $"waiting for the {other.Description}").FirstOrDefault();
    }

    private void Check(IStoreView view, StackBackupManifest manifest, VolumeOperation operation)
    {
        if (manifest.Stack.Services.Count == 0)
        {
            throw new IOException($"stack {_stack} has no services");
        }

        // Only a backup that was started to resume the schedule deletes nothing.
        if (_settings.Keep is not null && BackupSchedules.Find(view, _subject)?.Schedule.SuspendedBecause is { Length: > 0 } because)
        {
            throw new IOException($"the schedule was suspended meanwhile, because {because}");
        }
        if (manifest.Volumes.Count + WritersOf(manifest).Count() > MaxVolumes)
        {
            throw new IOException(
                $"a backup has at most {MaxVolumes} volumes, directories and services that write to directories; split the stack");
        }
        foreach (BackedUpVolume volume in manifest.Volumes)
        {
            if (StoredVolumes.Find(view, volume.Name)?.Hold is { } hold && hold.OperationId != operation.Id)
            {
                throw new IOException($"the {hold.Description}; choose its copy: swarmctl volume release {volume.Name} --to NODE");
            }
            if (!VolumeCopies.NodeOf(view, volume).Supports(Feature.StackBackups))
            {
                throw new IOException(
                    $"{StackRepository.Describe(volume)} is on {volume.NodeName}, which runs an earlier release; upgrade that node");
            }
        }
    }

    private static IEnumerable<string> WritersOf(StackBackupManifest manifest) =>
        manifest.Volumes.SelectMany(static volume => volume.Services).Distinct();

    private void CheckBeforeStop()
    {
        CheckDeployment();
        if (attempt.Read(view => ReplicaBackups.FindUnhealthy(view, _manifest)) is { } volume)
        {
            throw new OperationOutdatedException($"the member with volume {volume} is no longer healthy");
        }
    }

    private void CheckDeployment()
    {
        if (attempt.Read(view => StoredDeployments.Find(view, _stack))?.Id != _deploymentId)
        {
            throw new OperationOutdatedException("the stack was deployed or removed meanwhile");
        }
    }

    private async Task OpenRepositoryAsync(string owner, CancellationToken ct)
    {
        attempt.Step = "opening the repository";
        BackupRepository location = attempt.Read(view => StoredRepositories.Get(view, _settings.Repository)).Repository;
        _here = await attempt.OpenAsync(nodeId: "", _subject, ct);
        string host = StackRepository.HostOf(attempt.Read(ClusterObject.Find)?.Id ?? "", owner);
        _repository = new(location, _stack, host, _here, parts.KeyIterations);
        await _repository.OpenAsync(StackRepository.Manifests, ct);
        BackupSchedule? schedule = attempt.Read(view => BackupSchedules.Find(view, _subject))?.Schedule;
        bool hadBackups = schedule is { SucceededAt: not null, SuspendedBecause: "" } && schedule.Location == _settings.Repository;
        if (hadBackups && (await _repository.ListAsync(StackRepository.Manifests, ct)).Count == 0)
        {
            const string Vanished = "its earlier backups have vanished from the repository";
            await attempt.WriteAsync((tx, _) => StoredVolumes.SuspendBackups(tx, _subject, Vanished), ct);
            throw new IOException($"{Vanished}; bring them back, or back up once more to start without them");
        }
    }

    private async Task<string> BackUpTopicsAsync(IVolumeSession streams, CancellationToken ct)
    {
        attempt.Step = "backing up the topics";
        await _repository.OpenAsync(StackRepository.Topics, ct);
        VolumeStepResult made = await streams.RunAsync(await _repository.StepAsync(StackRepository.Topics, StepAction.BackUp), ct);
        _topicsWithRecords.AddRange(made.TopicsWithRecords);
        return await VerifyAsync(_here, StackRepository.Topics, made, ct);
    }

    // Returns the snapshot's lasting ID.
    private async Task<string> VerifyAsync(IVolumeSession session, string part, VolumeStepResult made, CancellationToken ct)
    {
        attempt.Step = $"verifying {StackRepository.Describe(part, _manifest)}";
        attempt.CountBytes((long)made.SizeBytes);
        await attempt.WarnAsync(made.Warnings, ct);
        VolumeStep step = await _repository.StepAsync(part, StepAction.Verify);
        (step.Snapshot, step.BackupId) = (made.Snapshots.Single().Id, BackupId);
        step.SizeBytes = part == StackRepository.Manifests ? attempt.TransferredBytes : made.SizeBytes;
        step.TopicsWithRecords.Add(part == StackRepository.Manifests ? _topicsWithRecords : []);
        string snapshot = (await session.RunAsync(step, ct)).Snapshots.Single().Id;
        try
        {
            _snapshots[part] = await _repository.ListAsync(part, ct);
            return _snapshots[part].Exists(listed => listed.Id == snapshot) ? snapshot : throw new IOException("its snapshot is not there");
        }
        catch (IOException e) when (session != _here)
        {
            throw new IOException(
                $"the leader cannot read the backup of {StackRepository.Describe(part, _manifest)}; a repository's directory must be one "
                + $"network file system on all nodes: {e.Message}",
                e);
        }
    }

    // Users choose a backup by its time, so that is the moment of its data. The upload may have taken hours.
    private async Task<string> WriteManifestAsync(StackBackupManifest manifest, DateTimeOffset moment, CancellationToken ct)
    {
        attempt.Step = "writing the manifest";
        VolumeStepResult made = await _repository.WriteAsync(StackRepository.Manifests, WriteAsync, ct, moment.ToTimestamp());
        return await VerifyAsync(_here, StackRepository.Manifests, made, ct);

        Task WriteAsync(Stream output, CancellationToken token) => output.WriteAsync(manifest.ToByteArray(), token).AsTask();
    }

    // Manifests go first, so that no listed backup lacks a part. A repository that is never pruned fills its storage, so that is a failure.
    private async Task PruneAsync(string latest, CancellationToken ct)
    {
        if (_settings.Keep is not { } keep)
        {
            return;
        }
        attempt.Step = "deleting old backups";
        List<BackupSnapshot> backups = _snapshots[StackRepository.Manifests].FindAll(snapshot => snapshot.ClusterId == _repository.Host);
        var schedule = CronSchedule.Parse(_settings.Schedule, _settings.TimeZone);
        List<BackupSnapshot> expired = Retention.Expired(backups, backups.Single(b => b.Id == latest), keep, schedule.LocalTimeOf);
        foreach (BackupSnapshot backup in expired)
        {
            await ListFormerPartsAsync(backup, ct);
        }
        await _repository.DeleteAsync(StackRepository.Manifests, expired.Select(static backup => backup.Id), ct);

        // The repository keeps the last backup that has the records of a topic.
        List<BackupSnapshot> remaining = expired.Count == 0 ? [] : await _repository.ListAsync(StackRepository.Manifests, ct);
        expired.RemoveAll(backup => remaining.Exists(kept => kept.Id == backup.Id));
        foreach ((string part, List<BackupSnapshot> snapshots) in _snapshots.Where(static p => p.Key != StackRepository.Manifests))
        {
            await _repository.DeleteAsync(part, Retention.UnusedParts(snapshots, backups, expired), ct);
        }
    }

    // A volume may have left the stack since. A backup that is corrupt must not fail all further ones.
    private async Task ListFormerPartsAsync(BackupSnapshot backup, CancellationToken ct)
    {
        try
        {
            foreach ((string part, _) in StackRepository.PartsOf(await _repository.ReadManifestAsync(backup.Id, ct)))
            {
                _snapshots[part] = _snapshots.GetValueOrDefault(part) ?? await _repository.ListAsync(part, ct);
            }
        }
        catch (IOException e)
        {
            await attempt.WarnAsync([$"parts of the expired backup {backup.Id[..8]} may remain: {e.Message}"], ct);
        }
    }
}

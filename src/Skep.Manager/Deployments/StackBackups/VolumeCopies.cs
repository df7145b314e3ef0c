using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Captures all volumes and directories of a stack at one moment. Each node copies them on its own disk while the tasks run, and the last
/// changes while all of those are stopped. The copies are uploaded afterwards.
/// </summary>
/// <param name="manifest">A path that turns out to be no directory moves to its gaps.</param>
internal sealed class VolumeCopies(OperationAttempt attempt, StackRepository repository, StackBackupManifest manifest)
{
    private readonly List<Copy> _copies = [];
    private readonly List<string> _downtimeWarnings = [];

    /// <summary>The moment of the copies; null if there are none.</summary>
    public DateTimeOffset? StoppedAt { get; private set; }

    public static Node NodeOf(IStoreView view, BackedUpVolume volume) => volume.Path.Length == 0
        ? VolumeChecks.NodeOf(view, volume.Name)
        : VolumeChecks.Usable(view, HostBinds.NodeOf(view.ByName<Service>(volume.Services[0])?.Spec) ?? "");

    /// <param name="beforeStop">Throws if the tasks must not be stopped any more.</param>
    public async Task CopyAsync(Action beforeStop, CancellationToken ct)
    {
        // One at a time, so that each sees the space that the others have left.
        foreach (BackedUpVolume volume in manifest.Volumes.ToList())
        {
            await CopyWhileRunningAsync(volume, ct);
        }
        if (_copies.Count == 0)
        {
            return;
        }
        beforeStop();
        await attempt.PrepareTasksAsync(ct);
        var expectStop = new VolumeStep { Action = StepAction.ExpectStop, MaxDowntime = VolumeChecks.DowntimeOf(null).ToDuration() };
        await Task.WhenAll(_copies.Select(copy => copy.Session.RunAsync(expectStop, ct)));
        await attempt.WarnAsync(_downtimeWarnings, ct);
        await attempt.WhileStoppedAsync(maxDowntime: null, FinishAsync, ct);
        await attempt.SetStageAsync(VolumeHold.Types.Stage.Locked, ct);
    }

    /// <summary>Makes the unverified snapshot of a volume's copy.</summary>
    public async Task<(IVolumeSession Session, VolumeStepResult Made)> UploadAsync(BackedUpVolume volume, CancellationToken ct)
    {
        attempt.Step = $"backing up {StackRepository.Describe(volume)}";
        Copy copy = _copies.Find(copy => copy.Name == volume.Name)!;
        var step = new VolumeStep(await repository.StepAsync(volume.Name, StepAction.BackUp)) { FromCopy = true };
        return (copy.Session, copy.Made ?? await copy.Session.RunAsync(step, ct));
    }

    private async Task CopyWhileRunningAsync(BackedUpVolume volume, CancellationToken ct)
    {
        string subject = StackRepository.Describe(volume), nodeId = attempt.Read(view => NodeOf(view, volume)).Id;
        attempt.Step = $"copying {subject}";
        IVolumeSession session = await (volume.Path.Length == 0
            ? attempt.OpenAsync(nodeId, volume.Name, ct)
            : attempt.OpenDirectoryAsync(nodeId, volume.Name, volume.Path, ct));
        await session.RunAsync(await repository.StepAsync(volume.Name, StepAction.OpenRepository), ct);
        VolumeStepResult first = await session.RunAsync(StepAction.Copy, ct);
        if (first.IsNoDirectory)
        {
            string gap = $"the path {UserText.Short(volume.Path)} of {volume.Services[0]}, which is no directory on its node's disk";
            bool wasAccepted = attempt.Read(view => BackupSchedules.Find(view, attempt.Stored.Backup.Volume))?.Gaps.Contains(gap) == true;
            if (!wasAccepted)
            {
                await CheckHadNoDataAsync(volume, "is not on its node's disk", ct);
            }
            manifest.Volumes.Remove(volume);
            manifest.Gaps.Add(gap);
            manifest.OtherPaths.Add(volume.Path);
            await attempt.WriteAsync((_, stored) => stored.Gaps.Add(gap), ct);
            return;
        }
        if (first.LacksSpace)
        {
            _downtimeWarnings.Add($"the node has no space for a copy of {subject}, so the tasks are stopped during its upload");
        }
        else if (first.SizeBytes == 0 && volume.Path.Length > 0)
        {
            await CheckHadNoDataAsync(volume, "is empty", ct);
        }
        for ((ulong before, ulong carried) = (ulong.MaxValue, first.SizeBytes); VolumeMove.IsAnotherPassUseful(before, carried);)
        {
            (before, carried) = (carried, (await session.RunAsync(StepAction.Copy, ct)).SizeBytes);
        }
        _copies.Add(new(volume.Name, session, first.LacksSpace));
    }

    // A directory has no identity, as a volume has. If its disk is not mounted, its backups must not displace the good ones.
    private async Task CheckHadNoDataAsync(BackedUpVolume directory, string state, CancellationToken ct)
    {
        if (await repository.ListAsync(directory.Name, ct) is not [.., { SizeBytes: > 0 }])
        {
            return;
        }
        string reason = $"{StackRepository.Describe(directory)} {state}, and had data in the last backup";
        if (attempt.Stored.Backup.Stack.Keep is null)
        {
            await attempt.WarnAsync([reason], ct);
            return;
        }
        await attempt.WriteAsync((tx, stored) => StoredVolumes.SuspendBackups(tx, stored.Backup.Volume, reason), ct);
        throw new IOException($"{reason}; restore it, or back up once more to accept that");
    }

    private Task FinishAsync(CancellationToken ct)
    {
        attempt.Step = "copying the last changes";
        StoppedAt = attempt.Time.GetUtcNow();
        var noWriter = new VolumeStep { Action = StepAction.CheckUnused, AllowsReaders = true };

        // The nodes do the work.
        var all = new ParallelOptions { MaxDegreeOfParallelism = _copies.Count, CancellationToken = ct };
        return Parallel.ForEachAsync(_copies, all, async (copy, token) =>
        {
            await copy.Session.RunAsync(noWriter, token);
            if (copy.LacksSpace)
            {
                copy.Made = await copy.Session.RunAsync(await repository.StepAsync(copy.Name, StepAction.BackUp), token);
            }
            else
            {
                await copy.Session.RunAsync(StepAction.Copy, token);
            }
            await copy.Session.RunAsync(noWriter, token);
        });
    }

    private sealed record Copy(string Name, IVolumeSession Session, bool LacksSpace)
    {
        /// <summary>The snapshot, if there was no space for a copy.</summary>
        public VolumeStepResult? Made { get; set; }
    }
}

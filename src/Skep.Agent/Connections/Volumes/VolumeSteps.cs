using Skep.Agent.Executors;
using Skep.Agent.Volumes;
using Skep.Api;
using Skep.Linux;
using Skep.Specs;
using Skep.Storage;
using Skep.Storage.Restic;
using Skep.Storage.Trees;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Agent.Connections;

/// <summary>Carries out the steps of one session, as <see cref="VolumeStep"/> defines them.</summary>
internal sealed class VolumeSteps(
    VolumeSessionRequest session,
    IVolumeDirectories? volumes,
    BindInspector? binds,
    DumpCommands commands,
    string cacheDirectory,
    TimeProvider time)
{
    private readonly DirectorySteps? _directory = session.Directory.Length > 0 ? new(session.Directory) : null;
    private TreeSender? _sender;
    private VolumeDirectory? _staged;

    private IVolumeDirectories Engine => volumes ?? throw new IOException("this node has no container engine");

    private BindInspector Binds => binds ?? throw new IOException("this node has no container engine");

    private VolumeDirectory Staged => _staged ?? throw new InvalidOperationException("nothing is staged");

    public Task<VolumeStepResult> RunAsync(VolumeStep step, Stream input, Stream output, CancellationToken ct) => step.Action switch
    {
        StepAction.Claim when _directory is not null =>
            WithoutResult(BlockingWork.RunAsync(() => _directory.Claim(mayReplace: step.ReplacedVolume.Length > 0))),
        StepAction.CheckUnused when _directory is not null => WithoutResult(Engine.CheckPathUnwrittenAsync(_directory.Path, ct)),
        StepAction.Activate when _directory is not null => ActivateDirectoryAsync(_directory, step.ReplacedVolume, ct),
        StepAction.Copy when _directory?.IsOnDisk == false => SkipDirectoryAsync(ct),
        StepAction.Measure => MeasureAsync(ct),
        StepAction.Claim when step.ReplacedVolume.Length > 0 => WithoutResult(SetAsideAsync(step.ReplacedVolume, ct)),
        StepAction.Claim => WithoutResult(ClaimAsync(session.Volume, ct)),
        StepAction.CheckSpace => WithoutResult(CheckSpaceAsync((long)step.SizeBytes, ct)),
        StepAction.Stage => WithoutResult(StageAsync((long)step.SizeBytes, ct)),
        StepAction.Send when step.Command.Length > 0 => WithoutResult(commands.DumpAsync(step, output, ct)),
        StepAction.Send => WithoutResult(BlockingWork.RunAsync(() => _sender!.Send(output, ct))),
        StepAction.Receive => WithoutResult(Staged.WriteAsync(token => ReceiveAsync(step, input, token), time, ct)),
        StepAction.Activate when step.Command.Length > 0 => WithoutResult(commands.LoadAsync(step, session.Volume, Staged, ct)),
        StepAction.Activate => WithoutResult(ActivateAsync(step.ReplacedVolume, ct)),
        StepAction.Discard => DiscardAsync(ct),
        StepAction.CheckUnused when step.AllowsReaders => WithoutResult(Engine.CheckUnwrittenAsync(session.Volume, ct)),
        StepAction.CheckUnused => WithoutResult(Engine.CheckUnusedAsync(session.Volume, ct)),
        StepAction.Mark => WithoutResult(Engine.MarkAsync(session.Volume, step.Identity, ct)),
        StepAction.Copy => CopyAsync(ct),
        StepAction.BackUp when step.FromCopy => RepositoryOf(step).BackUpAsync(Staged, ct, fromCopy: true),
        StepAction.BackUp => BackUpAsync(step, ct),
        StepAction.Fetch => FetchAsync(step, ct),
        _ => RepositorySteps.RunAsync(RepositoryOf(step), step, ct),
    };

    /// <summary>A database can serve from files that it has allocated, and still fail to start, because it creates others then.</summary>
    /// <exception cref="IOException">The disk of the data is full.</exception>
    public async Task CheckSpaceForRestartAsync(CancellationToken ct)
    {
        VolumeDirectory volume = await ExistingAsync(ct);
        if (volume.IsDiskFull)
        {
            string remedy = _directory is null ? $"free some space, or run swarmctl volume move {session.Volume} NODE" : "free some space";
            throw new IOException($"the disk of {volume.Data} is full, so a stopped task might not start again; {remedy}");
        }
    }

    public void DeleteStaging() => _staged?.DeleteStaging();

    private static async Task<VolumeStepResult> WithoutResult(Task step)
    {
        await step;
        return new();
    }

    // The data may have vanished since the node's last report.
    private async Task<VolumeDirectory> ExistingAsync(CancellationToken ct)
    {
        if (_directory is not null)
        {
            return _directory.Existing;
        }
        VolumeDirectory volume = await Engine.FindAsync(session.Volume, ct)
            ?? throw new IOException($"the engine has no volume {session.Volume}");
        if (session.Identity is { } expected && !(await Engine.InspectAsync(session.Volume, ct)).Identity.Satisfies(expected))
        {
            throw new IOException($"volume {session.Volume} does not have the data that it had; see swarmctl cluster status");
        }
        return volume;
    }

    private async Task<VolumeStepResult> MeasureAsync(CancellationToken ct)
    {
        string directory = (await ExistingAsync(ct)).Data;
        long size = 0;
        await BlockingWork.RunAsync(() => size = TreeSender.Measure(directory, ct));
        _sender = new(directory, size, time);
        return new() { SizeBytes = (ulong)size };
    }

    private async Task<VolumeStepResult> CopyAsync(CancellationToken ct)
    {
        VolumeDirectory volume = await ExistingAsync(ct);
        if (_staged is null)
        {
            await CheckMountAsync(ct);

            // The volume grows meanwhile.
            long size = (long)(await MeasureAsync(ct)).SizeBytes;
            await BlockingWork.RunAsync(volume.DeleteStaging);
            if (!volume.HasSpaceFor(size + (size / 10)))
            {
                return new() { LacksSpace = true };
            }
            _staged = volume;
            volume.Stage(size);
        }
        Task<long> copied = null!;
        await Staged.WriteWithoutSyncAsync(token => copied = LocalTreeCopy.RunAsync(_sender!, Staged.StagedTree, token), time, ct);
        return new() { SizeBytes = (ulong)await copied };
    }

    private async Task<VolumeStepResult> SkipDirectoryAsync(CancellationToken ct)
    {
        await CheckMountAsync(ct);
        return new() { IsNoDirectory = true };
    }

    // Backups of an old copy would displace the good ones.
    private async Task CheckMountAsync(CancellationToken ct)
    {
        if (_directory is null || binds is null)
        {
            return;
        }
        if (await binds.FindWrongMountAsync(_directory.Path, ct) is { } found)
        {
            throw new IOException(
                $"{UserText.Short(found.Path)} is not the directory that a task has last used, which was on the file system at "
                + $"{UserText.Short(found.FormerMountPoint)}; return to the mounts of that time. To accept the present "
                + $"directory instead, so that tasks continue without the files of that one, create the file {AcceptFile.Name} in it");
        }
    }

    private async Task<VolumeDirectory> ClaimAsync(string name, CancellationToken ct)
    {
        await Engine.CheckUnusedAsync(name, ct);
        VolumeDirectory volume = await CreateAsync(name, ct);
        return volume.TryClaim(session.OperationId) ? volume
            : throw new IOException(
                $"it already has data in volume {name}; if that is not needed, delete it with swarmctl volume rm --node");
    }

    // It can be repeated: once the data is set aside, the volume is empty.
    private async Task SetAsideAsync(string name, CancellationToken ct)
    {
        await Engine.CheckUnusedAsync(session.Volume, ct);
        VolumeDirectory volume = await CreateAsync(session.Volume, ct);
        await CreateAsync(name, ct);
        if (!volume.TryClaim(session.OperationId))
        {
            volume.MoveDataTo(await ClaimAsync(name, ct));
            await ClaimAsync(session.Volume, ct);
        }
    }

    // Data that is set aside keeps its owner.
    private Task<VolumeDirectory> CreateAsync(string name, CancellationToken ct) => Engine.CreateAsync(name, session.Owner, ct);

    private async Task CheckSpaceAsync(long sizeBytes, CancellationToken ct)
    {
        VolumeDirectory? present = _directory switch
        {
            null => await Engine.FindAsync(session.Volume, ct),
            { IsOnDisk: true } when Directory.Exists(_directory.Path) => _directory.Existing,
            _ => null,
        };
        await BlockingWork.RunAsync(() => present?.CheckSpace(sizeBytes));
    }

    private async Task StageAsync(long sizeBytes, CancellationToken ct)
    {
        _staged = _directory?.Create() ?? await CreateAsync(session.Volume, ct);
        await BlockingWork.RunAsync(() => _staged.Stage(sizeBytes));
    }

    private async Task ReceiveAsync(VolumeStep step, Stream input, CancellationToken ct)
    {
        if (step.Command.Length == 0)
        {
            await BlockingWork.RunAsync(() => TreeReceiver.Receive(Directory.CreateDirectory(Staged.StagedTree).FullName, input, ct));
            return;
        }
        await using FileStream file = File.Create(Staged.StagedDump);
        await input.CopyToAsync(file, ct);
    }

    private async Task ActivateAsync(string replacedVolume, CancellationToken ct)
    {
        VolumeDirectory? replaced = replacedVolume.Length > 0 ? await ClaimAsync(replacedVolume, ct)
            : Staged.IsClaimedBy(session.OperationId) ? null
            : throw new IOException($"volume {session.Volume} was removed or replaced during the operation");
        await Engine.CheckUnusedAsync(session.Volume, ct);

        // A leader that has given up lets tasks start.
        ct.ThrowIfCancellationRequested();
        Staged.Activate(replaced);
    }

    private async Task<VolumeStepResult> ActivateDirectoryAsync(DirectorySteps directory, string suffix, CancellationToken ct)
    {
        await Engine.CheckPathUnwrittenAsync(directory.Path, ct);
        ct.ThrowIfCancellationRequested();
        var result = new VolumeStepResult();
        if (directory.Activate(Staged, suffix) is { } replaced)
        {
            result.Warnings.Add($"the earlier files are kept in {replaced}");
        }
        if (await Binds.FindWrongMountAsync(directory.Path, ct) is { } moved)
        {
            result.Warnings.Add(
                $"{UserText.Short(moved.Path)} is restored to another file system than the one on which a task has last used it. "
                + $"That one was mounted at {UserText.Short(moved.FormerMountPoint)}, and may have newer files");
        }
        await Binds.AcceptRestoredAsync(directory.Path, ct);
        return result;
    }

    private async Task<VolumeStepResult> DiscardAsync(CancellationToken ct)
    {
        if (await Engine.FindAsync(session.Volume, ct) is not { } volume)
        {
            return new();
        }
        await BlockingWork.RunAsync(volume.DeleteStaging);
        if (!volume.IsClaimedBy(session.OperationId))
        {
            return new() { VolumeRemains = true };
        }
        await Engine.RemoveAsync(session.Volume, ct);
        return new();
    }

    private ResticRepository RepositoryOf(VolumeStep step) =>
        step.Repository?.Location.Contains($"/volumes/{session.Volume}/{VolumeDirectory.DataName}/", StringComparison.Ordinal) == true
        || (_directory is not null && HostBinds.IsWithin(step.Repository?.Location ?? "", _directory.Path))
            ? throw new IOException("the repository is inside the data, and would be lost with it; choose another directory")
            : new(step.Repository ?? new(), step.ClusterId, cacheDirectory, time);

    private async Task<VolumeStepResult> BackUpAsync(VolumeStep step, CancellationToken ct) => step.Command.Length > 0
        ? await RepositoryOf(step).BackUpAsync((output, token) => commands.DumpAsync(step, output, token), ct)
        : await RepositoryOf(step).BackUpAsync(await ExistingAsync(ct), ct);

    private async Task<VolumeStepResult> FetchAsync(VolumeStep step, CancellationToken ct)
    {
        Task<BackupSnapshot> fetched = null!;
        await Staged.WriteAsync(
            token => fetched = RepositoryOf(step).FetchAsync(step.Snapshot, step.Command.Length > 0, Staged, token), time, ct);
        return new() { Snapshots = { await fetched } };
    }
}

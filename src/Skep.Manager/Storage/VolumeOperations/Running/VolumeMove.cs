using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.VolumeOperations;

/// <summary>Copies volumes while their tasks run, and the rest while they are stopped. The source's data is only read.</summary>
internal sealed class VolumeMove(OperationAttempt attempt)
{
    // The tasks are stopped meanwhile.
    private static readonly TimeSpan MarkTimeout = TimeSpan.FromSeconds(5);

    private const ulong SmallPassBytes = 64 * 1024 * 1024;

    private readonly List<(IVolumeSession Source, IVolumeSession Target)> _volumes = [];

    /// <summary>Passes are repeated while they carry much, and less than half of the one before.</summary>
    public static bool IsAnotherPassUseful(ulong before, ulong carried) => carried > SmallPassBytes && carried < before / 2;

    public async Task RunAsync(CancellationToken ct)
    {
        ulong size = await StageAsync(ct);
        ulong carried = await CopyAsync($"copying {ByteSizes.Format((long)size)}", ct);
        for (ulong before = ulong.MaxValue; IsAnotherPassUseful(before, carried);)
        {
            (before, carried) = (carried, await CopyAsync("copying changes", ct));
        }
        await attempt.PrepareTasksAsync(ct);
        await CheckNodesAsync(ct);
        await attempt.WhileStoppedAsync(attempt.Stored.Move.MaxDowntime, FinishAsync, ct);
        await attempt.CommitAsync(snapshot: "", ct);
        await SupersedeSourcesAsync(ct).WaitAsync(MarkTimeout, attempt.Time, ct);
        await attempt.SetStageAsync(VolumeHold.Types.Stage.Locked, ct);
    }

    // Only after the commit, because a failed move continues on the source. If this fails, the node's next report makes up for it.
    private async Task SupersedeSourcesAsync(CancellationToken ct)
    {
        string nodeId = attempt.Operation.NodeId;
        if (attempt.Read(view => view.Get<Node>(nodeId))?.Supports(Feature.VolumeIdentities) != true)
        {
            return;
        }
        foreach ((string name, (IVolumeSession source, _)) in attempt.Operation.Volumes.Zip(_volumes))
        {
            StoredVolume volume = attempt.Read(view => StoredVolumes.Find(view, name))!;
            VolumeIdentity superseded = volume.SupersededIdentityOf(volume.CopyOn(nodeId)!);
            await source.RunAsync(new VolumeStep { Action = StepAction.Mark, Identity = superseded }, ct);
        }
    }

    private async Task<ulong> StageAsync(CancellationToken ct)
    {
        ulong size = 0;
        foreach (string volume in attempt.Operation.Volumes)
        {
            IVolumeSession source = await attempt.OpenAsync(attempt.Operation.NodeId, volume, ct);
            size += (await source.RunAsync(StepAction.Measure, ct)).SizeBytes;
            IVolumeSession target = await attempt.OpenAsync(attempt.Operation.TargetNodeId, volume, ct);
            await target.ClaimAsync(attempt, volume, ct);
            await target.RunAsync(new VolumeStep { Action = StepAction.Stage, SizeBytes = size }, ct);
            _volumes.Add((source, target));
        }
        return size;
    }

    // Preparing tasks can take minutes. A target that was lost meanwhile should cost no downtime.
    private Task CheckNodesAsync(CancellationToken ct) => Task.WhenAll(_volumes.Select(v => v.Target.RunAsync(StepAction.CheckUnused, ct)));

    private async Task FinishAsync(CancellationToken ct)
    {
        await CheckSourcesAsync();
        await CopyAsync("copying the last changes", ct);
        await CheckSourcesAsync();
        await Task.WhenAll(_volumes.Select(v => v.Target.RunAsync(StepAction.Activate, ct)));

        Task CheckSourcesAsync() => Task.WhenAll(_volumes.Select(v => v.Source.RunAsync(StepAction.CheckUnused, ct)));
    }

    private async Task<ulong> CopyAsync(string step, CancellationToken ct)
    {
        attempt.Step = step;
        ulong before = attempt.TransferredBytes;
        foreach ((IVolumeSession source, IVolumeSession target) in _volumes)
        {
            await target.RunAsync(
                new() { Action = StepAction.Receive },
                (sink, token) => source.RunAsync(new() { Action = StepAction.Send }, input: null, sink.CountedBy(attempt), token),
                output: null,
                ct);
        }
        return attempt.TransferredBytes - before;
    }
}

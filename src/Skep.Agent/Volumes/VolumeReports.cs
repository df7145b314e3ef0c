using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <param name="IsDelivered">False after a failure, and while a manager lacks the feature.</param>
/// <param name="Failure">Why the report must be repeated; null if it need not.</param>
internal readonly record struct ReportResult(bool IsDelivered, string WaitReason = "", string? Failure = null);

/// <summary>
/// Tells the leader what is on the node's disk, and writes the identities that it assigns. The leader decides what
/// follows from a report, because only it knows what should be there.
/// </summary>
/// <param name="volumes">Null if the node has no engine.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class VolumeReports(
    IVolumeDirectories? volumes, DirectoryUses uses, AgentSessions sessions, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    // One report at a time, so that the leader does not take an older view of the disk for the newer.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly HashSet<string> _unwritable = new(StringComparer.Ordinal);

    /// <summary>Null if the node has no engine.</summary>
    public BindInspector? Binds { get; } = volumes is null ? null : new(volumes, uses, time, logger);

    /// <summary>The paths that the leader checks. A framework looks after the data of its tasks.</summary>
    public static List<string> BindsOf(SwarmTask task) => task.ServiceId.Length > 0 ? HostBinds.CheckedPathsOf(task.Spec) : [];

    /// <summary>
    /// Reports all volumes for as long as a session lasts: at its start, after the engine's events, and periodically.
    /// </summary>
    public async Task RunAsync(CallInvoker calls, CancellationToken ct)
    {
        var changes =
            Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        await (volumes is null
            ? Task.Delay(Timeout.Infinite, ct)
            : Task.WhenAll(ReportChangesAsync(calls, changes.Reader, ct), WatchAsync(changes.Writer, ct)));
    }

    /// <summary>Has the leader check a task's volumes before its container is created or started.</summary>
    /// <returns>Why the task must wait; null if it may continue.</returns>
    public async Task<string?> WhyWaitAsync(SwarmTask task, bool isStarting, CancellationToken ct)
    {
        List<string> names = NamedVolumes.MountedBy(task);
        if (volumes is null || names.Count + BindsOf(task).Count == 0)
        {
            return null;
        }
        IEnumerable<BindSource> directories = [];
        (_, string reason, string? failure) = await TryReportAsync(InspectAsync, ct);
        if (failure is not null || reason.Length > 0)
        {
            return failure ?? reason;
        }
        if (isStarting)
        {
            // A job may start on its schedule, so it does not choose a directory for the services that share it.
            await uses.AddMountsAsync(directories.Where(source => task.JobIteration is null || !source.IsReplaced));
        }
        return null;

        async Task<VolumeReport> InspectAsync()
        {
            VolumeReport report = await InspectAllAsync(task, await InspectBindsAsync(task, ct), names, ct);
            directories = report.BindSources;
            report.IsStarting = isStarting;
            report.Twin = (isStarting ? await volumes.FindTwinAsync(task, ct) : null) ?? "";
            return report;
        }
    }

    /// <summary>Records the use of a task's directories, before it can write to them.</summary>
    public Task NoteStartAsync(SwarmTask task) => uses.AddAsync(BindsOf(task));

    /// <summary>Records the uses that a full disk or an earlier release has left out.</summary>
    /// <param name="running">The tasks that ran when the agent stopped. That may be long ago, so their own times count.</param>
    public Task NoteResumedAsync(IEnumerable<SwarmTask> running) => uses.AddMissedAsync(
        from task in running
        where task.Status.Timestamp is not null
        from path in BindsOf(task)
        select new BindSource { Path = path, UsedAt = task.Status.Timestamp });

    /// <summary>Tells the leader which volumes of its image a task has, and which of them it has written.</summary>
    public Task<ReportResult> TryReportImageVolumesAsync(SwarmTask task, List<ImageVolume> ofImage, CancellationToken ct)
    {
        return TryReportAsync(InspectAsync, ct);

        async Task<VolumeReport> InspectAsync()
        {
            IEnumerable<string> written = ofImage.Where(static volume => volume.IsWritten).Select(static volume => volume.Name);
            VolumeReport report = await InspectAllAsync(task, await InspectUsableBindsAsync(task, ct), written, ct);
            report.ImageVolumes.Add(ofImage);
            report.ServiceId = task.ServiceId;
            return report;
        }
    }

    /// <summary>Reports all volumes, because the leader is about to decide. Files come without an event.</summary>
    public async Task ReportNowAsync(CancellationToken ct)
    {
        if (volumes is null)
        {
            return;
        }

        try
        {
            SessionChannel session = await sessions.CurrentAsync(ct).WaitAsync(RetryInterval, time, ct);
            await ReportAsync(session.Calls, () => volumes.ListAsync(ct), ct);
        }
        catch (TimeoutException e)
        {
            // Success without a report would tell the leader that this node has no data.
            throw new TaskTemporaryException("the node has no session in which to report its volumes", e);
        }
    }

    /// <summary>Waits for the report in progress. Later ones show the disk as it is from now on.</summary>
    public async Task FlushAsync(CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        _turn.Release();
    }

    // A Docker Engine, or a manager of an earlier release, which denies the methods that it does not know.
    private static bool IsUnsupported(RpcException e) =>
        e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied
            && !RemovedNode.IsRefusal(e.Status.Detail);

    private async Task<List<BindSource>> InspectBindsAsync(SwarmTask task, CancellationToken ct) =>
        BindsOf(task) is [_, ..] paths ? await Binds!.InspectAsync(paths, ct) : [];

    // The end of a task waits for the report of its image's volumes, and must not wait for the repair of another disk.
    private async Task<List<BindSource>> InspectUsableBindsAsync(SwarmTask task, CancellationToken ct)
    {
        try
        {
            return await InspectBindsAsync(task, ct);
        }
        catch (TaskTemporaryException e) when (TaskErrors.IsFileSystemFault(e.Message))
        {
            VolumeLog.NotReported(logger, e.Message);
            return [];
        }
    }

    private async Task<VolumeReport> InspectAllAsync(
        SwarmTask task, List<BindSource> binds, IEnumerable<string> names, CancellationToken ct)
    {
        var report = new VolumeReport { TaskId = task.Id, BindSources = { binds } };
        foreach (string name in names)
        {
            report.Volumes.Add(await volumes!.InspectAsync(name, ct));
        }
        return report;
    }

    private async Task<ReportResult> TryReportAsync(Func<Task<VolumeReport>> inspect, CancellationToken ct)
    {
        try
        {
            SessionChannel session = await sessions.CurrentAsync(ct).WaitAsync(CallTimeout, time, ct);
            VolumeInstructions instructions = await ReportAsync(session.Calls, inspect, ct);
            return new(IsDelivered: !instructions.IsProvisional, instructions.WaitReason);
        }
        catch (RpcException e) when (IsUnsupported(e))
        {
            return new(IsDelivered: false);
        }
        catch (Exception e) when (e is RpcException or TimeoutException or TaskTemporaryException or ObjectDisposedException)
        {
            ct.ThrowIfCancellationRequested();
            string reason = (e as RpcException)?.Status.Detail ?? e.Message;
            return new(IsDelivered: false, Failure: $"waiting for the check of its volumes: {reason}");
        }
    }

    private async Task ReportChangesAsync(CallInvoker calls, ChannelReader<bool> changes, CancellationToken ct)
    {
        while (true)
        {
            TimeSpan interval = MaxInterval;
            await uses.SaveAsync();
            try
            {
                await ReportAsync(calls, () => volumes!.ListAsync(ct), ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                // The session reports problems with the manager, and the node's health those with the engine.
                VolumeLog.NotReported(logger, e.Message);
                interval = e is RpcException refusal && !IsUnsupported(refusal) ? RetryInterval : MaxInterval;
            }
            await Task.Delay(MinInterval, time, ct);
            using var timer = new CancellationTokenSource(interval, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
            await ((Task)changes.ReadAsync(either.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private async Task WatchAsync(ChannelWriter<bool> changes, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                await volumes!.WatchAsync(() => changes.TryWrite(true), ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                VolumeLog.EventsLost(logger, e.Message);
            }
            await Task.Delay(RetryInterval, time, ct);
        }
    }

    // An identity counts only once the leader has seen it on the disk, so a second report follows.
    private async Task<VolumeInstructions> ReportAsync(CallInvoker calls, Func<Task<VolumeReport>> inspect, CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            VolumeInstructions instructions = await SendAsync();
            bool hasChanged = false;
            foreach (string path in instructions.CreatePaths)
            {
                hasChanged |= TryCreate(path);
            }
            if (instructions.AcceptPaths.Count > 0)
            {
                await Binds!.AcceptAsync(instructions.AcceptPaths, ct);
                hasChanged = true;
            }
            foreach (VolumeMark mark in instructions.Marks)
            {
                hasChanged |= await TryMarkAsync(mark, ct);
            }
            return hasChanged ? await SendAsync() : instructions;
        }
        finally
        {
            _turn.Release();
        }

        async Task<VolumeInstructions> SendAsync()
        {
            VolumeReport report = await inspect();
            foreach (DiskVolume disk in report.Volumes)
            {
                disk.IsUnwritable = disk.Identity is null && _unwritable.Contains(disk.Name);
            }
            return await new V1.Volumes.VolumesClient(calls)
                .ReportAsync(report, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: ct);
        }
    }

    // The engine then rejects the task, and names the path.
    private bool TryCreate(string path)
    {
        try
        {
            volumes!.CreatePath(path);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            VolumeLog.NotCreated(logger, path, e.Message);
            return false;
        }
    }

    // A full disk, or a daemon without root, must not keep a task from starting.
    private async Task<bool> TryMarkAsync(VolumeMark mark, CancellationToken ct)
    {
        try
        {
            await volumes!.MarkAsync(mark.Volume, mark.Identity, ct);
            _unwritable.Remove(mark.Volume);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            bool isFirstFailure = _unwritable.Add(mark.Volume);
            if (isFirstFailure)
            {
                VolumeLog.NotMarked(logger, mark.Volume, e.Message);
            }
            return false;
        }
    }
}

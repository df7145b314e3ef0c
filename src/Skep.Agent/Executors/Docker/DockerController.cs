using System.Net;
using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors.Docker.Podman;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using ContainerStatus = Docker.Swarmkit.V1.ContainerStatus;
using PortStatus = Docker.Swarmkit.V1.PortStatus;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Runs a task as a container of the engine. It finds the container by its name, which is unique for each task. So after a restart of the
/// node it finds what was done before, and creates or starts nothing twice. Source: moby/moby
/// daemon/cluster/executor/container/controller.go.
/// </summary>
internal sealed class DockerController : IController, IReachableController, IExecController, IFileController, IImageVolumeController
{
    // Docker's exit code for a container whose end it has not observed.
    private const int UnknownExitCode = 255;

    private readonly SwarmTask _task;
    private readonly ITaskDependencies _dependencies;
    private readonly EngineServices _services;
    private readonly string _name;
    private readonly ContainerWatch _watch;
    private readonly ContainerHealth _health;
    private readonly PodmanHealthTimer _healthTimer;
    private readonly ContainerStop _stop;
    private readonly ContainerProcess _process;
    private readonly ContainerFiles _files;
    private readonly ContainerOverlays _overlays;
    private readonly ContainerMounts _mounts;
    private readonly MountChecks _mountChecks;
    private readonly ContainerCreation _creation;
    private readonly ContainerEngineApi _engineApi;
    private readonly SharedNetwork? _sharedNetwork;
    private readonly ContainerRun? _run;

    // False for a container that an earlier run of the daemon has started.
    private bool _hasRequestedStart;
    private string _sysctlWarning = "";

    public DockerController(SwarmTask task, ITaskDependencies dependencies, EngineServices services)
    {
        (_task, _dependencies, _services) = (task, dependencies, services);
        _overlays = new ContainerOverlays(task, dependencies.Network, services);
        _name = ObjectNames.Of(task);
        services.BuiltInClients.Add(this, task);
        _watch = new ContainerWatch(_name, task.Id, services);
        _health = new ContainerHealth(task, services);
        _healthTimer = new PodmanHealthTimer(services);
        _files = new ContainerFiles(services.Engine, _name);
        _mounts = new ContainerMounts(task, dependencies, _overlays, services);
        _mountChecks = new MountChecks(task, services);
        _engineApi = new ContainerEngineApi(task, services);
        _creation = new ContainerCreation(_name, task, _watch, _overlays, services);
        _stop = new ContainerStop(_name, task.Id, _watch, services) { Grace = GraceOf(task), HasData = WrittenData.Of(task).Any() };
        _process = new ContainerProcess(_watch, _stop, dependencies.Network);
        _sharedNetwork = SharedNetwork.Of(task, services);
        _run = SkepLabels.Of(task)[SkepLabels.Run] is null ? null : new ContainerRun(new(_name, services), task.Id, _watch, services);
        services.Images.Hold(this, task.ServiceId, ImageReference.InEngine(task.Spec.Container.Image));
    }

    /// <summary>The engine's warnings when it created the container, and this node's.</summary>
    public string Remarks => $"{_creation.Warnings} {_engineApi.Remark} {_sysctlWarning}".Trim();

    public string? ContainerId { get; private set; }

    private EngineClient Engine => _services.Engine;

    public Task UpdateAsync(SwarmTask task, CancellationToken ct)
    {
        _stop.Grace = GraceOf(task);
        _creation.MountedVolumes = NamedVolumes.MountedBy(task);
        return Task.CompletedTask;
    }

    public async Task PrepareAsync(CancellationToken ct)
    {
        HostOptionCheck.Require(_task, _services.Options.AllowedHostAccess);
        await ContainerHostOptions.RequireModulesAsync(_task, Engine, ct);
        System.Version version = await Engine.VersionAsync(ct);
        CreateContainerParameters request = ContainerRequest.Of(
            ContainerValues.Expand(_task, _dependencies), _services.Options.StateDirectory, _services.Files.Mounts(_task), version);
        await _engineApi.AddToAsync(request, ct);
        _mounts.AddDisplay(request);
        bool isPodman = await Engine.IsPodmanAsync(ct);
        _overlays.AddTo(request, version, isPodman);
        _sysctlWarning = InterfaceSysctls.AddTo(request, _task, hasOption: !isPodman && version >= InterfaceSysctls.OptionSince);
        if (_sharedNetwork is not null)
        {
            request.HostConfig!.NetworkMode = await _sharedNetwork.FindModeAsync(ct);
        }

        await _overlays.ProvideAsync(ct);
        await _mounts.AddResolverAsync(request, ct);
        await _mounts.WriteFilesAsync(ct);
        ContainerInspectResponse container = await _creation.ProvideAsync(request, ct);
        ContainerId = container.ID;
        if (await OwnedVolumeCheck.WhyNotAsync(_task, Engine, ct) is { } foreign)
        {
            await RemoveAsync(ct);
            throw new TaskRejectedException(foreign);
        }

        if (ContainerLimits.Missing(request.HostConfig!, container.HostConfig!) is { } missing)
        {
            await RemoveAsync(ct);
            throw new TaskRejectedException(
                $"limit of {missing}: the engine does not support it on this machine{(Remarks.Length > 0 ? $": {Remarks}" : "")}");
        }
    }

    public async Task StartAsync(CancellationToken ct)
    {
        await _creation.SettleAsync(ct);
        Inspection inspection = await RejoinNetworkAsync(await _watch.InspectAsync(ct), ct);
        if (inspection is { Container: { } created, WasStarted: false })
        {
            // The node may have been restarted with other flags since it created the container.
            HostOptionCheck.Require(_task, _services.Options.AllowedHostAccess);

            // The files are in memory, so they are gone if the machine was restarted.
            await _mounts.WriteFilesAsync(ct);
            await _engineApi.BeforeStartAsync(created, ct);
            await _mounts.OpenSandboxAsync(_files, ct);
            await AttachAsync(created, ct);
            await (_run?.UntilAttachedAsync(ct) ?? Task.CompletedTask);
            await new AnonymousVolumes(created, _services).MarkStartAsync(ct);
            _hasRequestedStart = true;
            try
            {
                _engineApi.IsAttached = await _creation.StartAsync(ct);
                await (_run?.NoteStartAsync(ct) ?? Task.CompletedTask);
            }
            catch (EngineException e) when (_overlays.IsAddressInUse(e))
            {
                throw new TaskTemporaryException("waiting for the container that had the task's address to stop", e);
            }
            catch (EngineException e) when (_overlays.IsMissingNetwork(e))
            {
                // The container refers to a network that someone has removed, by its id.
                await _creation.RemoveAsync(ct);
                await PrepareAsync(ct);
                throw new TaskTemporaryException($"starting container failed: {e.Message}", e);
            }
            catch (EngineException e)
            {
                throw new TaskRejectedException(
                    ContainerHostOptions.WhyDeviceFailed(_task, e) ?? $"starting container failed: {e.Message}", e);
            }

            inspection = await _watch.InspectAsync(ct);
        }

        _services.BuiltInClients.NoteStart(this);
        if (inspection is { Container: { State.Running: true } running } && ContainerPorts.Missing(running, _task) is { } port)
        {
            await ShutdownAsync(ct);
            throw new TaskRejectedException($"port {port}: this node's engine did not publish it; check that it supports the address");
        }

        if (_hasRequestedStart && FindMismatch(inspection) is { } mismatch)
        {
            await ShutdownAsync(ct);
            throw new TaskRejectedException($"this node's engine did not start the container as requested: {mismatch}");
        }

        while (true)
        {
            ContainerInspectResponse container = inspection.Container
                ?? throw new TaskRejectedException("the container was removed while it was starting");
            if (inspection.HasEnded || !ContainerHealth.HasCheck(container))
            {
                // If the container has ended already, WaitAsync reports how.
                return;
            }

            await KeepEngineApiAsync(container, ct);
            await RequireSharedNetworkAsync(container, ct);
            switch (_healthTimer.HasGivenUp ? "unhealthy" : container.State!.Health?.Status)
            {
                case "healthy":
                    _watch.ForgetFailedCheck();
                    return;
                case "unhealthy" when _health.IsInStartPeriod(container):
                    await _healthTimer.RunIfDueAsync(container, ct);
                    throw new TaskTemporaryException(TaskErrors.NotHealthyYet);
                case "unhealthy":
                    await ShutdownAsync(ct);
                    throw new TaskRejectedException(_health.DescribeUnhealthy(container));
                case "starting" when _health.HasFullVolume(container):
                    await _healthTimer.RunIfDueAsync(container, ct);
                    throw new TaskTemporaryException(TaskErrors.VolumeFull);
            }

            await _watch.NextAsync(inspection, ct, await _healthTimer.RunIfDueAsync(container, ct));
            inspection = await _watch.InspectAsync(ct);
        }
    }

    public async Task WaitAsync(CancellationToken ct)
    {
        _services.BuiltInClients.NoteStart(this);
        await (_run?.KillIfInterruptedAsync() ?? Task.CompletedTask);
        while (true)
        {
            Inspection inspection = await _process.InspectAsync(ct);
            if (inspection.Container is not { } container)
            {
                throw new TaskRejectedException("the container was removed");
            }

            if (!inspection.WasStarted)
            {
                throw new TaskRejectedException("the engine has no record of starting the container");
            }

            if (inspection.WasInterrupted)
            {
                throw new TaskExitedException(
                    UnknownExitCode, "the machine was restarted while the container was running", StatusOf(container));
            }

            if (inspection.HasEnded)
            {
                int code = (int)container.State!.ExitCode;
                if (code != 0)
                {
                    throw new TaskExitedException(code, _health.FindCauseOfExit(container), StatusOf(container));
                }

                var outcome = new ContainerOutcome(_task, _watch, _process, _services);
                if (await outcome.WhyNotCompleteAsync(container, GraceOf(_task), _hasRequestedStart, ct) is { } stop)
                {
                    throw new TaskRejectedException(stop);
                }

                return;
            }

            await KeepEngineApiAsync(container, ct);
            await RequireSharedNetworkAsync(container, ct);
            if (_health.IsUnhealthy(container) || _healthTimer.HasGivenUp)
            {
                await StopUnhealthyAsync(container, ct);
                throw new TaskRejectedException(_health.DescribeUnhealthy(container));
            }

            bool needsPortRules = await _services.PodmanPorts.NeedsRulesAsync(container, ct)
                && TaskNetwork.Overlays(_task) is not [{ Network.IsInternal: true }, ..];
            bool lacksPortRules = needsPortRules && await _services.PodmanPorts.LacksRulesAsync(container);
            await _dependencies.ReportProblemAsync(await FindProblemAsync(inspection, lacksPortRules, ct));
            TimeSpan?[] nextChecks =
            [
                _sharedNetwork is null ? _health.PollInterval : SharedNetwork.CheckInterval,
                needsPortRules ? PodmanPorts.CheckInterval : null,
                _mountChecks.Interval,
                await _healthTimer.RunIfDueAsync(container, ct),
            ];
            await _watch.NextAsync(inspection, ct, nextChecks.Min());
        }
    }

    public async Task ShutdownAsync(CancellationToken ct)
    {
        await _creation.SettleAsync(ct);
        await _stop.StopAsync(ct);
    }

    public async Task TerminateAsync(CancellationToken ct)
    {
        await _creation.SettleAsync(ct);
        await _stop.KillAsync(ct);
    }

    public async Task RemoveAsync(CancellationToken ct)
    {
        await ShutdownAsync(ct);
        await _creation.RemoveAsync(ct);
        _services.StopMarks.Remove(_task.Id);
        _services.UnhealthyMarks.Remove(_task.Id);
        _services.InputMarks.Remove(_task.Id);
        _services.Files.Remove(_task.Id);
        _services.Resolvers.Remove(_task.Id);
    }

    public Task ReleaseNetworksAsync(CancellationToken ct) => _overlays.ReleaseAsync(ct);

    public async Task<ContainerStatus?> GetContainerStatusAsync(CancellationToken ct) =>
        (await _watch.RecentAsync(ct)).Container is { } container ? StatusOf(container) : null;

    public async Task<List<ImageVolume>> FindImageVolumesAsync(CancellationToken ct) =>
        (await _watch.RecentAsync(ct)).Container is { } container ? await new AnonymousVolumes(container, _services).InspectAsync(ct) : [];

    public void KeepWrittenImageVolumes() => _creation.KeepsWrittenVolumes = true;

    public Task CheckRuntimeAsync(CancellationToken ct) => _watch.InspectAsync(ct);

    public async Task<PortStatus?> GetPortStatusAsync(CancellationToken ct) =>
        (await _watch.RecentAsync(ct)).Container is { } container ? ContainerPorts.Status(container, _task) : null;

    public async Task<IPAddress?> GetAddressAsync(CancellationToken ct) =>
        (await _watch.RecentAsync(ct)).Container is { State.Running: true } container
            ? _overlays.Address ?? TaskNetwork.AddressOf(container)
            : null;

    public async Task<IExecProcess> ExecAsync(ExecRequest request, CancellationToken ct)
    {
        if (!request.Attach)
        {
            return await ContainerExec.StartAsync(Engine, _name, request, ct);
        }

        ContainerRun run = _run ?? throw new TaskRejectedException("only the task of swarmctl stack run can be attached to");
        return await run.AttachAsync(request.Terminal, _task.Spec.Container.Tty, ct);
    }

    public Task<PathKind> StatAsync(string path, CancellationToken ct) => _files.StatAsync(path, ct);

    public Task ArchiveAsync(string path, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct) =>
        _files.ArchiveAsync(path, write, ct);

    public Task ExtractAsync(string directory, Stream archive, CancellationToken ct) => _files.ExtractAsync(directory, archive, ct);

    public async Task LogsAsync(
        LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct)
    {
        ContainerInspectResponse? container;
        while (true)
        {
            Inspection inspection = await _watch.InspectAsync(ct);
            container = inspection.Container;
            if (container is not null && inspection.WasStarted)
            {
                break;
            }

            if (!options.Follow)
            {
                return;
            }

            await _watch.NextAsync(inspection, ct);
        }

        await new ContainerLog(Engine, _name, container.Config!.Tty).ReadAsync(options, publish, ct);
        foreach (LogMessage line in _watch.FailedCheck?.Lines(options) ?? [])
        {
            await publish(line, ct);
        }
    }

    public ValueTask DisposeAsync()
    {
        _services.BuiltInClients.Remove(this);
        _watch.Close();
        _services.Images.Release(this);
        return ValueTask.CompletedTask;
    }

    private static TimeSpan GraceOf(SwarmTask task) =>
        FrameworkTasks.GraceOf(task) ?? task.Spec.Container.StopGracePeriod?.ToTimeSpan() ?? ContainerStop.DefaultGrace;

    private static ContainerStatus StatusOf(ContainerInspectResponse container) => new()
    {
        ContainerId = container.ID,
        Pid = (int)container.State!.Pid,
        ExitCode = (int)container.State!.ExitCode,
    };

    private async Task StopUnhealthyAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        string problem = _health.DescribeFailingCheck(container);
        _health.MarkUnhealthy();
        await _dependencies.ReportProblemAsync(problem);
        await (_dependencies.Network?.WithdrawAsync(ct) ?? Task.CompletedTask);
        try
        {
            await ShutdownAsync(ct);
        }
        catch (TaskTemporaryException e)
        {
            // The error takes the problem's place in the status, and the task must not count as healthy meanwhile.
            throw new TaskTemporaryException($"{problem}; {e.Message}", e);
        }
    }

    private async Task<string> FindProblemAsync(Inspection inspection, bool lacksPortRules, CancellationToken ct)
    {
        if (_health.IsFailingMember(inspection.Container))
        {
            return _health.DescribeFailingCheck(inspection.Container!);
        }

        // These come first, because the advice for the other faults would abandon the files that the task has written.
        if (await _mountChecks.FindAsync(inspection.Container, ct) is { } ofMounts)
        {
            return ofMounts;
        }

        // A running task may still be of use, and an upgrade alone restarts nothing. So the user decides when it is replaced.
        string? fault = lacksPortRules ? PodmanPorts.Closed : FindMismatch(inspection);
        return fault is null ? "" : $"{fault}. {TaskReplacement.Advise(_task)}";
    }

    private string? FindMismatch(Inspection inspection) =>
        inspection.Container is { } container ? ContainerMismatch.Find(_task, _services.Files.Mounts(_task), container) : null;

    // The task whose network it uses may have been replaced since the container was created.
    private async Task<Inspection> RejoinNetworkAsync(Inspection inspection, CancellationToken ct)
    {
        if (_sharedNetwork is null || inspection.WasStarted
            || (inspection.Container is { } created && await _sharedNetwork.IsIntactAsync(created, ct)))
        {
            return inspection;
        }

        await _creation.RemoveAsync(ct);
        await PrepareAsync(ct);
        return await _watch.InspectAsync(ct);
    }

    private async Task RequireSharedNetworkAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        if (_sharedNetwork is not null && !await _sharedNetwork.IsIntactAsync(container, ct))
        {
            await ShutdownAsync(ct);
            throw new TaskRejectedException(_sharedNetwork.LostMessage);
        }
    }

    // A task whose socket stays dead is replaced, because it would otherwise keep an outdated view of the cluster.
    private async Task KeepEngineApiAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        if (await _engineApi.ReattachAsync(container, ct) is { } why && !(await _watch.InspectAsync(ct)).HasEnded)
        {
            await (_dependencies.Network?.WithdrawAsync(ct) ?? Task.CompletedTask);
            await ShutdownAsync(ct);
            throw new TaskRejectedException($"the container lost the Engine API when swarmd restarted: {why}");
        }
    }

    private async Task AttachAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        // The engine counts a network as unused until a container on it runs, so a prune may have removed it.
        await _overlays.ProvideAsync(ct);
        await _overlays.ConnectAsync(container, ct);
        _mounts.RestoreResolver(container);
        var labels = SkepLabels.Of(_task);
        if (_dependencies.Network is { } network && (_overlays.Any || (labels[SkepLabels.Uses] ?? labels[SkepLabels.Ports]) is not null))
        {
            await network.UntilAttachedAsync(ct);
        }
    }
}

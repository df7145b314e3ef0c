using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// A task's container. It takes a second to stop. The image <c>cache</c> declares a volume, <c>crash</c> exits soon, and
/// <c>missing</c> cannot be pulled.
/// </summary>
internal sealed class SimulatedContainer(SimulatedEngine engine, SwarmTask task) : IController, IImageVolumeController
{
    public const string ImagePath = "/cache";

    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SwarmTask? _updated;
    private string? _anonymous;
    private volatile bool _keepsWritten;
    private bool _hasStarted;

    /// <summary>What it mounts: each volume or directory by its path in the container.</summary>
    public List<(string Path, string Volume, bool IsWritable)> Mounts { get; } = [];

    public string Image => task.Spec.Container.Image;

    public string ServiceName => task.ServiceAnnotations.Name;

    public bool IsRunning => _hasStarted && !_exit.Task.IsCompleted;

    /// <summary>When it will exit; null if it keeps running.</summary>
    public DateTimeOffset? ExitsAt { get; private set; }

    private bool Exists => engine.Containers.ContainsKey(task.Id);

    public void Exit(int code) => _exit.TrySetResult(code);

    public override string ToString() => $"{ServiceName}.{task.Slot} {task.Id[..6]} on {engine.Node}";

    public Task UpdateAsync(SwarmTask task, CancellationToken ct) => Task.FromResult(_updated = task);

    public Task PrepareAsync(CancellationToken ct) => engine.Thread.RunAsync(() =>
    {
        if (!Exists)
        {
            Create();
        }
        else if (engine.Containers[task.Id] != this)
        {
            // A restored cluster has assigned the task again.
            throw new TaskTemporaryException("its earlier container is being removed");
        }
    });

    public Task StartAsync(CancellationToken ct) => engine.Thread.RunAsync(() =>
    {
        _hasStarted = Exists ? true : throw new TaskRejectedException("the container was removed");
        ExitsAt ??= Image == "crash" ? engine.Time.GetUtcNow() + (StopTime / 2) : null;
    });

    public async Task WaitAsync(CancellationToken ct)
    {
        int code = await engine.Thread.RunAsync(() => _hasStarted) ? await _exit.Task.WaitAsync(ct) : 1;
        throw new TaskExitedException(code, "", new());
    }

    public async Task ShutdownAsync(CancellationToken ct)
    {
        bool mustWait = await engine.Thread.RunAsync(() =>
        {
            ExitsAt ??= engine.Time.GetUtcNow() + StopTime;
            return IsRunning;
        });
        await (mustWait ? _exit.Task.WaitAsync(ct) : Task.CompletedTask);
    }

    public Task TerminateAsync(CancellationToken ct) => ShutdownAsync(ct);

    public async Task RemoveAsync(CancellationToken ct)
    {
        await ShutdownAsync(ct);
        await engine.Thread.RunAsync(() =>
        {
            engine.Containers.Remove(task.Id);
            if (_anonymous is not null && !_keepsWritten && !engine.Disks.Identities.ContainsKey((engine.Node, _anonymous))
                && !NamedVolumes.MountedBy(_updated ?? task).Contains(_anonymous))
            {
                engine.Disks.Data.Remove((engine.Node, _anonymous));
            }
        });
    }

    public Task<List<ImageVolume>> FindImageVolumesAsync(CancellationToken ct) => engine.Thread.RunAsync<List<ImageVolume>>(() =>
        _anonymous is null || engine.Planted == PlantedFault.ImageVolumesIgnored
            ? []
            : [new() { Name = _anonymous, Path = ImagePath, IsWritten = engine.Disks.Inspect(engine.Node, _anonymous).HasData }]);

    public void KeepWrittenImageVolumes() => _keepsWritten = true;

    public Task<ContainerStatus?> GetContainerStatusAsync(CancellationToken ct) => Task.FromResult<ContainerStatus?>(null);

    public Task CheckRuntimeAsync(CancellationToken ct) => Task.CompletedTask;

    public Task<PortStatus?> GetPortStatusAsync(CancellationToken ct) => Task.FromResult<PortStatus?>(null);

    public Task LogsAsync(LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct) =>
        Task.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // As Docker does, it creates missing volumes, and refuses a missing bind.
    private void Create()
    {
        IList<Mount> mounts = task.Spec.Container.Mounts;
        if (Image == "missing")
        {
            throw new TaskRejectedException("no such image");
        }
        IEnumerable<Mount> binds = mounts.Where(static mount => mount.Type == Mount.Types.Type.Bind);
        if (binds.FirstOrDefault(mount => !engine.Disks.Data.ContainsKey((engine.Node, mount.Source))) is { } bind)
        {
            throw new TaskRejectedException($"bind source path does not exist: {bind.Source}");
        }
        Mounts.AddRange(mounts.Select(static mount => (mount.Target, mount.Source, !mount.Readonly)));
        if (Image.StartsWith("cache", StringComparison.Ordinal) && !ImageVolumes.MountsPath(task.Spec, ImagePath))
        {
            _anonymous = StoredVolumes.KeyOf(task.Id);
            Mounts.Add((ImagePath, _anonymous, true));
        }
        Mounts.ForEach(mount => engine.Disks.Data.TryAdd((engine.Node, mount.Volume), 0));
        engine.Containers[task.Id] = this;
        engine.NoteChange();
    }
}

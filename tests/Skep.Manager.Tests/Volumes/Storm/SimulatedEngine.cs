using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Agent.Executors;
using Skep.Storage;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>One machine's containers, and its view of the simulated disks. A host directory is a volume named by its path.</summary>
internal sealed class SimulatedEngine(string node, SimulatedDisks disks, TestThread thread, TimeProvider time, PlantedFault planted)
    : IExecutor, IVolumeDirectories
{
    private const string DiskMountPoint = "/srv";

    private readonly Dictionary<string, Timestamp> _acceptFiles = [];
    private string _mountPoint = DiskMountPoint;
    private long _diskCreatedAt;
    private volatile Action? _onChange;

    public string Node => node;

    public SimulatedDisks Disks => disks;

    /// <summary>Whether a network file system is mounted at <c>/srv</c>, instead of a disk.</summary>
    public bool IsNetworkMount { get; set; }

    public TestThread Thread => thread;

    public TimeProvider Time => time;

    public PlantedFault Planted => planted;

    /// <summary>By the task's ID.</summary>
    public Dictionary<string, SimulatedContainer> Containers { get; } = [];

    public IEnumerable<SimulatedContainer> Running => Containers.Values.Where(static container => container.IsRunning);

    /// <summary>A container that is not a task, and binds all directories.</summary>
    public string ForeignWriter { get; set; } = "";

    /// <summary>The anonymous volumes of Compose's containers.</summary>
    public Dictionary<string, ComposeMount> OfCompose { get; } = [];

    public IVolumeDirectories Volumes => this;

    private bool IsShared => IsNetworkMount && _mountPoint == DiskMountPoint;

    public void NoteChange() => _onChange?.Invoke();

    /// <summary>What a restart of the engine or of its machine does.</summary>
    public void KillAll() => Running.ToList().ForEach(static container => container.Exit(code: 137));

    /// <summary>Boots without the disk that is mounted at <c>/srv</c>.</summary>
    /// <param name="hidden">The writes in the directory that the mount was hiding; null if there is none.</param>
    /// <returns>What mounts it again.</returns>
    public Action BootWithoutDisk(string path, long? hidden = null)
    {
        KillAll();
        Action restoreFiles = disks.Unmount((node, path));
        _mountPoint = "/";
        if (hidden is { } writes)
        {
            disks.Data[(node, path)] = writes;
        }
        return () =>
        {
            restoreFiles();
            _mountPoint = DiskMountPoint;
        };
    }

    /// <summary>Boots with another disk at <c>/srv</c>. It has the directory, empty and with the same inode number.</summary>
    public void BootWithNewDisk(string path)
    {
        KillAll();
        disks.Data[(node, path)] = 0;
        _diskCreatedAt++;
    }

    public void CreateDirectory(string path) => disks.Data.TryAdd((node, path), 0);

    /// <summary>What a person does to continue with the directory that is at a path now.</summary>
    public void CreateAcceptFile(string path)
    {
        CreateDirectory(path);
        _acceptFiles[path] = time.GetUtcNow().ToTimestamp();
    }

    public BindSource InspectPath(string path) => disks.Data.TryGetValue((node, path), out long writes)
        ? new()
        {
            Path = path,
            Kind = IsShared ? BindSource.Types.Kind.Other : BindSource.Types.Kind.Directory,
            IsSharedOrInMemory = IsShared,
            HasData = writes > 0,
            Inode = _mountPoint == DiskMountPoint ? 1UL : 2UL,
            ForeignWriter = ForeignWriter,
            ModifiedAt = new() { Seconds = disks.ModifiedAt((node, path)) },
            AcceptedAt = _acceptFiles.GetValueOrDefault(path),
            MountPoint = _mountPoint,
            MountCreatedAt = new() { Seconds = _diskCreatedAt },
        }
        : new() { Path = path, Kind = BindSource.Types.Kind.Missing, MountPoint = _mountPoint };

    public bool Handles(SwarmTask task) => true;

    public IController CreateController(SwarmTask task, ITaskDependencies dependencies) => new SimulatedContainer(this, task);

    public Task<DiskVolume> InspectAsync(string name, CancellationToken ct) => thread.RunAsync(() => disks.Inspect(node, name));

    public Task<VolumeReport> ListAsync(CancellationToken ct) => thread.RunAsync(() => new VolumeReport
    {
        Volumes = { disks.Data.Keys.Where(IsReported).Select(key => Describe(key.Volume)) },
    });

    public Task<List<BindSource>> InspectPathsAsync(IEnumerable<string> paths, CancellationToken ct) =>
        thread.RunAsync(() => paths.Select(InspectPath).ToList());

    // The agent's next request is served after this one.
    public void CreatePath(string path) => _ = thread.RunAsync(() => CreateDirectory(path));

    public void DeleteAcceptFile(string path) => _ = thread.RunAsync(() => _acceptFiles.Remove(path));

    public Task WatchAsync(Action onChange, CancellationToken ct)
    {
        _onChange = onChange;
        return new TaskCompletionSource().Task.WaitAsync(ct);
    }

    public Task MarkAsync(string name, VolumeIdentity identity, CancellationToken ct) => thread.RunAsync(() =>
    {
        if (!disks.Data.ContainsKey((node, name)))
        {
            throw new IOException($"the engine has no volume {name}");
        }
        disks.Mark((node, name), identity);
    });

    public Task ConfigureAsync(Node node, CancellationToken ct) => Task.CompletedTask;

    public Task RemoveOrphansAsync(IReadOnlySet<string> knownTaskIds, CancellationToken ct) => Task.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // The sessions of operations are served by the simulated disks, and nothing describes the node.
    public Task<NodeDescription> DescribeAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct) => throw new NotSupportedException();

    public Task<VolumeDirectory> CreateAsync(string name, string owner, CancellationToken ct) => throw new NotSupportedException();

    public Task CheckUnusedAsync(string name, CancellationToken ct) => throw new NotSupportedException();

    public Task CheckUnwrittenAsync(string name, CancellationToken ct) => throw new NotSupportedException();

    public Task RemoveAsync(string name, CancellationToken ct) => throw new NotSupportedException();

    private DiskVolume Describe(string volume) => new(disks.Inspect(node, volume)) { Compose = OfCompose.GetValueOrDefault(volume) };

    private bool IsReported((string Node, string Volume) key) =>
        key.Node == node && key.Volume is [not '/', ..] && (planted != PlantedFault.NothingReported || disks.Identities.ContainsKey(key))
        && (!Specs.NamedVolumes.IsAnonymous(key.Volume) || disks.Identities.ContainsKey(key) || OfCompose.ContainsKey(key.Volume));
}

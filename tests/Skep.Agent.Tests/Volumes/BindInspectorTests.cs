using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Executors;
using Skep.Agent.Volumes;
using Skep.Storage;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Tests.Volumes;

public sealed class BindInspectorTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-agent-binds-").FullName;
    private readonly FakeTimeProvider _time = new() { AutoAdvanceAmount = TimeSpan.FromSeconds(1) };
    private readonly Directories _node = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("/srv/disk/a")]
    [InlineData("/srv/disk/a/new")]
    [InlineData("/srv/disk")]
    public async Task A_file_that_is_left_over_in_an_old_copy_accepts_nothing_and_a_new_one_does(string path)
    {
        Timestamp beforeUse = Now();
        await UseOnDiskAsync("/srv/disk/a");

        _node.AcceptFiles[path] = beforeUse;
        Assert.Equal("/srv/disk", (await InspectAsync(path)).FormerMountPoint);
        Assert.Empty(_node.AcceptFiles);

        _node.AcceptFiles[path] = Now();
        Assert.Equal("", (await InspectAsync(path)).FormerMountPoint);
    }

    [Fact]
    public async Task A_restart_between_accepting_and_the_start_of_the_task_needs_no_second_file()
    {
        await UseOnDiskAsync("/srv/disk/a");
        _node.AcceptFiles["/srv/disk/a"] = Now();
        await InspectAsync("/srv/disk/a");

        BindSource found = await InspectAsync("/srv/disk/a");

        Assert.Empty(_node.AcceptFiles);
        Assert.Equal(("", true), (found.FormerMountPoint, found.IsAccepted));
    }

    [Theory]
    [InlineData(31, "/srv/disk/a")]
    [InlineData(32, null)]
    public async Task A_backup_checks_the_last_32_used_paths_inside_its_directory(int usedLater, string? wrong)
    {
        await UseOnDiskAsync("/srv/disk/a");
        IEnumerable<string> later = Enumerable.Range(0, usedLater).Select(static i => $"/srv/{i}").Append("/srv");
        await OpenUses().AddMountsAsync(later.Select(static path => new BindSource { Path = path, MountPoint = "/" }));

        Assert.Equal(wrong, (await Restart().FindWrongMountAsync("/srv", Token))?.Path);
    }

    private Timestamp Now() => _time.GetUtcNow().ToTimestamp();

    private DirectoryUses OpenUses() => new(_directory, _time, NullLogger.Instance);

    private BindInspector Restart() => new(_node, OpenUses(), _time, NullLogger.Instance);

    private Task UseOnDiskAsync(string path) => OpenUses().AddMountsAsync([new() { Path = path, MountPoint = "/srv/disk" }]);

    private async Task<BindSource> InspectAsync(string path) => Assert.Single(await Restart().InspectAsync([path], Token));

    // A node that has booted without its disk, so that each path is a directory of the root file system.
    private sealed class Directories : IVolumeDirectories
    {
        public Dictionary<string, Timestamp> AcceptFiles { get; } = [];

        public Task<List<BindSource>> InspectPathsAsync(IEnumerable<string> paths, CancellationToken ct) =>
            Task.FromResult(paths.Select(Inspect).ToList());

        public void DeleteAcceptFile(string path) => AcceptFiles.Remove(path);

        public Task<VolumeDirectory?> FindAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        public Task<DiskVolume> InspectAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        public Task<VolumeReport> ListAsync(CancellationToken ct) => throw new NotSupportedException();

        public void CreatePath(string path) => throw new NotSupportedException();

        public Task WatchAsync(Action onChange, CancellationToken ct) => throw new NotSupportedException();

        public Task MarkAsync(string name, VolumeIdentity identity, CancellationToken ct) => throw new NotSupportedException();

        public Task<VolumeDirectory> CreateAsync(string name, string owner, CancellationToken ct) => throw new NotSupportedException();

        public Task CheckUnusedAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        public Task CheckUnwrittenAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        public Task RemoveAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        private BindSource Inspect(string path) =>
            new() { Path = path, Kind = Kind.Directory, MountPoint = "/", AcceptedAt = AcceptFiles.GetValueOrDefault(path) };
    }
}

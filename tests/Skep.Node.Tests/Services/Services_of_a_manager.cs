using Microsoft.Extensions.Logging.Abstractions;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Manager.Certificates;
using Skep.Node.Managers;
using Skep.Node.Services;
using Skep.Node.StateFiles;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Groups;

namespace Skep.Node.Tests.Services;

/// <summary>How a manager runs its services. These are made up.</summary>
public sealed class Services_of_a_manager : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-services-").FullName;
    private RaftHost _log = null!;
    private ServiceContext _node = null!;
    private ServiceGroups _groups = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var state = new StateDirectory(_directory);
        NodeIdentity founder = ClusterBootstrap.Found(state, new NodeKeyFile(state, TimeProvider.System), TimeProvider.System);
        _log = await RaftHost.OpenAsync(
            new RaftHostOptions
            {
                Directory = MemberFile.LogDirectoryIn(state),
                DataKey = new byte[32],
                Member = new(1, ""),
                Dial = static (_, _) => throw new IOException("nobody is there"),
            },
            Cancelled);
        DurableStore store = await DurableStore.OpenAsync(_log, new DurableStoreOptions { Founds = true }, Cancelled);
        _groups = new ServiceGroups(_log, store, TimeProvider.System);
        _node = new ServiceContext(
            new NodeOptions { StateDirectory = _directory },
            new NodeIdentitySource(founder),
            store,
            TimeProvider.System,
            NullLoggerFactory.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _log.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Each_gets_its_groups_in_order_and_is_ended_with_the_manager()
    {
        var one = new MadeUp(2);
        await using (ManagerServices services = await OpenAsync(one))
        {
            await services.StartAsync(Cancelled);
            Assert.Equal(["group-2"], (await one.Started).Select(static g => g.Name));
        }
        Assert.True(one.IsEnded);
    }

    [Fact]
    public async Task One_whose_groups_have_not_begun_keeps_no_other_waiting_and_starts_when_they_have()
    {
        MadeUp old = new(2), later = new(3, 4);
        await using ManagerServices services = await OpenAsync(later, old);
        await services.StartAsync(Cancelled);

        Assert.True(old.Started.IsCompleted);
        Assert.Equal(["group-3", "group-4"], (await later.Started.WaitAsync(Timeout, Cancelled)).Select(static g => g.Name));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task One_that_fails_is_reported_also_where_it_started_later(ulong group)
    {
        var failing = new MadeUp(group);
        await using ManagerServices services = await OpenAsync(failing);
        await services.StartAsync(Cancelled);
        await failing.Started.WaitAsync(Timeout, Cancelled);

        failing.Fail(new IOException("its disk is gone"));

        await Assert.ThrowsAsync<IOException>(() => Assert.Single(services.Failures).WaitAsync(Timeout, Cancelled));
    }

    private Task<ManagerServices> OpenAsync(params IManagerService[] services) =>
        ManagerServices.OpenAsync(_node, _groups, services, Cancelled);

    private sealed class MadeUp(params ulong[] groups) : IManagerService
    {
        private readonly TaskCompletionSource<IReadOnlyList<ServiceGroup>> _started = new();
        private readonly TaskCompletionSource _failure = new();

        public IReadOnlyList<ServiceGroupPlan> Groups { get; } =
            [.. groups.Select(static g => new ServiceGroupPlan($"group-{g}", new ReplicaGroupOptions { GroupId = g }, new Nothing()))];

        public Task<IReadOnlyList<ServiceGroup>> Started => _started.Task;

        public Task Failure => _failure.Task;

        public bool IsEnded { get; private set; }

        public void Fail(Exception why) => _failure.SetException(why);

        public Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
        {
            _started.SetResult(groups);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            IsEnded = true;
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Nothing : IStateMachine
    {
        public void Apply(ulong index, ReadOnlyMemory<byte> command)
        {
        }

        public Func<Stream, CancellationToken, Task> CaptureSnapshot() => static (_, _) => Task.CompletedTask;

        public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct) => Task.CompletedTask;
    }
}

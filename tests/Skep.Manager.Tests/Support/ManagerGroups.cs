using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Membership;
using Skep.Manager.Roles;
using Skep.Raft;
using Skep.Store;
using Skep.Store.Durability;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager.Tests.Support;

/// <summary>
/// Managers in one process, over sockets of the loopback: each with a log, the managers' group and coordination's in it, and the loops
/// that keep the members of both the same.
/// </summary>
internal sealed class ManagerGroups : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-manager-groups-").FullName;
    private readonly List<One> _all = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly StoppableTime _followersTime = new();

    public static async Task<ManagerGroups> OfAsync(int count)
    {
        var groups = new ManagerGroups();
        One first = await groups.StartAsync("node-1");
        await groups.UntilAsync(
            "the first manager leads both groups", () => first.Managers.View.IsLeading && first.Coordination.View.IsLeading);
        await groups.AddNodeAsync("node-1");
        for (int i = 2; i <= count; i++)
        {
            await groups.JoinAsync($"node-{i}");
        }
        await groups.UntilAsync(
            $"{count} managers vote in both groups",
            () => first.Votes(first.Managers) == count && first.Votes(first.Coordination) == count);
        return groups;
    }

    public One this[int number] => _all[number - 1];

    /// <summary>From now on no settling time passes for the loops that move the services' leaderships.</summary>
    public void StopSettling() => _followersTime.Stop();

    /// <summary>Which one is not asked: on a busy machine the managers may elect another at any time.</summary>
    public Task OneLeadsAllAsync() =>
        UntilAsync(
            "one manager leads all groups",
            () => LeaderOf(static m => m.Managers) is { } leader && leader.Services.Open.All(static s => s.Members.View.IsLeading));

    /// <summary>Waits until the leader, which is another manager, has asked one twice whether it knows a new group.</summary>
    public async Task UntilAskedTwiceAsync(One asked)
    {
        int questions = 0;
        var twice = new TaskCompletionSource();
        Action<ulong, ReadOnlyMemory<byte>>? hear = asked.Store.Heard;
        asked.Store.Heard = (from, message) =>
        {
            if (Interlocked.Increment(ref questions) == 2)
            {
                twice.SetResult();
            }
            hear?.Invoke(from, message);
        };
        while (!twice.Task.IsCompleted)
        {
            await TransferAsync(static m => m.Managers, _all.Find(m => m != asked)!);
            await Task.WhenAny(twice.Task, asked.Managers.WaitForAsync(static v => v.IsLeading, _stopping.Token)).WaitAsync(Timeout);
        }
    }

    public async Task JoinAsync(string nodeId)
    {
        await AddNodeAsync(nodeId);
        One joiner = await StartAsync(nodeId);
        await AskLeaderAsync(
            $"{nodeId} is taken in",
            leader => leader.Managers.View.Find(joiner.Store.MemberId) is null
                ? leader.Managers.ChangeAsync(
                    [.. leader.Managers.View.Members, new(joiner.Store.MemberId, nodeId, MemberKind.Learner)], _stopping.Token)
                : Task.CompletedTask);
        await UntilAsync($"{nodeId} votes in both groups", () => IsVoter(joiner.Managers, joiner) && IsVoter(joiner.Coordination, joiner));
    }

    public Task SetRoleAsync(string nodeId, NodeRole role) => AskLeaderAsync(
        $"{nodeId} is to be a {role}",
        leader => leader.Store.Store.UpdateAsync(
            tx =>
            {
                Node node = tx.Get<Node>(nodeId)!.Clone();
                node.Spec.DesiredRole = role;
                tx.Update(node);
            },
            _stopping.Token));

    /// <summary>Transfers the leadership of the managers, or of coordination, to one of them.</summary>
    public Task TransferAsync(Func<One, GroupMembers> group, One to) => AskLeaderAsync(
        $"{to.NodeId} leads",
        leader => leader == to ? Task.CompletedTask : group(leader).TransferAsync(to.Store.MemberId, _stopping.Token),
        group);

    public Task GoOnAsync() => AskLeaderAsync(
        "the coordination group takes a command",
        leader => leader.Group.ProposeAsync("a command"u8.ToArray()).WaitAsync(Timeout),
        static m => m.Coordination);

    public Task UntilAsync(string what, Func<bool> holds) => UntilAsync(what, () => Task.FromResult(holds()));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        foreach (One manager in _all)
        {
            await manager.DisposeAsync();
        }
        _stopping.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    // Looks whenever a group of any of them has changed.
    private async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(Timeout);
        while (true)
        {
            Task change = ChangeAsync(timeout.Token);
            if (await holds())
            {
                return;
            }
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (timeout.IsCancellationRequested)
            {
                Assert.Fail($"not within {Timeout.TotalSeconds} s: {what}; {string.Join("; ", _all.Select(Views))}");
            }
        }

        static string Views(One m) =>
            $"{m.NodeId} {m.Managers.View} with {Told(m.Managers)}, {m.Coordination.View} with {Told(m.Coordination)}";

        static string Told(GroupMembers members) => string.Join(",", members.View.Members.Select(static m => $"{m.Address} {m.Kind}"));
    }

    private async Task ChangeAsync(CancellationToken ct)
    {
        using var changed = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny(
            _all.Where(static m => !m.IsStopped).SelectMany(static m => m.Groups).Select(group =>
            {
                MembersView before = group.View;
                return group.WaitForAsync(v => !ReferenceEquals(v, before), changed.Token);
            }));
        await changed.CancelAsync();
    }

    private One? LeaderOf(Func<One, GroupMembers> group) =>
        _all.Where(m => !m.IsStopped && group(m).View.IsLeading).MaxBy(m => group(m).View.Term);

    private static bool IsVoter(GroupMembers group, One member) => group.View.Find(member.Store.MemberId)?.Kind == MemberKind.Voter;

    private Task AddNodeAsync(string nodeId) => AskLeaderAsync(
        $"{nodeId} is known",
        leader => leader.Store.Store.UpdateAsync(
            tx =>
            {
                if (tx.Get<Node>(nodeId) is null)
                {
                    tx.Create(new Node { Id = nodeId, Role = NodeRole.Manager, Spec = new() { DesiredRole = NodeRole.Manager } });
                }
            },
            _stopping.Token));

    // On a busy machine another may be elected at any time: whoever leads then is asked again.
    private Task AskLeaderAsync(string what, Func<One, Task> ask, Func<One, GroupMembers>? group = null) => UntilAsync(what, async () =>
    {
        try
        {
            if (LeaderOf(group ?? (static m => m.Managers)) is not { } leader)
            {
                return false;
            }
            await ask(leader);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or StoreException or NotLeaderException or ProposalLostException)
        {
            return false;
        }
    });

    private async Task<One> StartAsync(string nodeId)
    {
        bool founds = _all.Count == 0;
        ulong id = MemberIds.OfBootstrapper(nodeId);
        RaftHost log = await RaftHost.OpenAsync(
            new RaftHostOptions
            {
                Directory = Path.Combine(_directory, nodeId),
                DataKey = new byte[32],
                Member = new(id, nodeId),
                SegmentSizeBytes = 256 * 1024,
                Dial = (to, ct) => DialAsync(id, to.Id, ct),
            },
            _stopping.Token);
        DurableStore store = await DurableStore.OpenAsync(log, new DurableStoreOptions { Founds = founds }, _stopping.Token);
        var services = new ServiceGroups(log, store, TimeProvider.System);
        await services.OpenAsync(new("coordination", new ReplicaGroupOptions { GroupId = 2 }, new Nothing()), _stopping.Token);
        var started = new One(nodeId, log, store, services, _followersTime);
        _all.Add(started);
        return started;
    }

    private async Task<Stream> DialAsync(ulong from, ulong to, CancellationToken ct)
    {
        One target = _all.Find(m => m.Store.MemberId == to && !m.IsStopped) ?? throw new IOException($"{to:x} is out of reach");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(listener.LocalEndpoint, ct);
        Socket server = await listener.AcceptSocketAsync(ct);
        server.NoDelay = true;
        _ = target.Log.ServeAsync(new NetworkStream(server, ownsSocket: true), from, _stopping.Token);
        return new NetworkStream(client, ownsSocket: true);
    }

    /// <summary>One of them.</summary>
    internal sealed class One : IAsyncDisposable
    {
        private readonly PromotionLoop _roles;
        private readonly ServiceGroupMembers _following;
        private readonly CancellationTokenSource _stopping = new();
        private readonly Task _leading;

        public One(string nodeId, RaftHost log, DurableStore store, ServiceGroups services, TimeProvider followersTime)
        {
            (NodeId, Log, Store, Services) = (nodeId, log, store, services);
            _roles = new(
                store.Store,
                Managers,
                services,
                new ManagerRoster(Managers, _ => services.Open.Select(static s => s.Members.View), TimeProvider.System),
                TimeProvider.System,
                NullLogger<PromotionLoop>.Instance);
            _following = new(store.Store, Managers, services, followersTime, NullLogger<ServiceGroupMembers>.Instance);
            _following.Start();
            _leading = Task.Run(() => FollowLeadAsync(_stopping.Token));
        }

        public string NodeId { get; }

        public RaftHost Log { get; }

        public DurableStore Store { get; }

        public ServiceGroups Services { get; }

        public ReplicaGroup Group => Services.Open[0].Group;

        public GroupMembers Managers => Store.Members;

        public IEnumerable<GroupMembers> Groups => [Managers, .. Services.Open.Select(static s => s.Members)];

        public GroupMembers Coordination => Services.Open[0].Members;

        public bool IsStopped { get; private set; }

        /// <summary>Opens a further group, as a build does that knows it.</summary>
        public Task<ServiceGroup> OpenAsync(ulong group) => Services.OpenAsync(
            new($"group-{group}", new ReplicaGroupOptions { GroupId = group }, new Nothing()), _stopping.Token).WaitAsync(Timeout);

        public int Votes(GroupMembers group) => group.View.Voters.Count();

        public async ValueTask DisposeAsync()
        {
            if (!IsStopped)
            {
                IsStopped = true;
                await _stopping.CancelAsync();
                await _leading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await _roles.StopAsync();
                await _following.StopAsync();
                await Log.DisposeAsync();
                _stopping.Dispose();
            }
        }

        private async Task FollowLeadAsync(CancellationToken ct)
        {
            while (true)
            {
                await Managers.WaitForAsync(static v => v.IsLeading, ct);
                _roles.Start();
                await Managers.WaitForAsync(static v => !v.IsLeading, ct);
                await _roles.StopAsync();
            }
        }
    }

    private sealed class StoppableTime : TimeProvider
    {
        private long _stoppedAt = long.MaxValue;

        public void Stop() => Volatile.Write(ref _stoppedAt, base.GetTimestamp());

        public override long GetTimestamp() => Math.Min(base.GetTimestamp(), Volatile.Read(ref _stoppedAt));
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

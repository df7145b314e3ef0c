using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store.Durability;
using Skep.Store.Format;

namespace Skep.Store.Tests.Durability;

public sealed class The_compact_format : IProposer, IDisposable
{
    private readonly List<byte[]> _log = [];
    private readonly ClusterStore _leader;
    private readonly ClusterStore _follower = new(TimeProvider.System);
    private Task _sync = Task.CompletedTask;

    public The_compact_format() => _leader = new(TimeProvider.System, this);

    public void Dispose()
    {
        _leader.Dispose();
        _follower.Dispose();
    }

    [Fact]
    public async Task Stores_the_spec_of_100_tasks_once()
    {
        await _leader.UpdateAsync(static tx => tx.UpgradeFormat());
        Service service = ServiceOf("s", new string('x', 10_000));
        await _leader.UpdateAsync(tx => tx.Create(service));
        await _leader.BatchAsync(Enumerable.Range(0, 100), (tx, i) => tx.Create(TaskOf(service, $"t{i}")));
        await _leader.BatchAsync(Enumerable.Range(0, 100), static (tx, i) => Change<SwarmTask>(tx, $"t{i}", static t => t.NodeId = "n"));

        Assert.InRange(_log.Sum(static entry => entry.Length), 10_000, 30_000);
        Assert.InRange((await SnapshotAsync()).Length, 10_000, 30_000);
        AssertSameObjects();
    }

    [Fact]
    public async Task Begins_only_on_request_and_is_then_rejected_by_the_parser_of_earlier_releases()
    {
        Service service = ServiceOf("s", "A=1");
        await _leader.UpdateAsync(tx => tx.Create(service));
        await _leader.UpdateAsync(tx => tx.Create(TaskOf(service, "t")));
        Assert.Equal(service.Spec.Task, InternalRaftRequest.Parser.ParseFrom(_log[^1]).Action[0].Task.Spec);
        Assert.Equal(_leader.TakeSnapshot(), Snapshot.Parser.ParseFrom(await SnapshotAsync()));

        await _leader.UpdateAsync(static tx => tx.UpgradeFormat());

        Assert.Equal(StoreFormat.Latest, _follower.Format);
        Assert.Throws<InvalidProtocolBufferException>(() => InternalRaftRequest.Parser.ParseFrom(_log[^1]));
        await Assert.ThrowsAsync<InvalidProtocolBufferException>(async () => Snapshot.Parser.ParseFrom(await SnapshotAsync()));
    }

    [Fact]
    public void Has_a_number_by_which_a_later_format_is_rejected() =>
        Assert.Contains("format 4", Assert.Throws<InvalidDataException>(() => _follower.Apply(1, [0, 4])).Message);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Gives_a_follower_the_leaders_objects_through_grouped_and_failed_transactions_and_snapshots(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 200; round++)
        {
            var sync = new TaskCompletionSource();
            _sync = sync.Task;
            Task[] writes = [.. Enumerable.Range(0, 5).Select(i => TryWriteAsync(random, upgrades: (round, i) == (20, 2)))];
            sync.SetResult();
            await Task.WhenAll(writes);
            AssertSameObjects();
            if (round % 7 == 0)
            {
                using var snapshot = new MemoryStream(await SnapshotAsync());
                await new StoreStateMachine(_follower).RestoreSnapshotAsync(_leader.Version, snapshot, CancellationToken.None);
                AssertSameObjects();
            }
            Assert.Equal(round < 20 ? StoreFormat.Original : StoreFormat.Latest, _follower.Format);
        }
    }

    ValueTask<ulong> IProposer.BeginAsync() => new(1);

    async Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        await _sync;
        foreach (byte[] entry in transactions)
        {
            _log.Add(entry);
            _leader.Apply((ulong)_log.Count, entry);
            _follower.Apply((ulong)_log.Count, entry);
        }
        return (ulong)_log.Count;
    }

    private static Service ServiceOf(string id, string text) => new()
    {
        Id = id,
        Spec = new()
        {
            Annotations = new() { Name = id, Labels = { ["length"] = $"{text.Length}" } },
            Task = new() { Container = new() { Env = { text } } },
        },
        Endpoint = text.Length % 2 == 0 ? null : new() { VirtualIps = { new Endpoint.Types.VirtualIP { Addr = text } } },
    };

    private static SwarmTask TaskOf(Service s, string id) =>
        new() { Id = id, ServiceId = s.Id, Spec = s.Spec.Task, ServiceAnnotations = s.Spec.Annotations, Endpoint = s.Endpoint };

    private static void Change<T>(WriteTransaction tx, string id, Action<T> change)
        where T : class, IStoreObject
    {
        var copy = (T)tx.Get<T>(id)!.Copy();
        change(copy);
        tx.Update(copy);
    }

    private static void ChangeAnything(WriteTransaction tx, Random random)
    {
        Service service = ServiceOf($"s{random.Next(2)}", new string('x', random.Next(4)));
        string id = $"t{random.Next(6)}";
        Action change = random.Next(7) switch
        {
            < 2 when tx.Get<Service>(service.Id) is null => () => tx.Create(service),
            0 => () => tx.Remove<Service>(service.Id),
            1 => () => Change<Service>(tx, service.Id, s => (s.Spec, s.Endpoint) = (service.Spec, service.Endpoint)),
            _ when tx.Get<SwarmTask>(id) is null => () => tx.Create(TaskOf(service, id)),
            2 or 3 => () => tx.Remove<SwarmTask>(id),
            4 => () => Change<SwarmTask>(tx, id, t => (t.Endpoint, t.ServiceAnnotations) = (service.Endpoint, null)),
            _ => () => Change<SwarmTask>(tx, id, t => t.NodeId = $"n{random.Next(3)}"),
        };
        change();
    }

    private async Task TryWriteAsync(Random random, bool upgrades)
    {
        Exception? failure = await Record.ExceptionAsync(() => _leader.UpdateAsync(tx =>
        {
            for (int i = 0; i < 4; i++)
            {
                ChangeAnything(tx, random);
            }
            if (upgrades)
            {
                tx.UpgradeFormat();
            }
            else if (random.Next(5) == 0)
            {
                throw new TimeoutException();
            }
        }));
        Assert.True(failure is null or TimeoutException, $"{failure}");
    }

    private async Task<byte[]> SnapshotAsync()
    {
        using var output = new MemoryStream();
        await new StoreStateMachine(_leader).CaptureSnapshot()(output, CancellationToken.None);
        return output.ToArray();
    }

    private void AssertSameObjects() => Assert.Equal(
        ClusterStore.ObjectsOf(_leader.TakeSnapshot()).OrderBy(static o => o.Id, StringComparer.Ordinal),
        ClusterStore.ObjectsOf(_follower.TakeSnapshot()).OrderBy(static o => o.Id, StringComparer.Ordinal));
}

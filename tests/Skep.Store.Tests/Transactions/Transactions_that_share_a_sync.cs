using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Skep.Store.Tests.Durability;

namespace Skep.Store.Tests.Transactions;

public sealed class Transactions_that_share_a_sync : IProposer, IDisposable
{
    private readonly ClusterStore _store;
    private readonly ClusterStore _follower = new(TimeProvider.System);
    private readonly Channel<(byte[][] Entries, TaskCompletionSource<ulong> Done)> _proposals =
        Channel.CreateUnbounded<(byte[][], TaskCompletionSource<ulong>)>();

    private ulong _index;

    public Transactions_that_share_a_sync() => _store = new(TimeProvider.System, this);

    [Fact]
    public async Task Are_those_that_arrived_during_a_commit_and_each_gets_its_own_version()
    {
        Task<ulong>[] writes = [.. Enumerable.Range(0, 64).Select(i => CreateAsync($"s{i}"))];

        Assert.Equal(1, await CommitAsync());
        Assert.Null(Find("s1"));
        Assert.Equal(63, await CommitAsync());

        ulong[] versions = await Task.WhenAll(writes);
        Assert.Equal(Enumerable.Range(0, 64).Select(i => Find($"s{i}")!.Meta.Version.Index), versions);
        Assert.Distinct(versions);
    }

    [Fact]
    public async Task Cannot_both_update_an_object_from_the_same_version()
    {
        await Task.WhenAll(CreateAsync("web"), CommitAsync());
        (Service mine, Service yours) = (Find("web")!.Clone(), Find("web")!.Clone());
        _ = CreateAsync("in-flight");

        Task first = _store.UpdateAsync(tx => tx.Update(mine));
        Task second = _store.UpdateAsync(tx => tx.Update(yours));
        await CommitAsync();
        await CommitAsync();

        await first;
        Assert.Equal(StoreErrorKind.OutOfSequence, (await Assert.ThrowsAsync<StoreException>(() => second)).Kind);
    }

    [Fact]
    public async Task Report_no_result_that_depends_on_a_transaction_that_was_lost()
    {
        _ = CreateAsync("in-flight");
        Task[] group = [CreateAsync("web"), CreateAsync("web"), _store.UpdateAsync(static tx => Assert.NotNull(tx.Get<Service>("web")))];
        await CommitAsync();

        (await _proposals.Reader.ReadAsync()).Done.SetException(new StoreException(StoreErrorKind.OutcomeUnknown, "the leader changed"));

        foreach (Task write in group)
        {
            Assert.Equal(StoreErrorKind.OutcomeUnknown, (await Assert.ThrowsAsync<StoreException>(() => write)).Kind);
        }
        await Task.WhenAll(CreateAsync("web"), CommitAsync());
    }

    [Fact]
    public async Task Can_be_cancelled_only_until_they_begin()
    {
        using var cancel = new CancellationTokenSource();
        Task begun = _store.UpdateAsync(static tx => tx.Create(Services.Make("begun")), cancel.Token);
        Task queued = _store.UpdateAsync(static tx => tx.Create(Services.Make("queued")), cancel.Token);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queued);
        await Task.WhenAll(begun, CommitAsync());
        await _store.UpdateAsync(static tx => Assert.Equal("begun", tx.List<Service>().Single().Id));
    }

    [Fact]
    public async Task Are_limited_in_size()
    {
        Task[] writes =
            [.. Enumerable.Range(0, 5).Select(i => _store.UpdateAsync(tx => tx.Create(Services.Make($"s{i}", paddingBytes: 600_000))))];

        Assert.Equal((1, 2, 2), (await CommitAsync(), await CommitAsync(), await CommitAsync()));
        await Task.WhenAll(writes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Have_the_results_of_running_one_at_a_time_also_on_a_follower(int seed)
    {
        using var serial = new ClusterStore(TimeProvider.System);
        var random = new Random(seed);
        for (int round = 0; round < 20; round++)
        {
            int[] seeds = [.. Enumerable.Range(0, 30).Select(_ => random.Next())];
            Task<string[]> grouped = Task.WhenAll(seeds.Select(s => RandomWriteAsync(_store, new(s))));
            while (await Task.WhenAny(grouped, _proposals.Reader.WaitToReadAsync().AsTask()) != grouped)
            {
                await CommitAsync();
            }

            Assert.Equal(await Task.WhenAll(seeds.Select(s => RandomWriteAsync(serial, new(s)))), await grouped);
            Assert.Equal(serial.Read(Describe), _store.Read(Describe));
            Assert.Equal(_store.TakeSnapshot(), _follower.TakeSnapshot());
        }
    }

    [Fact]
    public async Task Keep_their_versions_in_a_real_log_across_a_restart()
    {
        using var directory = new TemporaryDirectory();
        string[] ids = [.. Enumerable.Range(0, 1_000).Select(static i => $"s{i}")];
        ulong[] versions;
        await using (Opened first = await Opened.AsLeaderAsync(new(directory.Path)))
        {
            versions = await Task.WhenAll(ids.Select(id => first.Store.UpdateAsync(tx => tx.Create(Services.Make(id)))));
        }

        await using Opened second = await Opened.AsLeaderAsync(new(directory.Path));

        Assert.Equal(versions, ids.Select(id => second.Store.Read(v => v.Get<Service>(id))!.Meta.Version.Index));
    }

    public void Dispose()
    {
        _store.Dispose();
        _follower.Dispose();
    }

    ValueTask<ulong> IProposer.BeginAsync() => new(1);

    Task<ulong> IProposer.ProposeAsync(byte[][] transactions, ulong term)
    {
        var done = new TaskCompletionSource<ulong>();
        _proposals.Writer.TryWrite((transactions, done));
        return done.Task;
    }

    private static string Describe(IStoreView view) =>
        $"{view.Count<Service>()} {view.ByName<Service>("name-0")?.Id} "
        + string.Join(' ', view.List<Service>().Select(static s => $"{s.Id}={s.Spec.Annotations.Name}").Order(StringComparer.Ordinal));

    // Creates, renames and removes services with few ids and names, so that many transactions fail halfway.
    private static async Task<string> RandomWriteAsync(ClusterStore store, Random random)
    {
        string seen = "";
        Exception? error = await Record.ExceptionAsync(() => store.UpdateAsync(tx =>
        {
            for (int changes = random.Next(4); changes > 0; changes--)
            {
                string id = $"s{random.Next(5)}";
                Service service = tx.Get<Service>(id)?.Clone() ?? Services.Make(id);
                service.Spec.Annotations.Name = $"name-{random.Next(8)}";
                Action<Service> change = random.Next(4) == 0 ? s => tx.Remove<Service>(s.Id) : service.Meta is null ? tx.Create : tx.Update;
                change(service);
            }
            seen = Describe(tx);
        }));
        return error is null ? seen : Assert.IsType<StoreException>(error).Message;
    }

    private Task<ulong> CreateAsync(string id) => _store.UpdateAsync(tx => tx.Create(Services.Make(id)));

    private Service? Find(string id) => _store.Read(view => view.Get<Service>(id));

    // Commits the next group, after an entry that is no transaction, and returns its size.
    private async Task<int> CommitAsync()
    {
        (byte[][] entries, TaskCompletionSource<ulong> done) = await _proposals.Reader.ReadAsync();
        _index++;
        foreach (byte[] entry in entries)
        {
            _store.Apply(++_index, entry);
            _follower.Apply(_index, entry);
        }
        done.SetResult(_index);
        return entries.Length;
    }
}

using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store.Tables;
using Skep.Store.Transactions;
using Skep.Store.Watching;
using Extension = Docker.Swarmkit.V1.Extension;

namespace Skep.Store;

/// <summary>
/// The cluster's objects in memory: typed tables with indexes, changed by transactions, watched by subscriptions. One writer at a time;
/// what it wrote is made durable by the proposer before any reader sees it. Without a proposer changes are applied immediately, which is
/// what tests and in-memory measurements want.
/// </summary>
public sealed class ClusterStore : IDisposable
{
    /// <summary>The most changes a transaction may have (SwarmKit's MaxChangesPerTransaction).</summary>
    public const int MaxChanges = 200;

    /// <summary>The most bytes a transaction may take in the log (SwarmKit's MaxTransactionBytes).</summary>
    public const int MaxTransactionBytes = 1536 * 1024;

    private const int BatchBytes = 1024 * 1024;
    private const int KeptCommits = 2_000;
    private const long KeptBytes = 64 * 1024 * 1024;

    private readonly IProposer? _proposer;
    private readonly TimeProvider _time;
    private readonly StoreTables _tables = new();
    private readonly CommitHub _hub = new(KeptCommits, KeptBytes);
    private readonly SemaphoreSlim _writer = new(1, 1);
    // Transactions are built under this lock, and may also read the committed state.
    private readonly ReaderWriterLockSlim _gate = new(LockRecursionPolicy.SupportsRecursion);
    private ulong _version;
    private volatile MembershipIndex _membership = new();

    // The transaction of this process's own that is being proposed: its objects are applied as they are, without decoding.
    private Proposing? _proposing;

    /// <summary>An empty store.</summary>
    public ClusterStore(TimeProvider time, IProposer? proposer = null)
    {
        _time = time;
        _proposer = proposer;
    }

    /// <summary>The index of the newest transaction that was applied.</summary>
    public ulong Version => Volatile.Read(ref _version);

    /// <summary>The cluster object and the nodes' roles as committed. Reading them takes no lock.</summary>
    public MembershipIndex Membership => _membership;

    /// <summary>How many nodes there are. It takes no lock, so it is for the log between two changes.</summary>
    internal int NodeCount => _tables.Count<Node>();

    /// <summary>Reads the committed state. The delegate holds off writers: it is short and materialises its lists.</summary>
    public TResult Read<TResult>(Func<IStoreView, TResult> read)
    {
        _gate.EnterReadLock();
        try
        {
            return read(_tables);
        }
        finally
        {
            _gate.ExitReadLock();
        }
    }

    /// <summary>A transaction that is never committed. Use it only inside <see cref="Read"/>.</summary>
    public WriteTransaction BeginDryRun() => Begin();

    /// <summary>Runs one transaction. It is durable and visible when this returns.</summary>
    /// <returns>The version of the store with it.</returns>
    /// <exception cref="StoreException">It was refused; nothing of it was applied.</exception>
    public async Task<ulong> UpdateAsync(Action<WriteTransaction> change, CancellationToken ct = default)
    {
        await _writer.WaitAsync(ct);
        try
        {
            ulong term = _proposer is null ? 0 : await _proposer.BeginAsync();
            WriteTransaction tx = Begin();
            Make(() => change(tx));
            return await CommitAsync(tx, term);
        }
        finally
        {
            _writer.Release();
        }
    }

    /// <summary>
    /// Runs a change for each item, in as few transactions as their bounds allow. An exception from a change loses only what
    /// was not committed yet.
    /// </summary>
    /// <exception cref="StoreException">A transaction was refused.</exception>
    public async Task BatchAsync<TItem>(IEnumerable<TItem> items, Action<WriteTransaction, TItem> change, CancellationToken ct = default)
    {
        using IEnumerator<TItem> rest = items.GetEnumerator();
        bool more = rest.MoveNext();
        while (more)
        {
            await _writer.WaitAsync(ct);
            try
            {
                ulong term = _proposer is null ? 0 : await _proposer.BeginAsync();
                WriteTransaction tx = Begin();
                Make(() =>
                {
                    // An item may make several changes, so a margin is left.
                    while (more && tx.ChangeCount < MaxChanges - 8 && tx.SizeBytes < BatchBytes)
                    {
                        change(tx, rest.Current);
                        more = rest.MoveNext();
                    }
                });
                await CommitAsync(tx, term);
            }
            finally
            {
                _writer.Release();
            }
        }
    }

    /// <summary>Every commit from now on.</summary>
    /// <param name="capacity">How many commits the reader may be behind.</param>
    public StoreSubscription Subscribe(int capacity = 10_000) => ReadAndSubscribe(static _ => 0, capacity).Subscription;

    /// <summary>Reads, and every commit after what was read: nothing missed, nothing twice.</summary>
    public (TResult Result, StoreSubscription Subscription) ReadAndSubscribe<TResult>(Func<IStoreView, TResult> read, int capacity = 10_000)
    {
        _gate.EnterReadLock();
        try
        {
            return (read(_tables), _hub.Subscribe(capacity));
        }
        finally
        {
            _gate.ExitReadLock();
        }
    }

    /// <summary>
    /// All objects as they are, for a walk that takes long. Unlike <see cref="Read"/> it holds off neither writers nor consensus.
    /// </summary>
    public IStoreLists CaptureLists() => Read(_ => new CapturedTables(_tables));

    /// <summary>As <see cref="ReadAndSubscribe"/>, but writers continue while the delegate walks the objects.</summary>
    public (TResult Result, StoreSubscription Subscription) LoadAndSubscribe<TResult>(Func<IStoreLists, TResult> load)
    {
        (IStoreLists lists, StoreSubscription subscription) = ReadAndSubscribe(_ => CaptureLists());
        try
        {
            return (load(lists), subscription);
        }
        catch
        {
            subscription.Dispose();
            throw;
        }
    }

    /// <summary>Every commit after a version, or null when commits that far back are no longer kept.</summary>
    public StoreSubscription? SubscribeFrom(ulong version, int capacity = 10_000)
    {
        _gate.EnterReadLock();
        try
        {
            return _hub.SubscribeFrom(version, capacity);
        }
        finally
        {
            _gate.ExitReadLock();
        }
    }

    /// <summary>Every commit that is still kept, and every commit from now on.</summary>
    public StoreSubscription SubscribeFromOldest(int capacity = 10_000) => Read(_ => _hub.SubscribeFromOldest(capacity));

    /// <summary>Applies a committed transaction; called by the log, in the order of its indexes.</summary>
    /// <exception cref="InvalidDataException">The bytes are no transaction.</exception>
    public void Apply(ulong index, ReadOnlySpan<byte> transaction)
    {
        // The writer's own transaction is already available as objects, and is recognized by its bytes. Only others are decoded: after a
        // restart, from the leader, or one that was committed after its writer gave up.
        IReadOnlyList<StoreAction>? actions = null;
        if (Volatile.Read(ref _proposing) is { } own && transaction.SequenceEqual(own.Bytes.Span)
            && ReferenceEquals(Interlocked.CompareExchange(ref _proposing, null, own), own))
        {
            actions = own.Actions;
        }
        bool isDecoded = actions is null;
        if (actions is null)
        {
            try
            {
                actions = InternalRaftRequest.Parser.ParseFrom(transaction).Action;
            }
            catch (InvalidProtocolBufferException e)
            {
                throw new InvalidDataException($"log entry {index} is not a valid store transaction: {e.Message}", e);
            }
        }
        Apply(index, actions, transaction.Length, isDecoded);
    }

    /// <summary>The whole state, as the log's snapshots carry it. Objects are shared, not copied.</summary>
    public Snapshot TakeSnapshot() => Capture()();

    /// <summary>Captures the whole state. The time for which it blocks writers does not grow with the number of objects.</summary>
    /// <returns>Makes the snapshot, at any time and on any thread.</returns>
    internal Func<Snapshot> Capture()
    {
        IStoreLists all = CaptureLists();
        return () => new Snapshot
        {
            Membership = new(),
            Store = new StoreSnapshot
            {
                Nodes = { all.List<Node>() },
                Services = { all.List<Service>() },
                Networks = { all.List<Network>() },
                Tasks = { all.List<SwarmTask>() },
                Clusters = { all.List<Cluster>() },
                Secrets = { all.List<Secret>() },
                Resources = { all.List<Resource>() },
                Extensions = { all.List<Extension>() },
                Configs = { all.List<Config>() },
                Volumes = { all.List<Volume>() },
            },
        };
    }

    /// <summary>Replaces the whole state. Every subscription ends as if it had lagged.</summary>
    public void Restore(ulong index, Snapshot snapshot)
    {
        StoreSnapshot s = snapshot.Store ?? new();
        IEnumerable<IStoreObject>[] all =
            [s.Nodes, s.Services, s.Tasks, s.Networks, s.Clusters, s.Secrets, s.Configs, s.Resources, s.Extensions, s.Volumes];
        var membership = new MembershipIndex();
        _gate.EnterWriteLock();
        try
        {
            foreach (ITable table in _tables.All)
            {
                table.Clear();
                foreach (IStoreObject o in all[(int)table.Kind])
                {
                    if (o is SwarmTask task)
                    {
                        TaskSharing.Share(task, _tables);
                    }
                    table.Put(o);
                    membership.Note(o, isRemoved: false);
                }
            }
            _membership = membership;
            Volatile.Write(ref _version, index);
            _hub.Reset(index);
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    public void Dispose()
    {
        _writer.Dispose();
        _gate.Dispose();
    }

    private WriteTransaction Begin() => new(_tables, _time.GetUtcNow());

    // Where this member has just lost the lead, the next leader's entries are applied while a transaction is still made.
    private void Make(Action change)
    {
        _gate.EnterReadLock();
        try
        {
            change();
        }
        finally
        {
            _gate.ExitReadLock();
        }
    }

    private async Task<ulong> CommitAsync(WriteTransaction tx, ulong term)
    {
        if (tx.ChangeCount == 0)
        {
            return Version;
        }
        if (tx.ChangeCount > MaxChanges || tx.SizeBytes > MaxTransactionBytes)
        {
            throw new StoreException(
                StoreErrorKind.TooLarge,
                $"a transaction of {tx.ChangeCount} changes and {tx.SizeBytes} bytes is over the limit of {MaxChanges} changes and "
                + $"{MaxTransactionBytes} bytes; split it");
        }
        if (_proposer is null)
        {
            Apply(Version + 1, tx.Actions, tx.SizeBytes, isDecoded: false);
            return Version;
        }
        var request = new InternalRaftRequest { Action = { tx.Actions } };
        try
        {
            // Not from a pool: the log keeps it for members that are behind.
            byte[] bytes = request.ToByteArray();
            Volatile.Write(ref _proposing, new Proposing(tx.Actions, bytes));
            // What was proposed cannot be taken back, so the caller's token ends here.
            return await _proposer.ProposeAsync(bytes, term, CancellationToken.None);
        }
        finally
        {
            Volatile.Write(ref _proposing, null);
        }
    }

    private void Apply(ulong index, IReadOnlyList<StoreAction> actions, long sizeBytes, bool isDecoded)
    {
        var changes = new StoreChange[actions.Count];
        _gate.EnterWriteLock();
        try
        {
            for (int i = 0; i < changes.Length; i++)
            {
                (TableKind kind, IStoreObject o) = StoreActions.Decode(actions[i]);
                if (isDecoded && o is SwarmTask task)
                {
                    TaskSharing.Share(task, _tables);
                }
                changes[i] = Apply(index, _tables[kind], actions[i].Action, o);
                _membership.Note(o, changes[i].Kind == StoreChangeKind.Remove);
            }
            Volatile.Write(ref _version, index);
            _hub.Publish(new StoreCommit(index, changes) { SizeBytes = sizeBytes });
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private static StoreChange Apply(ulong index, ITable table, StoreActionKind action, IStoreObject o)
    {
        if (action == StoreActionKind.StoreActionRemove)
        {
            return new(StoreChangeKind.Remove, table.Remove(o.Id) ?? o, null);
        }
        o.Meta ??= new();
        o.Meta.Version = new() { Index = index };
        IStoreObject? old = table.Put(o);
        return new(old is null ? StoreChangeKind.Create : StoreChangeKind.Update, o, old);
    }

    private sealed record Proposing(IReadOnlyList<StoreAction> Actions, ReadOnlyMemory<byte> Bytes);
}

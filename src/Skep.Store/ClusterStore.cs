using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store.Format;
using Skep.Store.Tables;
using Skep.Store.Transactions;
using Skep.Store.Watching;
using Extension = Docker.Swarmkit.V1.Extension;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Store;

/// <summary>
/// The cluster's objects in memory: typed tables with indexes, changed by transactions, watched by subscriptions. One writer at a time;
/// what it wrote is made durable by the proposer before any reader sees it. Without a proposer changes are applied immediately, which is
/// what tests and in-memory measurements want.
/// </summary>
public sealed partial class ClusterStore : IDisposable
{
    /// <summary>The most changes a transaction may have (SwarmKit's MaxChangesPerTransaction).</summary>
    public const int MaxChanges = 200;

    /// <summary>The most bytes a transaction may take in the log (SwarmKit's MaxTransactionBytes).</summary>
    public const int MaxTransactionBytes = 1536 * 1024;

    private const int ObjectOverheadBytes = 1024;
    private const int KeptCommits = 2_000;
    private const long KeptBytes = 64 * 1024 * 1024;

    private readonly IProposer? _proposer;
    private readonly TimeProvider _time;
    private readonly StoreTables _tables = new();
    private readonly CommitHub _hub = new(KeptCommits, KeptBytes);

    // Transactions are built under the read lock. Reads may be nested.
    private readonly ReaderWriterLockSlim _gate = new(LockRecursionPolicy.SupportsRecursion);
    private ulong _version;
    private volatile int _format = StoreFormat.Original;
    private volatile MembershipIndex _membership = new();

    /// <summary>An empty store.</summary>
    public ClusterStore(TimeProvider time, IProposer? proposer = null)
    {
        _time = time;
        _proposer = proposer;
    }

    /// <summary>The index of the newest transaction that was applied.</summary>
    public ulong Version => Volatile.Read(ref _version);

    /// <summary>The <see cref="StoreFormat"/> of new entries and snapshots: the highest one that was applied.</summary>
    public int Format => _format;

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
    public WriteTransaction BeginDryRun() => new(_tables, _tables, _time.GetUtcNow());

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
        if (_proposed is { Count: > 0 } own && transaction.SequenceEqual(own.Peek().Entry))
        {
            Apply(index, own.Dequeue().Changes, transaction.Length);
            return;
        }
        try
        {
            Apply(index, StoreFormat.Decode(transaction), StoreFormat.Of(transaction), transaction.Length, isDecoded: true);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"log entry {index} is not a valid store transaction: {e.Message}", e);
        }
    }

    /// <summary>The whole state, as the log's snapshots carry it. Objects are shared, not copied.</summary>
    public Snapshot TakeSnapshot() => Capture()();

    /// <summary>Captures the whole state. The time for which it blocks writers does not grow with the number of objects.</summary>
    /// <returns>Makes the snapshot, at any time and on any thread.</returns>
    internal Func<Snapshot> Capture()
    {
        IStoreLists all = CaptureLists();
        return () => SnapshotOf(all);
    }

    private static Snapshot SnapshotOf(IStoreLists all) => new()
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

    /// <summary>Replaces the whole state. Every subscription ends as if it had lagged.</summary>
    public void Restore(ulong index, Snapshot snapshot) => Restore(index, ObjectsOf(snapshot), StoreFormat.Original);

    /// <summary>The objects of a snapshot. Tasks come last, after the objects with which they share parts.</summary>
    internal static IEnumerable<IStoreObject> ObjectsOf(Snapshot snapshot)
    {
        StoreSnapshot s = snapshot.Store ?? new();
        IEnumerable<IStoreObject>[] all =
            [s.Nodes, s.Services, s.Networks, s.Clusters, s.Secrets, s.Configs, s.Resources, s.Extensions, s.Volumes, s.Tasks];
        return all.SelectMany(static objects => objects);
    }

    internal void Restore(ulong index, IEnumerable<IStoreObject> objects, int format)
    {
        var membership = new MembershipIndex();
        _gate.EnterWriteLock();
        try
        {
            foreach (ITable table in _tables.All)
            {
                table.Clear();
            }
            foreach (IStoreObject o in objects)
            {
                _tables[StoreActions.KindOf(o)].Put(o is SwarmTask task ? TaskSharing.Share(task, _tables) : o);
                membership.Note(o, isRemoved: false);
            }
            _format = format;
            _membership = membership;
            Volatile.Write(ref _version, index);
            _hub.Reset(index);
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    public void Dispose() => _gate.Dispose();

    private void Apply(ulong index, WriteTransaction own, long sizeBytes) => Apply(
        index,
        [.. own.Actions.Select(static action => new StoreRecord(action))],
        own.UpgradesFormat ? StoreFormat.Latest : Format,
        sizeBytes,
        isDecoded: false);

    private void Apply(ulong index, List<StoreRecord> records, int format, long sizeBytes, bool isDecoded)
    {
        var changes = new StoreChange[records.Count];
        var version = new Version { Index = index };
        _gate.EnterWriteLock();
        try
        {
            for (int i = 0; i < changes.Length; i++)
            {
                (TableKind kind, IStoreObject o) = StoreActions.Decode(records[i].Action);
                if (isDecoded && o is SwarmTask task)
                {
                    records[i].Complete(TaskBase.In(_tables, task));
                    TaskSharing.ShareWithNeighbor(task, i == 0 ? null : records[i - 1].Action.Task);
                    o = TaskSharing.Share(task, _tables);
                }
                changes[i] = Apply(version, _tables[kind], records[i].Action.Action, o);
                _membership.Note(o, changes[i].Kind == StoreChangeKind.Remove);
            }
            Volatile.Write(ref _version, index);
            _format = Math.Max(_format, format);
            _hub.Publish(new StoreCommit(index, changes) { SizeBytes = sizeBytes + (changes.Length * ObjectOverheadBytes) });
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private static StoreChange Apply(Version version, ITable table, StoreActionKind action, IStoreObject o)
    {
        if (action == StoreActionKind.StoreActionRemove)
        {
            return new(StoreChangeKind.Remove, table.Remove(o.Id) ?? o, null);
        }
        o.Meta ??= new();
        o.Meta.Version = version;
        IStoreObject? old = table.Put(o);
        return new(old is null ? StoreChangeKind.Create : StoreChangeKind.Update, o, old);
    }
}

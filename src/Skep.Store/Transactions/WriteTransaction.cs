using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Store.Format;
using Skep.Store.Tables;
using Skep.Store.Transactions;

namespace Skep.Store;

/// <summary>
/// Changes that will be committed together, over those of earlier transactions: reads see the writes made so far. It is handed to the
/// delegate of <see cref="ClusterStore.UpdateAsync"/> and is of no use after it.
/// </summary>
public sealed class WriteTransaction : IStoreView
{
    private static readonly int Kinds = System.Enum.GetValues<TableKind>().Length;

    private readonly StoreTables _tables;
    private readonly IStoreView _before;
    private readonly Timestamp _now;
    private readonly Dictionary<string, IStoreObject?>?[] _overlay = new Dictionary<string, IStoreObject?>?[Kinds];
    private readonly List<StoreAction> _actions = [];
    private readonly Dictionary<int, TaskBase> _bases = [];

    internal WriteTransaction(StoreTables tables, IStoreView before, DateTimeOffset now)
    {
        (_tables, _before) = (tables, before);
        _now = Timestamp.FromDateTimeOffset(now);
    }

    /// <summary>The time that its objects get as that of their creation or update.</summary>
    public DateTimeOffset Now => _now.ToDateTimeOffset();

    /// <summary>How many changes have been made.</summary>
    public int ChangeCount => _actions.Count;

    /// <summary>About how many bytes the changes take in the log, at most.</summary>
    public long SizeBytes { get; private set; }

    internal IReadOnlyList<StoreAction> Actions => _actions;

    internal bool UpgradesFormat { get; private set; }

    /// <summary>Switches the store to <see cref="StoreFormat.Latest"/> permanently. Every manager must support it.</summary>
    public void UpgradeFormat() => UpgradesFormat = true;

    /// <summary>Adds an object. The store owns it from here on.</summary>
    /// <exception cref="StoreException">The id or the name is taken.</exception>
    public void Create<T>(T o)
        where T : class, IStoreObject
    {
        if (string.IsNullOrEmpty(o.Id))
        {
            throw new ArgumentException("an object needs an id before it is created", nameof(o));
        }
        if (Get<T>(o.Id) is not null)
        {
            throw new StoreException(StoreErrorKind.AlreadyExists, $"{Word<T>()} {o.Id} already exists");
        }
        CheckName(o);
        o.Meta = new Meta { Version = new(), CreatedAt = _now, UpdatedAt = _now };
        Record(StoreActionKind.StoreActionCreate, o);
    }

    /// <summary>Replaces an object that was read in this version. The store owns it from here on.</summary>
    /// <exception cref="StoreException">It is gone, it changed since it was read, or its new name is taken.</exception>
    public void Update<T>(T o)
        where T : class, IStoreObject
    {
        T old = Get<T>(o.Id) ?? throw NotFound<T>(o.Id);
        if (ReferenceEquals(old, o))
        {
            throw new InvalidOperationException($"{Word<T>()} {o.Id} was changed in place; clone it before changing it");
        }
        if ((o.Meta?.Version?.Index ?? 0) != old.Meta.Version.Index)
        {
            throw new StoreException(StoreErrorKind.OutOfSequence, CallErrors.OutOfSequence);
        }
        CheckName(o);
        o.Meta = new Meta { Version = old.Meta.Version.Clone(), CreatedAt = old.Meta.CreatedAt, UpdatedAt = _now };
        Record(StoreActionKind.StoreActionUpdate, o);
    }

    /// <summary>Removes an object.</summary>
    /// <exception cref="StoreException">There is none with this id.</exception>
    public void Remove<T>(string id)
        where T : class, IStoreObject, new()
    {
        if (Get<T>(id) is null)
        {
            throw NotFound<T>(id);
        }
        SizeBytes += id.Length + 16;
        Overlay<T>()[id] = null;
        _actions.Add(StoreActions.Encode(StoreActionKind.StoreActionRemove, new T { Id = id }));
    }

    public T? Get<T>(string id)
        where T : class, IStoreObject =>
        _overlay[(int)StoreTables.KindOf<T>()] is { } mine && mine.TryGetValue(id, out IStoreObject? o) ? (T?)o : _before.Get<T>(id);

    public T? ByName<T>(string name)
        where T : class, IStoreObject
    {
        TableKind kind = StoreTables.KindOf<T>();
        if (_overlay[(int)kind] is { } mine)
        {
            foreach (IStoreObject? o in mine.Values)
            {
                if (o is not null && string.Equals(_tables[kind].NameOf(o), name, StringComparison.OrdinalIgnoreCase))
                {
                    return (T)o;
                }
            }
            return _before.ByName<T>(name) is { } found && !mine.ContainsKey(found.Id) ? found : null;
        }
        return _before.ByName<T>(name);
    }

    public IEnumerable<T> List<T>()
        where T : class, IStoreObject => Over(_before.List<T>(), static _ => true);

    public int Count<T>()
        where T : class, IStoreObject
    {
        int count = _before.Count<T>();
        foreach ((string id, IStoreObject? o) in _overlay[(int)StoreTables.KindOf<T>()] ?? [])
        {
            count += (o is null ? 0 : 1) - (_before.Get<T>(id) is null ? 0 : 1);
        }
        return count;
    }

    public IEnumerable<Resource> ResourcesOfKind(string kind) => Over(_before.ResourcesOfKind(kind), r => r.Kind == kind);

    public IEnumerable<SwarmTask> TasksByService(string serviceId) =>
        Over(_before.TasksByService(serviceId), t => t.ServiceId == serviceId);

    public IEnumerable<SwarmTask> TasksByNode(string nodeId) =>
        Over(_before.TasksByNode(nodeId), t => t.NodeId == nodeId);

    public IEnumerable<SwarmTask> TasksBySlot(string serviceId, ulong slot) =>
        Over(_before.TasksBySlot(serviceId, slot), t => t.ServiceId == serviceId && t.Slot == slot);

    /// <summary>Adds the changes of a transaction that was made over this one, and gives its objects a version.</summary>
    internal void Include(WriteTransaction later, ulong version)
    {
        foreach (StoreAction action in later._actions)
        {
            (TableKind kind, IStoreObject target) = StoreActions.Decode(action);
            IStoreObject? stored = action.Action == StoreActionKind.StoreActionRemove ? null : target;
            stored?.Meta.Version.Index = version;
            (_overlay[(int)kind] ??= new(StringComparer.Ordinal))[target.Id] = stored;
        }
        _actions.AddRange(later._actions);
        SizeBytes += later.SizeBytes;
    }

    internal byte[] Encode(int current)
    {
        int format = UpgradesFormat ? StoreFormat.Latest : current;
        return format == StoreFormat.Original
            ? new InternalRaftRequest { Action = { _actions } }.ToByteArray()
            : StoreFormat.Encode(format, [.. _actions.Select((action, i) => StoreRecord.Of(action, _bases.GetValueOrDefault(i)))]);
    }

    private static string Word<T>() => typeof(T).Name.ToLowerInvariant();

    private static StoreException NotFound<T>(string id) => new(StoreErrorKind.NotFound, $"{Word<T>()} {id} not found");

    // Copies, so that a caller may write while it walks the list.
    private List<T> Over<T>(IEnumerable<T> rows, Func<T, bool> belongs)
        where T : class, IStoreObject
    {
        if (_overlay[(int)StoreTables.KindOf<T>()] is not { } mine)
        {
            return [.. rows];
        }
        var result = new List<T>();
        foreach (T row in rows)
        {
            if (!mine.ContainsKey(row.Id))
            {
                result.Add(row);
            }
        }
        foreach (IStoreObject? o in mine.Values)
        {
            if (o is T row && belongs(row))
            {
                result.Add(row);
            }
        }
        return result;
    }

    private void CheckName<T>(T o)
        where T : class, IStoreObject
    {
        string? name = _tables[StoreTables.KindOf<T>()].NameOf(o);
        if (name is not null && ByName<T>(name) is { } holder && holder.Id != o.Id)
        {
            throw new StoreException(StoreErrorKind.NameConflict, "name conflicts with an existing object");
        }
    }

    private void Record<T>(StoreActionKind kind, T o)
        where T : class, IStoreObject
    {
        if (o is SwarmTask task)
        {
            _bases[_actions.Count] = TaskBase.In(this, task);
        }
        SizeBytes += o.CalculateSize() + 16;
        Overlay<T>()[o.Id] = o;
        _actions.Add(StoreActions.Encode(kind, o));
    }

    private Dictionary<string, IStoreObject?> Overlay<T>()
        where T : class, IStoreObject =>
        _overlay[(int)StoreTables.KindOf<T>()] ??= new(StringComparer.Ordinal);
}

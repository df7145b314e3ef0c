using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Store.Tables;

/// <summary>Resources, also indexed by kind.</summary>
internal sealed class ResourceTable() : Table<Resource>(TableKind.Resource, static o => o.Annotations?.Name)
{
    private readonly Dictionary<string, Table<Resource>> _byKind = [];

    public IEnumerable<Resource> OfKind(string kind) => _byKind.GetValueOrDefault(kind)?.All ?? [];

    /// <summary>Captures each kind, as <see cref="ITable.Capture"/> does the whole table.</summary>
    public Dictionary<string, IEnumerable<IStoreObject>> CaptureKinds() =>
        _byKind.ToDictionary(static kind => kind.Key, static kind => kind.Value.Capture());

    protected override void Reindex(Resource? old, Resource? now)
    {
        base.Reindex(old, now);
        if (old is not null && old.Kind != now?.Kind)
        {
            _byKind[old.Kind].Remove(old.Id);
            if (_byKind[old.Kind].Count == 0)
            {
                _byKind.Remove(old.Kind);
            }
        }
        if (now is not null)
        {
            if (!_byKind.TryGetValue(now.Kind, out Table<Resource>? table))
            {
                _byKind[now.Kind] = table = new(TableKind.Resource, static _ => null);
            }
            table.Put(now);
        }
    }
}

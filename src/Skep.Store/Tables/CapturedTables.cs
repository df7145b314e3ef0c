using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Store.Tables;

/// <summary>All objects as they were at one moment. It is made under the store's lock, and read without it.</summary>
internal sealed class CapturedTables(StoreTables tables) : IStoreLists
{
    private readonly IEnumerable<IStoreObject>[] _all = [.. tables.All.Select(static t => t.Capture())];
    private readonly Dictionary<string, IEnumerable<IStoreObject>> _byKind = tables.Resources.CaptureKinds();

    public IEnumerable<T> List<T>()
        where T : class, IStoreObject => (IEnumerable<T>)_all[(int)StoreTables.KindOf<T>()];

    public IEnumerable<Resource> ResourcesOfKind(string kind) => (IEnumerable<Resource>?)_byKind.GetValueOrDefault(kind) ?? [];
}

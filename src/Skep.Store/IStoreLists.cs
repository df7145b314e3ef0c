using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Store;

/// <summary>The objects of the store by type.</summary>
public interface IStoreLists
{
    /// <summary>Every object of a type, in no order.</summary>
    IEnumerable<T> List<T>()
        where T : class, IStoreObject;

    /// <summary>The resources of one kind, in no order. The cost does not depend on other kinds.</summary>
    IEnumerable<Resource> ResourcesOfKind(string kind);
}

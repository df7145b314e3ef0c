// Adds the interface to the generated messages that the store keeps.
#pragma warning disable CA1050 // the namespace is that of the contracts

using Skep.Api;

namespace Docker.Swarmkit.V1;

public sealed partial class Node : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Service : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Task : IStoreObject
{
    /// <summary>
    /// Returns a copy that shares its parts with the original, including unknown fields; this is much faster than a deep copy. You may only
    /// replace whole fields (status, node, endpoint…). Never change the parts or lists, because both objects use them.
    /// </summary>
    public Task SharingCopy() => (Task)MemberwiseClone();

    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Network : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Cluster : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Secret : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Config : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Resource : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Extension : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

public sealed partial class Volume : IStoreObject
{
    IStoreObject IStoreObject.Copy() => Clone();
}

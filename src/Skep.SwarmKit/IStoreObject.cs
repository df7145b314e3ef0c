using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Api;

/// <summary>An object in the cluster's store; it has an id and a version.</summary>
public interface IStoreObject : IMessage
{
    /// <summary>Identifies the object among those of its type; 25 characters in base 36.</summary>
    string Id { get; set; }

    /// <summary>The version, and the times of creation and last change; the store sets them.</summary>
    Meta Meta { get; set; }

    /// <summary>Returns a deep copy, including unknown fields, which the caller may change.</summary>
    IStoreObject Copy();
}

using System.Net;
using Skep.Api;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>An ACL: allows or denies an operation to a user.</summary>
/// <param name="Resource">The resource type.</param>
/// <param name="Name">The name of the topic, group or transactional id, or a prefix; "*" for all.</param>
/// <param name="IsPrefix">Whether the name is a prefix.</param>
/// <param name="User">The user; "*" for everybody, logged in or not.</param>
/// <param name="Host">The address that the client must have; "*" for any.</param>
/// <param name="Operation">The operation that it allows.</param>
/// <param name="IsDenial">Whether it denies the operation instead. Deny overrides allow.</param>
internal sealed record Acl(
    StreamsResource Resource, string Name, bool IsPrefix, string User, string Host, StreamsOperation Operation, bool IsDenial)
{
    /// <summary>The wildcard for names, users and hosts.</summary>
    public const string All = "*";

    /// <summary>The only name of the resource "cluster".</summary>
    public const string ClusterName = "kafka-cluster";

    private const int MaxNameLength = 249;

    public static Acl From(StreamsRight acl) => new(
        (StreamsResource)acl.Resource,
        acl.Name,
        acl.IsPrefix,
        acl.User,
        acl.Host.Length == 0 ? All : IPAddress.TryParse(acl.Host, out IPAddress? address) ? address.ToString() : acl.Host,
        (StreamsOperation)acl.Operation,
        acl.IsDenial);

    public StreamsRight ToMessage() => new()
    {
        Resource = (int)Resource,
        Name = Name,
        IsPrefix = IsPrefix,
        User = User,
        Host = Host,
        Operation = (int)Operation,
        IsDenial = IsDenial,
    };

    /// <summary>Why the ACL is invalid; null if it is valid.</summary>
    public string? Refusal =>
        Resource is not (StreamsResource.Topic or StreamsResource.Group or StreamsResource.Cluster or StreamsResource.TransactionalId)
            ? $"invalid ACL resource type {(int)Resource}: expected 2 (topic), 3 (group), 4 (cluster) or 5 (transactional id)"
        : Name.Length is 0 or > MaxNameLength ? $"ACL resource name of {Name.Length} characters: expected 1 to {MaxNameLength}"
        : Name != All && Name.Contains('*', StringComparison.Ordinal)
            ? $"invalid ACL resource name '{Name}': use * alone for all names, or after a prefix, as in 'web-*'"
        : Resource == StreamsResource.Cluster && (Name != ClusterName || IsPrefix)
            ? $"invalid ACL cluster name '{Name}': expected {ClusterName}"
        : User.Length is 0 or > UserNames.MaxLength ? "invalid ACL user: expected a name, or * for all users"
        : Host != All && !IPAddress.TryParse(Host, out _) ? $"invalid ACL host '{Host}': expected an address, or * for any"
        : Operation is < StreamsOperation.All or > StreamsOperation.IdempotentWrite
            ? $"invalid ACL operation {(int)Operation}: expected 2 (all) to 12"
        : null;

    /// <summary>Whether it matches a client.</summary>
    public bool IsOf(Caller caller) => (User == All || User == caller.User) && (Host == All || Host == caller.Host);

    /// <summary>Whether it matches a resource.</summary>
    public bool IsFor(StreamsResource resource, string name) => Resource == resource
        && (IsPrefix ? name.StartsWith(Name, StringComparison.Ordinal) : Name == All || Name == name);

    /// <summary>Whether it allows an operation. Permission to act on a resource implies permission to describe it.</summary>
    public bool Allows(StreamsOperation wanted) => Operation == StreamsOperation.All || Operation == wanted || wanted switch
    {
        StreamsOperation.Describe => Operation is StreamsOperation.Read or StreamsOperation.Write or StreamsOperation.Delete
            or StreamsOperation.Alter,
        StreamsOperation.DescribeConfigs => Operation == StreamsOperation.AlterConfigs,
        _ => false,
    };

    public bool Denies(StreamsOperation wanted) => Operation == StreamsOperation.All || Operation == wanted;
}

using System.Net;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>A user's right, or its denial.</summary>
/// <param name="Resource">What it is for.</param>
/// <param name="Name">The name of the topic or group, or its beginning; "*" for all.</param>
/// <param name="IsPrefix">Whether it is the beginning of names.</param>
/// <param name="User">The user; "*" for everybody, logged in or not.</param>
/// <param name="Host">The address that the client must have; "*" for any.</param>
/// <param name="Operation">What it allows.</param>
/// <param name="IsDenial">Whether it forbids that instead. A denial counts more than any right.</param>
internal sealed record Right(
    StreamsResource Resource, string Name, bool IsPrefix, string User, string Host, StreamsOperation Operation, bool IsDenial)
{
    /// <summary>Stands for all names, users or hosts.</summary>
    public const string All = "*";

    /// <summary>The only name of the resource "cluster".</summary>
    public const string ClusterName = "kafka-cluster";

    private const int MaxNameLength = 249;

    public static Right From(StreamsRight right) => new(
        (StreamsResource)right.Resource,
        right.Name,
        right.IsPrefix,
        right.User,
        right.Host.Length == 0 ? All : IPAddress.TryParse(right.Host, out IPAddress? address) ? address.ToString() : right.Host,
        (StreamsOperation)right.Operation,
        right.IsDenial);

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

    /// <summary>What is wrong with it; null if nothing is.</summary>
    public string? Refusal =>
        Resource is not (StreamsResource.Topic or StreamsResource.Group or StreamsResource.Cluster)
            ? $"a right for resource type {(int)Resource}: expected 2 (topic), 3 (group) or 4 (cluster)"
        : Name.Length is 0 or > MaxNameLength ? $"a right for a name of {Name.Length} characters: expected 1 to {MaxNameLength}"
        : Name != All && Name.Contains('*', StringComparison.Ordinal)
            ? $"a right for '{Name}': a * stands alone for all names, or behind the beginning of some, as in 'web-*'"
        : Resource == StreamsResource.Cluster && (Name != ClusterName || IsPrefix)
            ? $"a right for the cluster '{Name}': expected {ClusterName}"
        : User.Length is 0 or > Access.User.MaxNameLength ? "a right without a user: expected a name, or * for everybody"
        : Host != All && !IPAddress.TryParse(Host, out _) ? $"a right for the host '{Host}': expected an address, or * for any"
        : Operation is < StreamsOperation.All or > StreamsOperation.IdempotentWrite
            ? $"a right for operation {(int)Operation}: expected 2 (all) to 12"
        : null;

    /// <summary>Whether it is about a client.</summary>
    public bool IsOf(Caller caller) => (User == All || User == caller.User) && (Host == All || Host == caller.Host);

    /// <summary>Whether it is about a resource.</summary>
    public bool IsFor(StreamsResource resource, string name) => Resource == resource
        && (IsPrefix ? name.StartsWith(Name, StringComparison.Ordinal) : Name == All || Name == name);

    /// <summary>Whether it allows an operation. Who may do something with a resource may also see it.</summary>
    public bool Allows(StreamsOperation wanted) => Operation == StreamsOperation.All || Operation == wanted || wanted switch
    {
        StreamsOperation.Describe => Operation is StreamsOperation.Read or StreamsOperation.Write or StreamsOperation.Delete
            or StreamsOperation.Alter,
        StreamsOperation.DescribeConfigs => Operation == StreamsOperation.AlterConfigs,
        _ => false,
    };

    /// <summary>Whether it denies an operation.</summary>
    public bool Denies(StreamsOperation wanted) => Operation == StreamsOperation.All || Operation == wanted;
}

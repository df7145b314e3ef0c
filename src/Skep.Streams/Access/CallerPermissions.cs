using static Skep.Streams.Access.StreamsOperation;

namespace Skep.Streams.Access;

/// <summary>The permissions of one client.</summary>
/// <param name="isClosed">Whether ACLs are enforced.</param>
/// <param name="ACLs">The ACLs that match the client.</param>
internal sealed class CallerPermissions(bool isClosed, Acl[] acls)
{
    /// <summary>Begins the names of the topics that a restore is filling. No client may use them, even while access is open.</summary>
    public const string StagedTopicPrefix = "~restoring-";

    private static readonly Dictionary<StreamsResource, StreamsOperation[]> Operations = new()
    {
        [StreamsResource.Topic] = [Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
        [StreamsResource.Group] = [Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        [StreamsResource.Cluster] = [Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite],
    };

    public static bool IsStaged(StreamsResource resource, string name) =>
        resource == StreamsResource.Topic && name.StartsWith(StagedTopicPrefix, StringComparison.Ordinal);

    /// <summary>The authorized operations, as the bit field of Kafka's responses.</summary>
    public int OperationsOn(StreamsResource resource, string name) =>
        Operations[resource].Where(operation => Allow(operation, resource, name)).Sum(static operation => 1 << (int)operation);

    /// <summary>Whether the client is authorized for an operation.</summary>
    public bool Allow(StreamsOperation operation, StreamsResource resource, string name) =>
        !IsStaged(resource, name) && (!isClosed || Has(operation, resource, name));

    /// <summary>Whether an ACL allows the operation, even if ACLs are not enforced.</summary>
    public bool Has(StreamsOperation operation, StreamsResource resource, string name)
    {
        bool isAllowed = false;
        foreach (Acl acl in acls)
        {
            if (!acl.IsFor(resource, name))
            {
                continue;
            }

            if (acl.IsDenial && acl.Denies(operation))
            {
                return false;
            }

            isAllowed |= !acl.IsDenial && acl.Allows(operation);
        }

        return isAllowed;
    }
}

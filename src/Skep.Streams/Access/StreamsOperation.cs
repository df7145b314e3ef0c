namespace Skep.Streams.Access;

/// <summary>The operation of an ACL, with Kafka's codes.</summary>
internal enum StreamsOperation : sbyte
{
    Any = 1,
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
}

/// <summary>The resource type of an ACL, with Kafka's codes.</summary>
internal enum StreamsResource : sbyte
{
    Any = 1,
    Topic = 2,
    Group = 3,
    Cluster = 4,
    TransactionalId = 5,
}

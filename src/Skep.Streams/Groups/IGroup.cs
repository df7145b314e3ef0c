namespace Skep.Streams.Groups;

/// <summary>What the groups of both protocols have in common.</summary>
internal interface IGroup
{
    string Id { get; }

    int MemberCount { get; }

    /// <summary>With Kafka's names, which differ between the protocols.</summary>
    string StateName { get; }

    /// <summary>Whether all members have their assignments.</summary>
    bool IsStable { get; }

    /// <summary>The topics that its members subscribe to; null if that is unknown.</summary>
    HashSet<string>? SubscribedTopics { get; }

    /// <summary>Whether a member may commit offsets. Without members anyone may.</summary>
    short CheckCommit(string memberId, string? instance, int generation, TimeSpan now);

    /// <summary>Checks the consumer that a transaction commits offsets for. Older producers name none, and are not checked.</summary>
    short CheckTransactionalCommit(string memberId, string? instance, int generation);
}

namespace Skep.Kafka.Client;

/// <summary>Messages for Kafka error codes, for responses that carry no message.</summary>
public static class KafkaErrors
{
    /// <param name="message">The broker's own message, if it sent one.</param>
    /// <param name="subject">What the request was about, such as a topic.</param>
    /// <exception cref="KafkaException">The code is an error.</exception>
    public static void ThrowIfError(short error, string? message, string subject)
    {
        if (error != 0)
        {
            throw new KafkaException($"{subject}: {(string.IsNullOrEmpty(message) ? Text(error) : message)}") { Code = error };
        }
    }

    public static string Text(short error) => error switch
    {
        KafkaError.OffsetOutOfRange => "the offset is out of range",
        KafkaError.CorruptMessage => "the records are corrupt",
        KafkaError.UnknownTopicOrPartition => "there is no such topic or partition",
        KafkaError.LeaderNotAvailable => "the partition has no leader",
        KafkaError.NotLeader => "this broker is not the partition's leader",
        KafkaError.OffsetNotAvailable =>
            "the leader is new, and its high watermark is unknown until enough replicas are in sync",
        KafkaError.RequestTimedOut => "timed out waiting for the in-sync replicas; the write may still be committed",
        KafkaError.MessageTooLarge => "the record is larger than the topic's max.message.bytes",
        KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator =>
            "the coordinator is not available: the managers have no leader",
        KafkaError.InvalidTopic => "invalid topic name",
        KafkaError.NotEnoughReplicas or KafkaError.NotEnoughReplicasAfterAppend =>
            "fewer replicas are in sync than min.insync.replicas requires",
        KafkaError.TopicAlreadyExists => "the topic already exists",
        KafkaError.TopicAuthorizationFailed =>
            "not authorized to access this topic: log in with --user, or grant access with swarmctl streams allow",
        KafkaError.GroupAuthorizationFailed =>
            "not authorized to access this consumer group: log in with --user, or grant access with swarmctl streams allow … --group",
        KafkaError.ClusterAuthorizationFailed =>
            "not authorized to manage the cluster: log in with --user, or grant access with swarmctl streams allow USER administer '*'",
        KafkaError.TransactionalIdAuthorizationFailed =>
            "not authorized to use this transactional ID: grant access with swarmctl streams allow … --transactional-id",
        KafkaError.ProducerFenced or KafkaError.InvalidProducerEpoch =>
            "the producer was fenced: another one has taken its place, or its transaction has timed out",
        KafkaError.InvalidProducerIdMapping => "the transactional ID has expired",
        KafkaError.InvalidTxnState => "the transaction has already ended",
        KafkaError.ConcurrentTransactions => "the previous transaction has not ended in all its partitions yet",
        KafkaError.CoordinatorLoadInProgress => "the coordinator is starting",
        KafkaError.StorageError => "the broker's disk is full or has failed",
        KafkaError.NonEmptyGroup => "the group has active members: stop them first",
        KafkaError.GroupIdNotFound => "there is no such group",
        KafkaError.PreferredLeaderNotAvailable => "the preferred leader is unreachable or not in sync",
        KafkaError.EligibleLeadersNotAvailable => "no eligible replica is reachable",
        KafkaError.ElectionNotNeeded => "no election is needed: the partition already has the right leader",
        KafkaError.NoReassignmentInProgress => "no reassignment is in progress",
        _ => $"Kafka error code {error}",
    };
}

using Google.Protobuf;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// Topics and consumer groups from a backup. The brokers' records may be newer than the backup, so all epochs continue far above the
/// backup's: decisions made after the backup must not look newer than future ones. No broker counts as alive until it has started, so that
/// a new node can take over the data directory of a lost one.
/// </summary>
public static class RestoredStreams
{
    private const int Ahead = 1_000_000;

    // Leader epochs have 31 bits.
    private const int MaxAgeSeconds = 50_000_000;

    /// <summary>The groups that the restored manager begins with.</summary>
    /// <param name="backup">Modified in place.</param>
    /// <param name="age">Of the backup. An earlier restore of it may have had that long to elect leaders.</param>
    public static IReadOnlyList<SeededGroup> Groups(StreamsBackup backup, TimeSpan age = default)
    {
        int leaderEpochsAhead = Ahead + (int)Math.Clamp(age.TotalSeconds, 0, MaxAgeSeconds);
        bool canCompareLogs = backup.Records.Any(static record => record.Level >= StreamsLevel.Second);
        foreach (StreamsRecord record in backup.Records)
        {
            switch (record.RecordCase)
            {
                case StreamsRecord.RecordOneofCase.Broker:
                    record.Broker.IsAlive = false;
                    break;
                case StreamsRecord.RecordOneofCase.Partition:
                    record.Partition.Leader = PartitionState.NoLeader;
                    record.Partition.LeaderEpoch += leaderEpochsAhead;
                    record.Partition.Version += Ahead;
                    record.Partition.Left.Clear(); // what a broker has may be newer than this
                    if (canCompareLogs)
                    {
                        RequireLongestLog(record.Partition);
                    }

                    record.Partition.Eligible.Clear(); // records may have been committed without them since
                    break;
                case StreamsRecord.RecordOneofCase.NextProducerId:
                    record.NextProducerId += Ahead;
                    break;
                default:
                    break;
            }
        }

        HashSet<PartitionKey> partitions = [.. backup.Records.Select(static r => r.Partition).OfType<PartitionInfo>()
            .Select(static p => new PartitionKey { Topic = p.Topic, Index = p.Index })];
        GroupCommand[] groups =
            [.. backup.Groups.Select(c => c.Producer is null ? c : new() { Producer = Fenced(c.Producer, partitions) })];
        ulong index = backup.Index + Ahead;
        return
        [
            new SeededGroup(StreamsService.MetadataGroupId, index, (output, _) => WriteAsync(backup.Records, output)),
            new SeededGroup(StreamsService.CoordinatorGroupId, index, (output, _) => WriteAsync(groups, output)),
        ];
    }

    // An in-sync replica of the backup may have fallen behind since. If it led, the others would truncate acknowledged records. Even
    // a single replica must first report whether others were added.
    private static void RequireLongestLog(PartitionInfo partition)
    {
        bool awaitsOperator = partition is { InSync.Count: 0, Eligible.Count: 0, Suspect.Count: 0 };
        partition.Recovered.Clear();
        partition.Recovered.AddRange(partition.Replicas);
        if (!awaitsOperator)
        {
            partition.InSync.Clear();
            partition.Suspect.Clear();
            partition.Suspect.AddRange(partition.Replicas);
        }
    }

    // The logs may have later epochs of the producer, so its successor gets a new producer id. A decided transaction still gets its
    // markers. Brokers abort whatever else is open in their logs, because the coordinator does not know it.
    private static TransactionalProducer Fenced(TransactionalProducer entry, HashSet<PartitionKey> partitions)
    {
        TransactionalProducer fenced = entry.Clone();
        (fenced.Producer.Epoch, fenced.Previous, fenced.Ended, fenced.Open) = (TransactionRules.FinalEpoch, null, null, null);
        fenced.Decided?.Partitions.Clear();
        fenced.Decided?.Partitions.AddRange(entry.Decided.Partitions.Where(partitions.Contains));
        return fenced;
    }

    private static Task WriteAsync<T>(IEnumerable<T> messages, Stream output)
        where T : IMessage
    {
        foreach (T message in messages)
        {
            message.WriteDelimitedTo(output);
        }

        return Task.CompletedTask;
    }
}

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

    // Leader epochs have 31 bits, which last until 2089 if they count the seconds since then.
    private const int MaxClockEpoch = 2_000_000_000;
    private static readonly DateTimeOffset ClockStart = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The groups that the restored manager begins with.</summary>
    /// <param name="backup">Modified in place.</param>
    /// <param name="now">Epochs and producer ids continue from the clock, so that they also exceed those of earlier restores.</param>
    public static IReadOnlyList<SeededGroup> Groups(StreamsBackup backup, DateTimeOffset now = default)
    {
        long microseconds = Math.Max(0, (long)(now - ClockStart).TotalMicroseconds);
        AssumeSecondLevel(backup);
        foreach (StreamsRecord record in backup.Records)
        {
            switch (record.RecordCase)
            {
                case StreamsRecord.RecordOneofCase.Broker:
                    record.Broker.IsAlive = false;
                    break;
                case StreamsRecord.RecordOneofCase.Partition:
                    record.Partition.Leader = PartitionState.NoLeader;
                    record.Partition.LeaderEpoch = ContinueLeaderEpoch(record.Partition.LeaderEpoch, now);
                    record.Partition.Version += Ahead;
                    record.Partition.Left.Clear(); // what a broker has may be newer than this
                    RequireLongestLog(record.Partition);
                    record.Partition.Eligible.Clear(); // records may have been committed without them since
                    break;
                case StreamsRecord.RecordOneofCase.NextProducerId:
                    // A log would take the first batches of a producer with a reused id for duplicates.
                    record.NextProducerId = Math.Max(record.NextProducerId + Ahead, microseconds);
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

        // A broker's epoch is the index of its start. A later backup would take a directory with a lower one for an outdated copy.
        ulong metadataIndex = Math.Max(index, (ulong)microseconds);
        return
        [
            new SeededGroup(StreamsService.MetadataGroupId, metadataIndex, (output, _) => WriteAsync(backup.Records, output)),
            new SeededGroup(StreamsService.CoordinatorGroupId, index, (output, _) => WriteAsync(groups, output)),
        ];
    }

    // Comparing logs needs it. Brokers of 0.2.0 are refused until the partitions have leaders.
    private static void AssumeSecondLevel(StreamsBackup backup)
    {
        if (backup.Records.Any(static record => record.Level >= StreamsLevel.Second))
        {
            return;
        }

        backup.Records.Add(new StreamsRecord { Level = StreamsLevel.Second });
        foreach (BrokerStart broker in backup.Records.Select(static record => record.Broker?.Start).OfType<BrokerStart>())
        {
            broker.Level = Math.Max(broker.Level, StreamsLevel.Second);
        }
    }

    // No partition has an election every second.
    private static int ContinueLeaderEpoch(int epoch, DateTimeOffset now)
    {
        int ofClock = (int)Math.Clamp((now - ClockStart).TotalSeconds, 0, MaxClockEpoch);
        return ofClock > epoch ? ofClock : epoch + Ahead;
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

using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Backups;

/// <summary>Sends the requests of a backup or restore to the leaders of partitions, and repeats them while those change.</summary>
internal sealed class PartitionLeaders(StreamsService streams, TimeProvider time)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    // By broker: what is left after the batches that this restore has sent.
    private readonly Dictionary<int, long> _freeBytes = [];

    /// <param name="isDone">Whether a response without an error is of use; by default each is.</param>
    /// <returns>A response without an error, or with OffsetOutOfRange.</returns>
    /// <exception cref="TopicDeletedException">The topic does not exist.</exception>
    /// <exception cref="IOException">The partition refuses, or is unavailable for too long.</exception>
    public async Task<CopiedRecords> SendAsync(
        PartitionId partition, CopyRecords request, CancellationToken ct, Func<CopiedRecords, bool>? isDone = null)
    {
        request.Partition = new PartitionKey { Topic = Wire.Bytes(partition.Topic), Index = partition.Index };
        if (request.Append is not null)
        {
            Reserve(streams.Metadata.Find(partition.Topic)?.Partitions[partition.Index].Replicas ?? [], request.Batches.Length);
        }

        for (long started = time.GetTimestamp(); ; await Task.Delay(RetryPause, time, ct))
        {
            ct.ThrowIfCancellationRequested();
            Topic topic = streams.Metadata.Find(partition.Topic) ?? throw new TopicDeletedException();
            int leader = topic.Partitions[partition.Index].Leader;
            CopiedRecords? response = await streams.CopyAsync(leader, request, ct);
            if (response?.Error == KafkaError.OffsetOutOfRange || (response?.Error == 0 && isDone?.Invoke(response) != false))
            {
                return response;
            }

            string name = $"partition {RestoreRules.FinalName(topic.Name)}-{partition.Index}";
            if (response?.Error == KafkaError.InvalidRecord || (response?.Error == KafkaError.StorageError && request.Append is not null))
            {
                throw new IOException($"{name} on {NameOf(leader)}: {response.Message}");
            }

            if (time.GetElapsedTime(started) > MaxWait)
            {
                throw new IOException($"{name} is unavailable: {ReasonOf(response)}; see swarmctl streams why");
            }
        }
    }

    // A full disk would stop the writes to all other topics. A restore fills it faster than its broker reports.
    private void Reserve(IEnumerable<int> replicas, long bytes)
    {
        foreach (int broker in replicas)
        {
            if (streams.Mover.CapacityOf(broker) is not { } reported)
            {
                continue;
            }

            long free = Math.Min(reported.FreeBytes, _freeBytes.GetValueOrDefault(broker, long.MaxValue)) - bytes;
            _freeBytes[broker] = free;
            if ((reported with { FreeBytes = free }).WhyNoRestore(NameOf(broker)) is { } reason)
            {
                throw new IOException(reason);
            }
        }
    }

    private string NameOf(int broker) => streams.Metadata.Brokers.TryGetValue(broker, out Broker? known)
        ? $"broker {broker} ({streams.NameOfNode(known.NodeId)})"
        : $"broker {broker}";

    private static string ReasonOf(CopiedRecords? response) => response switch
    {
        null => "it has no leader that responds",
        { Error: 0 } => "its leader cannot read the records",
        { Message.Length: > 0 } => response.Message,
        _ => KafkaErrors.Text((short)response.Error),
    };
}

internal sealed class TopicDeletedException() : IOException("a topic was deleted meanwhile");

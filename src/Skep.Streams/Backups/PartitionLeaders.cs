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

    /// <param name="isDone">Whether a response without an error is of use; by default each is.</param>
    /// <returns>A response without an error, or with OffsetOutOfRange.</returns>
    /// <exception cref="TopicDeletedException">The topic does not exist.</exception>
    /// <exception cref="IOException">The partition refuses, or is unavailable for too long.</exception>
    public async Task<CopiedRecords> SendAsync(
        PartitionId partition, CopyRecords request, CancellationToken ct, Func<CopiedRecords, bool>? isDone = null)
    {
        request.Partition = new PartitionKey { Topic = Wire.Bytes(partition.Topic), Index = partition.Index };
        for (long started = time.GetTimestamp(); ; await Task.Delay(RetryPause, time, ct))
        {
            ct.ThrowIfCancellationRequested();
            Topic topic = streams.Metadata.Find(partition.Topic) ?? throw new TopicDeletedException();
            if (request.Append is not null && topic.Partitions[partition.Index].Replicas.FirstOrDefault(IsLow) is not 0 and var full)
            {
                throw new IOException($"broker {full} has too little free space; add some, or restore fewer topics");
            }

            CopiedRecords? response = await streams.CopyAsync(topic.Partitions[partition.Index].Leader, request, ct);
            if (response?.Error == KafkaError.OffsetOutOfRange || (response?.Error == 0 && isDone?.Invoke(response) != false))
            {
                return response;
            }

            string name = $"partition {topic.Name}-{partition.Index}";
            if (response?.Error == KafkaError.InvalidRecord || (response?.Error == KafkaError.StorageError && request.Append is not null))
            {
                throw new IOException($"{name}: {response.Message}");
            }

            if (time.GetElapsedTime(started) > MaxWait)
            {
                throw new IOException($"{name} is unavailable: {ReasonOf(response)}; see swarmctl streams why");
            }
        }
    }

    // A full disk would stop the writes to all other topics.
    private bool IsLow(int broker) => streams.Mover.CapacityOf(broker)?.IsLow == true;

    private static string ReasonOf(CopiedRecords? response) => response switch
    {
        null => "it has no leader that responds",
        { Error: 0 } => "its leader cannot read the records",
        { Message.Length: > 0 } => response.Message,
        _ => KafkaErrors.Text((short)response.Error),
    };
}

internal sealed class TopicDeletedException() : IOException("a topic was deleted meanwhile");

namespace Skep.Pipelines.Running;

/// <summary>What a pipeline needs of the brokers. Every call fails with an <see cref="IOException"/> where it may work later.</summary>
public interface IPipelineStreams
{
    /// <summary>The number of a topic's partitions.</summary>
    Task<int> PartitionsAsync(string topic, CancellationToken ct);

    /// <summary>Reads records. Waits a moment where there are none yet.</summary>
    /// <param name="offsets">The partitions to read, and from which offset on.</param>
    Task<IReadOnlyList<FetchedRecords>> FetchAsync(string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct);

    /// <summary>Writes records, and returns when they are committed. They may be written twice.</summary>
    Task WriteAsync(string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, CancellationToken ct);

    /// <summary>All that the pipeline's consumer group has committed.</summary>
    Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct);

    /// <summary>Commits places of a topic to the pipeline's consumer group.</summary>
    Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct);
}

/// <summary>Records of a partition.</summary>
/// <param name="Batches">Whole batches, of which the first may begin before the offset that was asked for.</param>
/// <param name="End">The offset behind the partition's last record.</param>
/// <param name="First">The partition's first offset, if the one that was asked for is not there; otherwise null.</param>
public readonly record struct FetchedRecords(int Partition, ReadOnlyMemory<byte> Batches, long End, long? First = null);

/// <summary>An offset that is committed, with the text beside it.</summary>
public readonly record struct CommittedText(string Topic, int Partition, long Offset, string Text);

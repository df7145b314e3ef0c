using Skep.Pipelines.Passing;

namespace Skep.Pipelines.Running;

/// <summary>What a pipeline needs from the brokers. Every call fails with an <see cref="IOException"/> if a retry may succeed.</summary>
public interface IPipelineStreams
{
    /// <summary>Whether each write and each commit is a transaction.</summary>
    bool IsTransactional { get; }

    /// <summary>
    /// Ends the last transaction with this client's transactional ID, and locks its earlier users out. Call it before reading the positions
    /// to resume from, at the start and after each failed write. Without transactions it does nothing.
    /// </summary>
    /// <exception cref="ReplacedException">This client has been locked out itself.</exception>
    Task FenceAsync(CancellationToken ct);

    /// <summary>The number of a topic's partitions.</summary>
    Task<int> PartitionsAsync(string topic, CancellationToken ct);

    /// <summary>Reads committed records. Waits a moment if there are none yet.</summary>
    /// <param name="offsets">The partitions to read, and from which offset on.</param>
    Task<IReadOnlyList<FetchedRecords>> FetchAsync(string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct);

    /// <summary>Writes records, and then commits positions. With transactions both happen or neither.</summary>
    Task WriteAsync(
        string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, IReadOnlyList<CommittedText> places, CancellationToken ct);

    /// <summary>Adds records to the transaction that the next write commits.</summary>
    Task PassAsync(string topic, IReadOnlyList<PassedRecord> records, CancellationToken ct);

    /// <summary>All that the pipeline's consumer group has committed.</summary>
    Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct);

    /// <summary>Commits positions of a topic to the pipeline's consumer group.</summary>
    Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct);
}

/// <summary>Records of a partition.</summary>
/// <param name="Batches">Whole batches, of which the first may begin before the requested offset.</param>
/// <param name="End">The offset after the partition's last record, including those of open transactions.</param>
/// <param name="First">The partition's first offset, if the requested one is out of range; otherwise null.</param>
public readonly record struct FetchedRecords(int Partition, ReadOnlyMemory<byte> Batches, long End, long? First = null);

/// <summary>A committed offset with its metadata.</summary>
public readonly record struct CommittedText(string Topic, int Partition, long Offset, string Text);

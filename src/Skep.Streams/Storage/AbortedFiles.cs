using System.Globalization;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// Moves aborted transactions into files that never change, because each checkpoint rewrites the partition list whole. A file exists
/// before the list names it, and until a list that does not name it is on disk.
/// </summary>
/// <param name="perFile">The transactions in each file.</param>
internal sealed class AbortedFiles(LogContext context, int perFile)
{
    private const string Extension = ".aborted";

    private readonly HashSet<string> _existing =
        [.. context.Disk.List().Where(static n => n.EndsWith(Extension, StringComparison.Ordinal))];

    public static string NameOf(PartitionId partition, AbortedFile file) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition}.{file.LastMarker:d20}-{file.Checksum:x8}{Extension}");

    /// <returns>null if the file is missing or corrupt.</returns>
    public static LoggedTransaction[]? Load(IDisk disk, PartitionId partition, AbortedFile file)
    {
        if (disk.ReadMetadata(NameOf(partition, file), out _) is not { } content)
        {
            return null;
        }

        var reader = new KafkaReader(content);
        return LoggedTransaction.ReadAll(ref reader);
    }

    /// <summary>Writes the files that a log can fill. On a full disk, its transactions stay in the partition list.</summary>
    public void Store(PartitionLog log)
    {
        // Transactions that are aborted meanwhile wait for the next checkpoint, so that this one ends.
        for (int left = CountFullFiles(log); left > 0; left--)
        {
            if (NextFile(log) is not { } content)
            {
                return;
            }

            var writer = new KafkaWriter();
            LoggedTransaction.WriteAll(writer, content);
            if (!context.Space.CanLend(writer.Length))
            {
                return;
            }

            var file = new AbortedFile(content[^1].MarkerOffset, Crc32C.Compute(writer.Written.Span));
            _existing.Add(NameOf(log.Id, file));
            context.Disk.WriteMetadata(NameOf(log.Id, file), writer, context.Space);
            lock (log.Gate)
            {
                log.Transactions.Aborted.AddFile(file, content);
            }
        }
    }

    /// <param name="listed">The files that the partition list on disk names.</param>
    public void DeleteAllBut(IEnumerable<string> listed)
    {
        foreach (string name in _existing.Except(listed).ToArray())
        {
            context.Disk.DeleteIfExists(name);
            _existing.Remove(name);
        }
    }

    private int CountFullFiles(PartitionLog log)
    {
        lock (log.Gate)
        {
            return log.Transactions.Aborted.CountOutsideFiles / perFile;
        }
    }

    private List<LoggedTransaction>? NextFile(PartitionLog log)
    {
        lock (log.Gate)
        {
            return log.Transactions.Aborted.NextFile(perFile);
        }
    }
}

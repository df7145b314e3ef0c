using Skep.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>The files in a broker's data directory.</summary>
internal static class StoredRecords
{
    /// <summary>The segments with records, in the order of their offsets.</summary>
    public static string[] Segments(string directory) =>
        [.. Directory.GetFiles(directory, "*.log").Where(static f => new FileInfo(f).Length > 0).Order(StringComparer.Ordinal)];

    public static string DirectoryOf(Daemon broker) => Path.Combine(broker.StateDirectory, "streams");

    public static void Flip(string file, long position, int bit = 0)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        stream.Position = position;
        int value = stream.ReadByte();
        stream.Position = position;
        stream.WriteByte((byte)(value ^ (1 << bit)));
    }

    /// <summary>The offset, epoch and content of each intact batch, in a directory with one partition.</summary>
    public static string[] Batches(string directory)
    {
        var batches = new SortedSet<string>(StringComparer.Ordinal);
        foreach (string file in Segments(directory).Concat(Directory.GetFiles(directory, "*.repaired")))
        {
            for (ReadOnlySpan<byte> left = Read(file);
                RecordBatch.TryReadHeader(left, out _) && RecordBatch.TryRead(left, out RecordBatch batch);
                left = left[batch.Bytes.Length..])
            {
                if (batch is { IsIntact: true, Count: > 0 })
                {
                    batches.Add($"{batch.BaseOffset:d12} {batch.LeaderEpoch} {Convert.ToBase64String(batch.Payload)}");
                }
            }
        }

        return [.. batches];
    }

    public static byte[] Read(string file)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}

using System.Buffers;

namespace Skep.Raft.Log;

internal sealed partial class LogEngine
{
    // With fewer entries, one thread is done before a second one has started.
    private const int ManyEntries = 512;

    /// <summary>The groups that have records in the log, in ascending order.</summary>
    public IReadOnlyList<ulong> Groups
    {
        get
        {
            lock (_gate)
            {
                return [.. _groups.Values.Where(static g => g.LastIndex > 0 || g.HardState != default).Select(static g => g.Id)];
            }
        }
    }

    /// <summary>Reads the log's state of a group under the lock.</summary>
    public T Read<T>(ulong group, Func<GroupLog, T> read)
    {
        lock (_gate)
        {
            return read(Group(group));
        }
    }

    /// <summary>Reads entries of a group from an index on: at least one, if any, and more from the same file if they fit.</summary>
    /// <exception cref="LogCorruptException">A record is corrupt on disk.</exception>
    public IReadOnlyList<LogRecord> ReadEntries(ulong group, ulong fromIndex, int maxSizeBytes)
    {
        lock (_gate)
        {
            GroupLog log = Group(group);
            if (fromIndex < log.FirstIndex)
            {
                throw new ArgumentOutOfRangeException(
                    nameof(fromIndex), fromIndex, $"entries of group {group} before {log.FirstIndex} are in the snapshot only");
            }

            if (fromIndex > log.LastIndex)
            {
                return [];
            }

            // Adjacent entries in a file are read in one call.
            Place first = log.PlaceOf(fromIndex);
            long end = first.OffsetBytes + first.LengthBytes;
            ulong count = 1UL;
            for (; fromIndex + count <= log.LastIndex; count++)
            {
                Place place = log.PlaceOf(fromIndex + count);
                if (place.Segment != first.Segment || place.OffsetBytes + place.LengthBytes - first.OffsetBytes > maxSizeBytes)
                {
                    break;
                }

                end = place.OffsetBytes + place.LengthBytes;
            }

            int size = (int)(end - first.OffsetBytes);
            byte[] image = ArrayPool<byte>.Shared.Rent(size);
            try
            {
                first.Segment.Read(first.OffsetBytes, image.AsSpan(0, size));
                return Decode(log, fromIndex, (int)count, image);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(image);
            }
        }
    }

    /// <summary>Decrypts adjacent entries that have been read; two threads share the work if there are many.</summary>
    private static LogRecord[] Decode(GroupLog log, ulong fromIndex, int count, byte[] image)
    {
        long start = log.PlaceOf(fromIndex).OffsetBytes;
        var records = new LogRecord[count];
        if (count < ManyEntries)
        {
            DecodePart(0, count, 0);
            return records;
        }

        int half = count / 2;

        // If no thread of the pool is free, Wait runs the task on this thread.
        var rest = Task.Run(() => DecodePart(half, count, 1));
        try
        {
            DecodePart(0, half, 0);
        }
        finally
        {
            rest.GetAwaiter().GetResult();
        }

        return records;

        void DecodePart(int begin, int end, int reader)
        {
            for (int i = begin; i < end;)
            {
                ulong index = fromIndex + (ulong)i;
                Place place = log.PlaceOf(index);
                i += place.Segment.Decode(
                    image.AsSpan((int)(place.OffsetBytes - start), place.LengthBytes),
                    place.OffsetBytes,
                    index,
                    records.AsSpan(i, end - i),
                    reader);
            }
        }
    }
}

namespace Skep.Agent.Logs;

/// <summary>The segments of a node by service, and the choice of those to delete. Pure, and not thread-safe.</summary>
internal sealed class SegmentIndex
{
    /// <summary>It bounds the memory of the index, and the inodes that a crash loop takes.</summary>
    public const int MaxSegments = 50_000;

    private readonly Dictionary<string, ServiceLog> _services = new(StringComparer.Ordinal);
    private int _count;

    public long DiskBytes { get; private set; }

    public IEnumerable<string> Services => _services.Keys;

    /// <summary>The segments of a service, the oldest first.</summary>
    public IReadOnlyList<LogSegment> Of(string serviceId) => _services.GetValueOrDefault(serviceId)?.Segments ?? [];

    public void Add(LogSegment segment)
    {
        _services.TryAdd(segment.Source.ServiceId, new());
        _services[segment.Source.ServiceId].Segments.Add(segment);
        _count++;
        Count(segment, segment.DiskBytes);
    }

    public void NoteWrite(LogSegment segment, long sizeBytes, DateTimeOffset now)
    {
        long before = segment.DiskBytes;
        segment.NoteWrite(sizeBytes, now);
        Count(segment, segment.DiskBytes - before);
    }

    /// <summary>Removes the segments that were last written before a time.</summary>
    public List<LogSegment> TakeOlderThan(DateTimeOffset limit)
    {
        List<LogSegment> old = [.. _services.Values.SelectMany(static s => s.Segments).Where(segment => segment.WrittenAt < limit)];
        old.ForEach(Remove);
        return old;
    }

    /// <summary>
    /// Removes segments until the rest fits. Each is the oldest of the service that has most, so a service loses nothing while it has less
    /// than its equal share.
    /// </summary>
    public List<LogSegment> TakeExcess(long budgetBytes)
    {
        List<LogSegment> excess = [];
        while (DiskBytes > budgetBytes || _count > MaxSegments)
        {
            bool needsSpace = DiskBytes > budgetBytes;
            ServiceLog largest = _services.Values.MaxBy(s => (needsSpace ? s.DiskBytes : s.Segments.Count, -s.Segments[0].Number))!;
            excess.Add(largest.Segments[0]);
            Remove(largest.Segments[0]);
        }
        return excess;
    }

    private void Remove(LogSegment segment)
    {
        Count(segment, -segment.DiskBytes);
        _count--;
        List<LogSegment> segments = _services[segment.Source.ServiceId].Segments;
        segments.Remove(segment);
        if (segments.Count == 0)
        {
            _services.Remove(segment.Source.ServiceId);
        }
    }

    private void Count(LogSegment segment, long bytes)
    {
        _services[segment.Source.ServiceId].DiskBytes += bytes;
        DiskBytes += bytes;
    }

    private sealed class ServiceLog
    {
        public List<LogSegment> Segments { get; } = [];

        public long DiskBytes { get; set; }
    }
}

using Skep.V1;

namespace Skep.Manager.History;

/// <summary>
/// The newest rows, within a bound on memory. Each subject, a service or a node, has a bound of its own, so that a busy one does not evict
/// the others. Not thread-safe.
/// </summary>
internal sealed class HistoryLog
{
    /// <summary>The maximum number of rows per subject.</summary>
    public const int MaxRowsOfSubject = 200;

    /// <summary>The approximate memory limit for all rows.</summary>
    public const int MaxBytes = 16 << 20;

    // A row's objects and links, and space for its summary to grow.
    private const int RowBytes = 1024;

    // Both have the newest row first.
    private readonly LinkedList<Entry> _all = [];
    private readonly Dictionary<string, List<LinkedListNode<Entry>>> _bySubject = new(StringComparer.Ordinal);
    private int _bytes;

    /// <summary>All rows, newest first.</summary>
    public IEnumerable<HistoryRow> All => _all.Select(static e => e.Row);

    /// <summary>The rows about a subject, newest first.</summary>
    public IEnumerable<HistoryRow> About(string subjectId) =>
        _bySubject.GetValueOrDefault(subjectId)?.Select(static e => e.Value.Row) ?? [];

    /// <summary>Adds a row, and drops the oldest ones that are beyond a bound.</summary>
    public void Add(string subjectId, HistoryRow row)
    {
        if (!_bySubject.TryGetValue(subjectId, out List<LinkedListNode<Entry>>? rows))
        {
            _bySubject[subjectId] = rows = [];
        }
        var entry = new Entry(subjectId, row, RowBytes + (sizeof(char) * row.CalculateSize()));
        rows.Insert(0, _all.AddFirst(entry));
        _bytes += entry.Bytes;
        if (rows.Count > MaxRowsOfSubject)
        {
            DropOldest(subjectId);
        }
        while (_bytes > MaxBytes)
        {
            DropOldest(_all.Last!.Value.SubjectId);
        }
    }

    /// <summary>Makes a row the newest one, because it covers one more event.</summary>
    public void MoveToFront(string subjectId, HistoryRow row)
    {
        List<LinkedListNode<Entry>> rows = _bySubject[subjectId];
        int at = rows.FindIndex(e => ReferenceEquals(e.Value.Row, row));
        LinkedListNode<Entry> entry = rows[at];
        rows.RemoveAt(at);
        rows.Insert(0, entry);
        _all.Remove(entry);
        _all.AddFirst(entry);
    }

    private void DropOldest(string subjectId)
    {
        List<LinkedListNode<Entry>> rows = _bySubject[subjectId];
        _bytes -= rows[^1].Value.Bytes;
        _all.Remove(rows[^1]);
        rows.RemoveAt(rows.Count - 1);
        if (rows.Count == 0)
        {
            _bySubject.Remove(subjectId);
        }
    }

    private readonly record struct Entry(string SubjectId, HistoryRow Row, int Bytes);
}

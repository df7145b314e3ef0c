using Skep.V1;

namespace Swarmctl.Events;

/// <summary>Finds what is new in each page of the history. A row that covers several tasks is new again when it grows. Pure.</summary>
internal sealed class EventCursor
{
    private HashSet<HistoryRow> _previous = [];
    private DateTimeOffset _newest = DateTimeOffset.MinValue;

    public static DateTimeOffset TimeOf(HistoryRow row) => (row.LastAt ?? row.At)?.ToDateTimeOffset() ?? DateTimeOffset.UnixEpoch;

    /// <returns>The new rows, oldest first.</returns>
    public List<HistoryRow> Advance(HistoryRows page)
    {
        // A new leader has the same past with slightly different times, so the time decides too.
        List<HistoryRow> rows = [.. page.Rows.Reverse().Where(row => TimeOf(row) >= _newest && !_previous.Contains(row)).OrderBy(TimeOf)];
        _previous = [.. page.Rows];
        _newest = rows.Count > 0 ? TimeOf(rows[^1]) : _newest;
        return rows;
    }
}

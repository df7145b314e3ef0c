using System.Buffers.Binary;

namespace Skep.Coordination.Sessions;

/// <summary>
/// Reports a follower's active sessions to the leader, and uses the leader's confirmations to know whether the two are in contact. A
/// connected client pings only three times per timeout, so each session is reported until the leader confirms it. Pure; not thread-safe.
/// </summary>
/// <param name="nowMs">The member's start time.</param>
internal sealed class LeaderContact(long nowMs)
{
    /// <summary>The first byte of a report.</summary>
    public const byte ReportKind = 2;

    /// <summary>The first byte of the leader's confirmation of a report.</summary>
    public const byte ConfirmationKind = 3;

    private const int PartitionedAfterMs = 2_000;

    /// <summary>The maximum interval between reports: several fit into a third of the minimum session timeout.</summary>
    private const int ReportEveryMs = 400;

    /// <summary>Reports are sent at ticks, which may be slightly early or late.</summary>
    private const int TickToleranceMs = 100;

    private const int MaxReportsKept = 64;
    private const int HeadBytes = 1 + 8;

    // Sessions heard from since the last report.
    private readonly HashSet<long> _heard = [];

    // Sessions in reports that the leader has not confirmed, with the number of the first such report.
    private readonly Dictionary<long, long> _unconfirmed = [];
    private readonly Queue<(long Number, long SentMs)> _reports = new();
    private long _lastReport;
    private long _reportedMs = long.MinValue / 2;
    private long _leaderKnownMs = nowMs;

    /// <summary>The last known contact with the leader: when the last confirmed report was sent.</summary>
    public long LastMs { get; private set; } = nowMs;

    /// <summary>A session's client was heard from.</summary>
    public void Hear(long sessionId) => _heard.Add(sessionId);

    /// <summary>This member knows who leads, or knew it until just before.</summary>
    public void LeaderKnown(long nowMs) => _leaderKnownMs = nowMs;

    /// <summary>This member is in contact with the leader: the group has applied one of its writes.</summary>
    public void Confirm(long nowMs) => LastMs = nowMs;

    /// <summary>Whether this member, which knows no leader, has been without one for so long that it offers read-only sessions.</summary>
    public bool IsPartitioned(long nowMs) => nowMs - Math.Max(_leaderKnownMs, LastMs) > PartitionedAfterMs;

    /// <summary>The leader has changed. It knows nothing of earlier reports, so one is sent immediately.</summary>
    public void LeaderChanged() => _reportedMs = long.MinValue / 2;

    /// <summary>Whether a report is to be sent.</summary>
    /// <param name="hasSessions">Whether there are clients, who are only served while this member is in contact with the leader.</param>
    public bool IsReportDue(bool hasSessions, long nowMs) =>
        (hasSessions || _heard.Count > 0 || _unconfirmed.Count > 0) && nowMs - _reportedMs > ReportEveryMs - TickToleranceMs;

    /// <summary>The next report: which sessions were heard from.</summary>
    public byte[] Report(long nowMs)
    {
        _reportedMs = nowMs;
        _lastReport++;
        foreach (long sessionId in _heard)
        {
            _unconfirmed[sessionId] = _lastReport;
        }
        _heard.Clear();
        byte[] report = new byte[HeadBytes + (_unconfirmed.Count * 8)];
        report[0] = ReportKind;
        BinaryPrimitives.WriteInt64BigEndian(report.AsSpan(1), _lastReport);
        int at = HeadBytes;
        foreach (long sessionId in _unconfirmed.Keys)
        {
            BinaryPrimitives.WriteInt64BigEndian(report.AsSpan(at), sessionId);
            at += 8;
        }
        _reports.Enqueue((_lastReport, nowMs));
        if (_reports.Count > MaxReportsKept)
        {
            _reports.Dequeue();
        }
        return report;
    }

    /// <summary>The leader confirmed a report.</summary>
    public void Confirmed(long number)
    {
        while (_reports.TryPeek(out (long Number, long SentMs) report) && report.Number <= number)
        {
            _reports.Dequeue();
            LastMs = Math.Max(LastMs, report.SentMs);
        }
        foreach ((long sessionId, long reported) in _unconfirmed)
        {
            if (reported <= number)
            {
                _unconfirmed.Remove(sessionId);
            }
        }
    }

    /// <summary>This member is now the leader: the sessions that it heard from get their full timeout again.</summary>
    public void MoveTo(SessionExpiry expiry, long nowMs)
    {
        LastMs = nowMs;
        foreach (long sessionId in _heard)
        {
            expiry.Touch(sessionId, nowMs);
        }
        _heard.Clear();
        _unconfirmed.Clear();
    }
}

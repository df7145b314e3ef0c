using Microsoft.Extensions.Logging;
using Skep.Coordination.Tree;

namespace Skep.Coordination.Serving;

/// <summary>Logs writes that exceed a quota, rate-limited so that one client cannot flood the log.</summary>
internal sealed partial class QuotaNotices(MemberStats stats, Outbox outbox)
{
    private const int NoticeEveryMs = 10_000;
    private long _noticeMs = long.MinValue / 2;
    private long _countAtNotice;

    /// <summary>A write went beyond a quota.</summary>
    public void Add(OverQuota over, long nowMs)
    {
        stats.OverQuotas++;
        if (nowMs - _noticeMs < NoticeEveryMs)
        {
            return;
        }
        long suppressed = stats.OverQuotas - _countAtNotice - 1;
        (_noticeMs, _countAtNotice) = (nowMs, stats.OverQuotas);
        string kind = over.IsHard ? "hard" : "soft";
        string outcome = over.IsRefused ? "rejected" : "applied anyway";
        outbox.AddNotice(log => LogOverQuota(log, over.Path, over.Wanted, over.Of, kind, over.Limit, outcome, suppressed));
    }

    [LoggerMessage(
        EventId = 2405,
        Level = LogLevel.Warning,
        Message = "The quota of {Path} is exceeded: a write results in {Wanted} {Of}, the {Kind} limit is {Limit}; it was {Outcome} "
            + "({Suppressed} such writes since the last message)")]
    private static partial void LogOverQuota(
        ILogger logger, string path, long wanted, string of, string kind, long limit, string outcome, long suppressed);
}

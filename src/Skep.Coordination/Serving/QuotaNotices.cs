using Microsoft.Extensions.Logging;
using Skep.Coordination.Tree;

namespace Skep.Coordination.Serving;

/// <summary>Logs writes that exceed a quota, rate-limited so that one client cannot flood the log.</summary>
internal sealed partial class QuotaNotices(MemberFigures figures, Outbox outbox)
{
    private const int NoticeEveryMs = 10_000;
    private long _noticeMs = long.MinValue / 2;
    private long _countAtNotice;

    /// <summary>A write went beyond a quota.</summary>
    public void Add(OverQuota over, long nowMs)
    {
        figures.OverQuotas++;
        if (nowMs - _noticeMs < NoticeEveryMs)
        {
            return;
        }
        long unsaid = figures.OverQuotas - _countAtNotice - 1;
        (_noticeMs, _countAtNotice) = (nowMs, figures.OverQuotas);
        string kind = over.IsHard ? "hard" : "soft";
        string outcome = over.IsRefused ? "rejected" : "applied anyway";
        outbox.AddNotice(log => LogOverQuota(log, over.Path, over.Wanted, over.Of, kind, over.Limit, outcome, unsaid));
    }

    [LoggerMessage(
        EventId = 2405,
        Level = LogLevel.Warning,
        Message = "The quota of {Path} is exceeded: a write results in {Wanted} {Of}, the {Kind} limit is {Limit}; it was {Outcome} "
            + "({Unsaid} such writes since the last message)")]
    private static partial void LogOverQuota(
        ILogger logger, string path, long wanted, string of, string kind, long limit, string outcome, long unsaid);
}

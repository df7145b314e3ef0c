using Skep.Coordination.Replication;
using Skep.Coordination.Sessions;
using Skep.Coordination.Tree;

namespace Skep.Coordination.Serving;

/// <summary>The leader's work for the whole group: it expires sessions, and removes empty containers and expired TTL nodes.</summary>
internal sealed class LeaderDuties(
    MemberOptions options, Replica replica, SessionExpiry expiry, MemberStats stats, Outbox outbox)
{
    private const int RemovalEveryMs = 10_000;
    private const int MaxRemovedAtOnce = 1_000;
    private long _removalMs;

    /// <summary>Since when this member leads; null if it does not.</summary>
    public long? SinceMs { get; private set; }

    /// <summary>
    /// The group's status changed. If this member leads, every session gets its full timeout again; followers keep no deadlines.
    /// </summary>
    public void LeaderChanged(bool leads, long nowMs)
    {
        SinceMs = leads ? SinceMs ?? nowMs : null;
        _removalMs = nowMs;
        expiry.Lead(leads ? replica.Tree.Sessions.Select(static session => (session.Key, session.Value.TimeoutMs)) : [], nowMs);
    }

    /// <summary>Expires what is due.</summary>
    public void Tick(long nowMs)
    {
        foreach (long sessionId in expiry.Expired(nowMs))
        {
            if (replica.Tree.Sessions.TryGetValue(sessionId, out Session? session))
            {
                stats.ExpiredSessions++;

                // The write may be lost; then it is sent again at this deadline.
                expiry.Set(sessionId, RequestPipeline.MaxResendMs, nowMs);
                outbox.AddWrite(Write.Expire(sessionId, session.Epoch));
            }
            else
            {
                expiry.Remove(sessionId);
            }
        }
        if (nowMs - _removalMs >= RemovalEveryMs)
        {
            _removalMs = nowMs;
            foreach (string path in replica.Tree.Passed(options.WallMs(), MaxRemovedAtOnce))
            {
                outbox.AddWrite(Write.Passed(path));
            }
        }
    }
}

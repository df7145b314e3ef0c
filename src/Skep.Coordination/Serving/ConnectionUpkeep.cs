using Skep.Coordination.Sessions;

namespace Skep.Coordination.Serving;

/// <summary>
/// Checks each connection periodically. It resends pending writes, and closes the connection if it never got a session or if this member
/// has lost the leader, so that the client finds another member before its session expires.
/// </summary>
internal sealed class ConnectionUpkeep(
    ClientTable clients, RequestPipeline requests, LeaderContact contact, ConnectionCloser closer, MemberStats stats, Outbox outbox)
{
    /// <summary>Thousands of connections that only ping are checked this often, not at each tick.</summary>
    private const int IdleEveryMs = 1_000;
    private long _lookedMs;
    private long _tickedMs;

    /// <summary>The leader has changed: resends everything that waits for the group.</summary>
    public void LeaderChanged(long nowMs)
    {
        _lookedMs = long.MinValue / 2;
        foreach (Connection connection in clients.All)
        {
            requests.ResendToNewLeader(connection, nowMs);
        }
    }

    /// <summary>Checks the connections that are due.</summary>
    /// <param name="isPartitioned">Whether this member is partitioned from the group, and may serve read-only sessions.</param>
    public void Tick(bool isPartitioned, long nowMs)
    {
        // After a pause between ticks, contact with the leader cannot have been confirmed, so it is checked first.
        bool hasPaused = nowMs - _tickedMs > IdleEveryMs;
        _tickedMs = nowMs;
        if (stats.Outstanding > 0 || clients.HasAttaching || nowMs - contact.LastMs > MemberOptions.MinTimeoutMs / 3
            || nowMs - _lookedMs >= IdleEveryMs)
        {
            _lookedMs = nowMs;
            Look(isPartitioned, hasPaused, nowMs);
        }
    }

    private void Look(bool isPartitioned, bool hasPaused, long nowMs)
    {
        List<Connection>? over = null;
        foreach (Connection connection in clients.All)
        {
            requests.ResendOverdue(connection, nowMs);
            bool isOver = connection.State switch
            {
                ConnectionState.New or ConnectionState.Attaching => nowMs - connection.BegunMs > ConnectionCloser.HandshakeMs,
                ConnectionState.Open when connection.IsReadOnly => !isPartitioned || nowMs - connection.HeardMs > connection.TimeoutMs,
                ConnectionState.Open => !hasPaused && nowMs - contact.LastMs > connection.TimeoutMs / 3,
                _ => false,
            };
            if (isOver)
            {
                (over ??= []).Add(connection);
            }
            else if (connection.Pending.Count >= Connection.MaxPending || stats.OutstandingSizeBytes >= Connection.MaxPendingBytes / 2)
            {
                // There may be capacity for its requests again, since those of other connections have completed.
                outbox.Wake(connection);
            }
        }
        foreach (Connection connection in over ?? [])
        {
            if (connection.State < ConnectionState.Open)
            {
                closer.RejectWithoutSession(connection);
            }
            else
            {
                closer.Close(connection);
            }
        }
    }
}

namespace Skep.Coordination.Serving;

/// <summary>
/// The statistics that ZooKeeper also has, under its names, which dashboards expect. <c>mntr</c> and Prometheus report the same values.
/// </summary>
internal static class NamedStats
{
    /// <summary>
    /// Each statistic with its getter, which returns null if ZooKeeper omits it: only the leader reports most of those about other
    /// members.
    /// </summary>
    public static readonly IReadOnlyList<(string Name, string Description, Func<MemberView, double?> Read)> All =
    [
        ("quorum_size", "Voting members.", static v => v.GroupStatus.Members),
        ("learners", "Members connected to this leader.", static v => OfLeader(v, v.Learners.Connected)),
        // The name that versions before 3.6 have for it, and that many checks still use.
        ("followers", "Members connected to this leader.", static v => OfLeader(v, v.Learners.Connected)),
        ("synced_followers", "Voting followers in sync with the leader.", static v => OfLeader(v, v.Learners.SyncedFollowers)),
        ("synced_non_voting_followers", "Always 0: members count as observers until they vote.", static v =>
            OfLeader(v, 0)),
        ("synced_observers", "Observers in sync with the leader.", static v => OfLeader(v, v.Learners.SyncedObservers)),
        ("pending_syncs", "Reads waiting for this leader to confirm its leadership.", static v => OfLeader(
            v, v.Connections.Sum(static c => c.HeldReads))),
        ("leader_uptime", "Milliseconds since this member became leader.", static v => OfLeader(v, v.LeadingMs)),
        ("uptime", "Milliseconds since this member started.", static v => v.UptimeMs),
        ("looking_count", "Times this member lost its leader.", static v => v.GroupStatus.LeadersLost),
        ("avg_latency", "Average request latency in milliseconds.", static v => v.Stats.Latencies.AverageMs),
        ("max_latency", "Maximum request latency in milliseconds.", static v => v.Stats.Latencies.MaxMs),
        ("min_latency", "Minimum request latency in milliseconds.", static v => v.Stats.Latencies.MinMs),
        ("packets_received", "Requests received by this member.", static v => v.Stats.Received),
        ("packets_sent", "Responses and events sent by this member.", static v => v.Stats.Sent),
        ("num_alive_connections", "Clients connected to this member.", static v => v.Connections.Count),
        ("outstanding_requests", "Requests in flight on this member.", static v => v.Stats.Outstanding),
        ("znode_count", "Number of znodes.", static v => v.Tree.Count),
        ("watch_count", "Watches set at this member.", static v => v.Watches.Count),
        ("ephemerals_count", "Ephemeral znodes.", static v => v.Tree.Sessions.Sum(static s => s.Value.Ephemerals.Count)),
        ("approximate_data_size", "Bytes of all names and data.", static v => v.Tree.SizeBytes),
        ("global_sessions", "Sessions on all members.", static v => v.Tree.Sessions.Count),
        ("local_sessions", "Always 0: all sessions are global.", static _ => 0),
        ("connection_rejected", "Connections rejected because of a connection limit.", static v =>
            v.Stats.ConnectionsRefused),
        ("auth_failed_count", "Failed authentications.", static v => v.Stats.AuthFailures),
        ("stale_sessions_expired", "Sessions that this member expired as leader.", static v =>
            v.Stats.ExpiredSessions),
        ("open_file_descriptor_count", "Open file descriptors.", static v => v.OpenFiles.Count),
        ("max_file_descriptor_count", "Limit on open file descriptors.", static v => v.OpenFiles.Max),
    ];

    private static double? OfLeader(MemberView view, double value) => view.GroupStatus.Leads && !view.IsAlone ? value : null;
}

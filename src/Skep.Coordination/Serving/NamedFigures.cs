namespace Skep.Coordination.Serving;

/// <summary>
/// The figures that ZooKeeper has too, by its names, which people's dashboards ask for: <c>mntr</c> and Prometheus are told the
/// same.
/// </summary>
internal static class NamedFigures
{
    /// <summary>
    /// Each with what it is read by, which gives null where ZooKeeper does not show it: most of other members is the leader's
    /// alone.
    /// </summary>
    public static readonly IReadOnlyList<(string Name, string Description, Func<MemberView, double?> Read)> All =
    [
        ("quorum_size", "Members that vote.", static v => v.GroupStatus.Members),
        ("learners", "Other members that are connected to this one, which leads.", static v => OfLeader(v, v.Learners.Connected)),
        // The name that versions before 3.6 have for it, and that many checks still ask for.
        ("followers", "Other members that are connected to this one, which leads.", static v => OfLeader(v, v.Learners.Connected)),
        ("synced_followers", "Followers that vote and have what the leader has.", static v => OfLeader(v, v.Learners.SyncedFollowers)),
        ("synced_non_voting_followers", "Followers that are about to vote; here they are observers until they do.", static v =>
            OfLeader(v, 0)),
        ("synced_observers", "Observers that have what the leader has.", static v => OfLeader(v, v.Learners.SyncedObservers)),
        ("pending_syncs", "Reads that wait until this member, which leads, is sure to lead still.", static v => OfLeader(
            v, v.Connections.Sum(static c => c.HeldReads))),
        ("leader_uptime", "Milliseconds since this member leads.", static v => OfLeader(v, v.LeadingMs)),
        ("uptime", "Milliseconds since this member started.", static v => v.UptimeMs),
        ("looking_count", "Times that this member knew of no leader any more.", static v => v.Figures.LeadersLost),
        ("avg_latency", "Milliseconds that an answer took, on average.", static v => v.Figures.Latencies.AverageMs),
        ("max_latency", "Milliseconds that the slowest answer took.", static v => v.Figures.Latencies.MaxMs),
        ("min_latency", "Milliseconds that the fastest answer took.", static v => v.Figures.Latencies.MinMs),
        ("packets_received", "Requests that came to this member.", static v => v.Figures.Received),
        ("packets_sent", "Answers and events that this member sent.", static v => v.Figures.Sent),
        ("num_alive_connections", "Clients connected to this member.", static v => v.Connections.Count),
        ("outstanding_requests", "Requests that wait for their answer at this member.", static v => v.Figures.Outstanding),
        ("znode_count", "Znodes there are.", static v => v.Tree.Count),
        ("watch_count", "Watches set at this member.", static v => v.Watches.Count),
        ("ephemerals_count", "Znodes that go with their sessions.", static v => v.Tree.Sessions.Sum(static s => s.Value.Ephemerals.Count)),
        ("approximate_data_size", "Bytes of all names and data.", static v => v.Tree.SizeBytes),
        ("global_sessions", "Sessions there are, at all members.", static v => v.Tree.Sessions.Count),
        ("local_sessions", "Sessions that one member alone knows; here all members know all.", static _ => 0),
        ("connection_rejected", "Connections that were not taken in, since there were as many as there may be.", static v =>
            v.Figures.ConnectionsRefused),
        ("auth_failed_count", "Clients that did not prove who they said they were.", static v => v.Figures.ProofsFailed),
        ("stale_sessions_expired", "Sessions that this member, as leader, ended since their clients were silent.", static v =>
            v.Figures.ExpiredSessions),
        ("open_file_descriptor_count", "Files and connections that this process has open.", static v => v.OpenFiles.Count),
        ("max_file_descriptor_count", "Files and connections that this process may have open.", static v => v.OpenFiles.Max),
    ];

    private static double? OfLeader(MemberView view, double figure) => view.GroupStatus.Leads && !view.IsAlone ? figure : null;
}

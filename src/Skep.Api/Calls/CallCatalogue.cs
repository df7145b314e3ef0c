using System.Collections.Frozen;

namespace Skep.Api.Calls;

/// <summary>
/// The rules for all methods that managers serve: who may call them, and which manager answers. The permissions for SwarmKit's methods come
/// from its option <c>tls_authorization</c> (source: moby/swarmkit api/*.proto). A new method needs a row here; a test fails without one.
/// </summary>
public static class CallCatalogue
{
    private const string Swarmkit = "/docker.swarmkit.v1.";
    private const string Skep = "/skep.v1.";

    /// <summary>All rows.</summary>
    public static readonly IReadOnlyList<CallRule> Rows =
    [
        // These follow the store of the manager that is asked, or report on that manager only.
        new(Swarmkit + "CA/GetRootCACertificate", Access.Anybody, Answerer.Asked),
        new(Swarmkit + "CA/GetUnlockKey", Access.Managers, Answerer.Asked),
        new(Swarmkit + "Health/Check", Access.Managers, Answerer.Asked),
        new(Swarmkit + "Watch/Watch", Access.Managers, Answerer.Asked),
        new(Swarmkit + "Raft/ProcessRaftMessage", Access.Managers, Answerer.Asked),
        new(Swarmkit + "Raft/StreamRaftMessage", Access.Managers, Answerer.Asked, StreamsRequest: true),
        new(Swarmkit + "Raft/ResolveAddress", Access.Managers, Answerer.Asked),
        new(Skep + "Unlocking/Unlock", Access.Managers, Answerer.Asked),

        new(Swarmkit + "NodeCA/IssueNodeCertificate", Access.Anybody, Answerer.Leader),
        new(Swarmkit + "NodeCA/NodeCertificateStatus", Access.Anybody, Answerer.Leader),
        new(Skep + "ExpiredCertificates/Renew", Access.Anybody, Answerer.Leader),

        // What agents call.
        OfSession(Swarmkit + "Dispatcher/Session"),
        OfSession(Swarmkit + "Dispatcher/Heartbeat"),
        OfSession(Swarmkit + "Dispatcher/UpdateTaskStatus"),
        OfSession(Swarmkit + "Dispatcher/UpdateVolumeStatus"),
        OfSession(Swarmkit + "Dispatcher/Tasks"),
        OfSession(Swarmkit + "Dispatcher/Assignments"),
        new(Swarmkit + "ResourceAllocator/AttachNetwork", Access.Nodes, Answerer.Leader),
        new(Swarmkit + "ResourceAllocator/DetachNetwork", Access.Nodes, Answerer.Leader),
        OfSession(Swarmkit + "LogBroker/ListenSubscriptions"),
        new(Swarmkit + "LogBroker/PublishLogs", Access.Nodes, Answerer.Leader, StreamsRequest: true),
        OfSession(Skep + "NodeHealth/Report"),

        new(Swarmkit + "Logs/SubscribeLogs", Access.Managers, Answerer.Leader),
        new(Swarmkit + "RaftMembership/Join", Access.Managers, Answerer.Leader),
        new(Swarmkit + "RaftMembership/Leave", Access.Managers, Answerer.Leader),

        // What people call.
        .. Control(Answerer.LeaderForReads,
            "GetNode",
            "ListNodes",
            "GetTask",
            "ListTasks",
            "GetService",
            "ListServices",
            "ListServiceStatuses",
            "GetNetwork",
            "ListNetworks",
            "GetCluster",
            "ListClusters",
            "GetSecret",
            "ListSecrets",
            "GetConfig",
            "ListConfigs",
            "GetExtension",
            "GetResource",
            "ListResources",
            "GetVolume",
            "ListVolumes"),
        .. Control(Answerer.Leader,
            "UpdateNode",
            "RemoveNode",
            "RemoveTask",
            "CreateService",
            "UpdateService",
            "RemoveService",
            "CreateNetwork",
            "RemoveNetwork",
            "UpdateCluster",
            "CreateSecret",
            "UpdateSecret",
            "RemoveSecret",
            "CreateConfig",
            "UpdateConfig",
            "RemoveConfig",
            "CreateExtension",
            "RemoveExtension",
            "CreateResource", "UpdateResource", "RemoveResource", "CreateVolume", "UpdateVolume", "RemoveVolume"),
        new(Skep + "Why/WhyTask", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Why/WhyService", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Why/ClusterStatus", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Why/WillFit", Access.Managers, Answerer.Leader),
        new(Skep + "Plans/Plan", Access.Managers, Answerer.Leader),
        new(Skep + "Why/Fixes", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Managers/Status", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Managers/CannotManage", Access.Managers, Answerer.Leader),
        new(Skep + "Managers/Backup", Access.Managers, Answerer.Leader),
        new(Skep + "Managers/MarkSilentNodesDown", Access.Managers, Answerer.Leader),
        new(Skep + "NodeHealth/Show", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "NodeHealth/ListFullDisks", Access.Managers, Answerer.LeaderForReads),

        // What tasks and machines use.
        OfSession(Skep + "Usage/Report"),
        new(Skep + "Usage/Top", Access.Managers, Answerer.Leader),
        new(Skep + "Usage/Series", Access.Managers, Answerer.Leader),
        new(Skep + "Usage/DataPlanes", Access.Managers, Answerer.Leader),

        // Roles and frameworks.
        .. ((string[])["Shares/List", "Shares/Set", "Shares/Remove", "Frameworks/List", "Frameworks/Inspect", "Frameworks/Teardown"])
            .Select(static m => new CallRule(Skep + m, Access.Managers, Answerer.Leader)),

        // Local volumes.
        .. Reads("Volumes", "List", "Inspect"),
        new(Skep + "Volumes/Release", Access.Managers, Answerer.Leader),
        new(Skep + "Volumes/Remove", Access.Managers, Answerer.Leader),

        new(Skep + "Moves/DrainNode", Access.Managers, Answerer.Leader),
        new(Skep + "Moves/RebalanceService", Access.Managers, Answerer.Leader),

        // Rows that are ready to show.
        .. Reads("Lists", "Services", "Counts", "Tasks", "Nodes", "Secrets", "Configs", "Networks", "History"),
        .. Reads("StreamsOverview", "Brokers", "Topics", "Partitions", "Groups", "Status"),
        .. Reads("CoordinationOverview", "Status", "Sessions", "Browse"),

        // Users, and their rights to streams.
        new(Skep + "Users/Put", Access.Managers, Answerer.Leader),
        new(Skep + "Users/Remove", Access.Managers, Answerer.Leader),
        new(Skep + "Users/List", Access.Managers, Answerer.Leader),
        new(Skep + "StreamsRights/List", Access.Managers, Answerer.Leader),
        new(Skep + "StreamsRights/Change", Access.Managers, Answerer.Leader),

        // The console.
        new(Skep + "Logins/LogIn", Access.Managers, Answerer.Leader),
        new(Skep + "Logins/MakeLink", Access.Managers, Answerer.Leader),
        new(Skep + "Logins/ChangePassword", Access.Managers, Answerer.Leader),
        new(Skep + "Logins/ListSessions", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Logins/LogOut", Access.Managers, Answerer.Leader),
        new(Skep + "People/List", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "People/SetRole", Access.Managers, Answerer.Leader),
        new(Skep + "Audit/List", Access.Managers, Answerer.LeaderForReads),
        new(Skep + "Audit/Record", Access.Managers, Answerer.Leader),
        new(Skep + "ConsoleTunnel/Locate", Access.Managers, Answerer.Asked),
        new(Skep + "ConsoleTunnel/Open", Access.Managers, Answerer.Asked, StreamsRequest: true),

        // Connections to tasks: people open them, agents carry them.
        .. ((string[])["Exec", "Copy", "Forward", "Look"]).Select(static m => new CallRule(
            $"{Skep}TaskConnections/{m}", Access.Managers, Answerer.Leader, StreamsRequest: true, HasOwnConnection: true)),
        new(Skep + "TaskConnections/ListViewers", Access.Managers, Answerer.Leader),
        OfSession(Skep + "TaskConnections/Listen"),
        new(Skep + "TaskConnections/Serve", Access.Nodes, Answerer.Leader, StreamsRequest: true, HasOwnConnection: true),

        // Skep's programs, for other machines.
        new(Skep + "Packages/Describe", Access.Nodes, Answerer.Leader),
        new(Skep + "Packages/Fetch", Access.Nodes, Answerer.Leader, HasOwnConnection: true),
        new(Skep + "Packages/Keep", Access.Managers, Answerer.Leader, StreamsRequest: true, HasOwnConnection: true),

        // What brokers call.
        new(Skep + "StreamsManagers/Serve", Access.Nodes, Answerer.Leader, StreamsRequest: true, HasOwnConnection: true)
        {
            EndsWithLeader = true,
        },
    ];

    private static readonly FrozenDictionary<string, CallRule> ByMethod = Rows.ToFrozenDictionary(
        static r => r.Method, StringComparer.Ordinal);

    /// <summary>
    /// Returns the rule for a method. For an unknown method of Skep, which a later version may have added, the leader answers, because it
    /// may have that version.
    /// </summary>
    /// <param name="method">The full name in gRPC's form, <c>/package.Service/Method</c>.</param>
    public static CallRule Of(string? method) =>
        ByMethod.TryGetValue(method ?? "", out CallRule? rule) ? rule
        : method?.StartsWith(Skep, StringComparison.Ordinal) == true ? new(method, Access.Managers, Answerer.Leader)
        : new(method ?? "", Access.Nobody, Answerer.Leader);

    // A call in an agent's session, which only the leader that began it knows.
    private static CallRule OfSession(string method) => new(method, Access.Nodes, Answerer.Leader) { EndsWithLeader = true };

    private static IEnumerable<CallRule> Reads(string service, params string[] methods) =>
        methods.Select(m => new CallRule($"{Skep}{service}/{m}", Access.Managers, Answerer.LeaderForReads));

    private static IEnumerable<CallRule> Control(Answerer answerer, params string[] methods) =>
        methods.Select(m => new CallRule($"{Swarmkit}Control/{m}", Access.Managers, answerer));
}

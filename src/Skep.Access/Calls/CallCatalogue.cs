using System.Collections.Frozen;
using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Skep.Access.Rules;
using Skep.Api.Calls;
using Skep.V1;
using static Skep.Access.Rules.Permission;
using static Skep.Access.Rules.UserRule;
using Method = Skep.V1.ProxiedCall.Types.Method;
using Row = (string Methods, Skep.Access.Calls.CallRule Rule);

namespace Skep.Access.Calls;

/// <summary>
/// One row for each method that managers serve. Authorization, forwarding and auditing read it, and a test fails without it. Node access
/// to SwarmKit's methods follows its option <c>tls_authorization</c> (source: moby/swarmkit api/*.proto).
/// </summary>
public static class CallCatalogue
{
    private const string Session = "a session";
    private const string LoggedInAdministrator = "the administrator role for the whole cluster, and a login instead of a token";
    private const string Reach = "the operator role, and permissions for what the service uses";
    private const string WholeStack = "the operator role and the secrets permission for the whole stack";

    private static readonly CallRule Local = new(NodeAccess.Managers, Responder.Local);
    private static readonly CallRule OfManagers = new(NodeAccess.Managers, Responder.Leader);
    private static readonly CallRule OfNodes = new(NodeAccess.Nodes, Responder.Leader);
    private static readonly CallRule OfAnybody = new(NodeAccess.Anybody, Responder.Leader);
    private static readonly CallRule Unknown = new(NodeAccess.Nobody, Responder.Leader);

    // The state of these calls is in the leader's memory.
    private static readonly CallRule OfAgentSession = OfNodes with { EndsWithLeader = true };

    public static readonly IReadOnlyList<ApiMethod> All =
    [
        .. Services(), .. StacksOfServices(), .. Sites(), .. Images(), .. Attachments(), .. Machines(), .. Overviews(),
        .. UsersAndLogins(), .. BetweenNodes(),
    ];

    private static readonly FrozenDictionary<string, ApiMethod> ByName = All.ToFrozenDictionary(static m => m.Name);
    private static readonly FrozenDictionary<string, ApiMethod> ByPath = All.ToFrozenDictionary(static m => m.Path);

    /// <summary>The method with a name such as <c>Control/GetService</c>.</summary>
    /// <exception cref="RpcException">There is no such method.</exception>
    public static ApiMethod Get(string name) => ByName.GetValueOrDefault(name)
        ?? throw Refusal.Of(StatusCode.NotFound, $"unknown method {LogText.Printable(name)}: GET /api/v1/methods lists all methods");

    /// <summary>The rule for a gRPC path. An unknown method of Skep goes to the leader, which may run a later version.</summary>
    public static CallRule Of(string? path) =>
        Find(path ?? "")?.Rule ?? (path?.StartsWith("/skep.v1.", StringComparison.Ordinal) == true ? OfManagers : Unknown);

    /// <summary>The method with a gRPC path, or null.</summary>
    public static ApiMethod? Find(string path) => ByPath.GetValueOrDefault(path);

    private static ApiMethod[] Services() =>
    [
        .. Own(nameof(Jobs), static () => Jobs.Descriptor, ("Run", Write(On<Service, RunJobRequest>(Operate, static r => r.ServiceId)))),
        .. SwarmKit(
            nameof(Control), static () => Control.Descriptor,
            ("GetService", Read(On<Service, GetServiceRequest>(View, static r => r.ServiceId))),
            ("ListServices", Read(Filtered<Service, ListServicesResponse>(static r => r.Services))),
            ("ListServiceStatuses", Read(Checked<ListServiceStatusesRequest>(View.Name, RequestChecks.ServiceStatuses))),
            ("CreateService", Write(Checked<CreateServiceRequest>(Reach, ServiceChecks.Create))),
            ("UpdateService", Write(Checked<UpdateServiceRequest>(Reach, ServiceChecks.Update))),
            ("RemoveService", Write(On<Service, RemoveServiceRequest>(Operate, static r => r.ServiceId))),
            ("GetTask", Read(On<SwarmTask, GetTaskRequest>(View, static r => r.TaskId))),
            ("ListTasks", Read(Somewhere(View).Keeping<ListTasksResponse, SwarmTask>(
                static r => r.Tasks, static (caller, task) => caller.Sees(task) || caller.SeesLeftover(task)))),
            ("RemoveTask", Write(On<SwarmTask, RemoveTaskRequest>(Operate, static r => r.TaskId)))),
        .. Own(
            nameof(Why), static () => Why.Descriptor,
            // WhyTask and WhyService can return log lines, so they must need at least what SubscribeLogs needs.
            ("WhyTask", Read(On<SwarmTask, WhyTaskRequest>(View, static r => r.TaskId))),
            ("WhyService", Read(Checked<WhyServiceRequest>(View.Name, RequestChecks.WhyService).Then(RequestChecks.HideNodeProblems))),
            ("WhyNetwork", Write(Checked<WhyNetworkRequest>("the operator role for the source", RequestChecks.WhyNetwork))),
            ("WillFit", AtLeader(Checked<WillFitRequest>(Operate.Name, ServiceChecks.WillFit))),
            ("Fixes", Read(On<Service, FixesRequest>(View, static r => r.ServiceId).Then(RequestChecks.HideFixes))),
            ("ClusterStatus", Read(Everywhere(View))),
            ("NodeLoss", AtLeader(Everywhere(View)))),
        .. Own(
            nameof(Rollouts), static () => Rollouts.Descriptor,
            ("ListRevisions", Read(Checked<ListRevisionsRequest>(
                View.Name, static (caller, r) => caller.Require<Service>(r.WithValues ? Operate : View, r.ServiceId)))),
            ("PlanRollback", AtLeader(On<Service, PlanRollbackRequest>(Operate, static r => r.ServiceId))),
            ("Promote", Write(On<Service, PromoteServiceRequest>(Operate, static r => r.ServiceId)))),
        .. Own(
            nameof(Alerts), static () => Alerts.Descriptor,
            ("ListIncidents", Read(Narrowed<ListIncidentsRequest>(static r => r.AnyLabel))),
            ("ListReceivers", Read(Everywhere(Administer))),
            ("AddReceiver RemoveReceiver TestReceiver", Write(Everywhere(Administer)))),
        .. Own(nameof(Plans), static () => Plans.Descriptor, ("Plan", AtLeader(Checked<PlanRequest>(Reach, ServiceChecks.Plan)))),
        .. Own(nameof(SpecEditor), static () => SpecEditor.Descriptor, ("Translate", Local with { Users = Somewhere(View) })),
        .. SwarmKit(
            nameof(Logs), static () => Logs.Descriptor,
            ("SubscribeLogs", AtLeader(Checked<SubscribeLogsRequest>(View.Name, RequestChecks.Logs)))),
        .. Own(
            nameof(TaskLogs), static () => TaskLogs.Descriptor,
            ("Search", AtLeader(Narrowed<SearchLogsRequest>(static r => r.AnyLabel)) with { HasOwnConnection = true })),
        .. Own(
            nameof(TaskConnections), static () => TaskConnections.Descriptor,
            ("Exec Copy", Piped(Write(Checked<ClientFrame>(Shell.Name, RequestChecks.Shell)))),
            ("Forward", Piped(Write(Everywhere(Shell)))), // the ports of a process task are those of its machine
            ("Look", Piped(Write(Checked<ClientFrame>(Screens.Name, RequestChecks.Look)))),
            ("ListViewers", AtLeader(Somewhere(View).Keeping<ListViewersResponse, Viewer>(
                static r => r.Viewers, static (caller, viewer) => caller.Sees(caller.View.Get<SwarmTask>(viewer.TaskId))))),
            ("Listen", Proxied(Method.ListenForConnections)),
            ("Serve", Piped(OfNodes))),
    ];

    private static ApiMethod[] StacksOfServices() =>
    [
        .. Own(
            nameof(Stacks), static () => Stacks.Descriptor,
            ("Plan", AtLeader(Checked<DeployStackRequest>(Reach, StackChecks.Plan))),
            ("Deploy", Write(Checked<DeployStackRequest>(Reach, StackChecks.Deploy))),
            ("Get History GetAccess", Read(Narrowed<GetStackRequest>(static r => r.AnyLabel))),
            ("GetSource", Write(Checked<GetStackSourceRequest>(
                "the operator role and the secrets permission for all its services and secrets", StackChecks.GetSource))),
            ("Stop", Write(Checked<StopStackRequest>(Operate.Name, StackChecks.Stop))),
            ("Start", Write(Checked<GetStackRequest>(Operate.Name, StackChecks.Start))),
            ("Grant", Write(Everywhere(Administer))),
            ("Share", Write(Checked<ShareStackRequest>(WholeStack, InstallationChecks.Share))),
            ("GetValues", Write(Checked<GetStackValuesRequest>(WholeStack, InstallationChecks.GetValues))),
            ("FindDirectories", AtLeader(Everywhere(Administer))),
            ("List", Read(Narrowed<ListStacksRequest>(static r => r.AnyLabel))),
            ("Remove", Write(Checked<RemoveStackRequest>("the permissions to remove each of its objects", StackChecks.Remove)))),
        .. Own(
            nameof(StackBackups), static () => StackBackups.Descriptor,
            ("Backup", Write(Checked<StackInRepository>(WholeStack, StackBackupChecks.Read))),
            ("List", AtLeader(Checked<StackInRepository>(WholeStack, StackBackupChecks.Read))),
            ("Status", AtLeader(Narrowed<GetStackRequest>(static r => r.AnyLabel))),
            ("Cancel AbandonRestore", Write(Checked<GetStackRequest>(Operate.Name, StackChecks.Start))),
            ("PrepareRestore", Write(Checked<RestoreStackRequest>(WholeStack, StackBackupChecks.Prepare))),
            ("Restore", Write(Checked<RestoreStackRequest>($"{WholeStack}, and those to deploy it", StackBackupChecks.Restore)))),
        .. Own(
            nameof(BackupRepositories), static () => BackupRepositories.Descriptor,
            ("List", Read(Checked<ListRepositoriesRequest>(View.Name, StackBackupChecks.ListRepositories))),
            ("Put Remove", Write(Everywhere(Administer)))),
        .. Own(
            nameof(PackageCatalog), static () => PackageCatalog.Descriptor,
            ("Search Show", Read(Somewhere(View))),
            ("Prepare", AtLeader(Checked<PreparePackageRequest>(
                $"{Operate.Name}; for an installed package, {WholeStack}", InstallationChecks.Prepare))),
            ("ListSources", Read(Everywhere(View))),
            ("PutSource RemoveSource", Write(Everywhere(Administer)))),
        .. Own(nameof(ComposeFiles), static () => ComposeFiles.Descriptor, ("Translate", Local with { Users = Somewhere(View) })),
    ];

    private static ApiMethod[] Sites() =>
    [
        .. Own(
            nameof(HttpRoutes), static () => HttpRoutes.Descriptor,
            ("List", AtLeader(Narrowed<ListRoutesRequest>(static r => r.AnyLabel))),
            ("Explain", AtLeader(Narrowed<ExplainRouteRequest>(static r => r.AnyLabel))),
            ("Logs", AtLeader(Narrowed<RouteLogsRequest>(static r => r.AnyLabel))),
            ("GetSettings", Read(Everywhere(View))),
            ("UpdateSettings", Write(Everywhere(Administer)))),
        .. Own(
            nameof(SiteCertificates), static () => SiteCertificates.Descriptor,
            ("Renew", Write(Everywhere(Administer))), ("GetPrivateCa", Read(Somewhere(View)))),
        .. Own(
            nameof(Routers), static () => Routers.Descriptor,
            ("Watch", OfAgentSession with { StreamsRequest = true }), ("Drain", OfAgentSession)),
    ];

    private static ApiMethod[] Images() =>
    [
        .. Own(
            nameof(ClusterImages), static () => ClusterImages.Descriptor,
            ("StartPush", AtLeader(Checked<PushImageRequest>(ImageChecks.Needs, ImageChecks.Push))),
            ("Upload", Piped(AtLeader(Checked<BlobUpload>(ImageChecks.Needs, ImageChecks.Upload)))),
            ("FinishPush", Write(Checked<PushImageRequest>(ImageChecks.Needs, ImageChecks.Push))),
            ("Remove", Write(Checked<RemoveImageRequest>(ImageChecks.Needs, ImageChecks.Remove))),
            ("Resolve", AtLeader(Checked<ResolveImageRequest>(Operate.Name, ImageChecks.Resolve))),
            ("List", AtLeader(Narrowed<ListImagesRequest>(static r => r.AnyLabel)))),
        .. Own(nameof(ImageBlobs), static () => ImageBlobs.Descriptor, ("Fetch", Local with { Nodes = NodeAccess.Nodes })),
        .. Own(nameof(ImageReplicas), static () => ImageReplicas.Descriptor, ("Inventory Replicate", Local), ("FindLastCopies", OfNodes)),
        .. Own(
            nameof(RegistryLogins), static () => RegistryLogins.Descriptor,
            ("Put Remove", Write(Everywhere(Administer))), ("List", Read(Everywhere(Administer)))),
    ];

    private static IEnumerable<ApiMethod> Attachments() => SwarmKit(
        nameof(Control), static () => Control.Descriptor,
        ("GetSecret", Read(On<Secret, GetSecretRequest>(View, static r => r.SecretId))), // managers never return the data
        ("ListSecrets", Read(Filtered<Secret, ListSecretsResponse>(static r => r.Secrets))),
        ("CreateSecret", Write(Checked<CreateSecretRequest>(Secrets.Name, RequestChecks.CreateSecret))),
        ("UpdateSecret", Write(Relabels<Secret, UpdateSecretRequest>(Secrets, static r => (r.SecretId, r.Spec?.Annotations)))),
        ("RemoveSecret", Write(On<Secret, RemoveSecretRequest>(Secrets, static r => r.SecretId))),
        ("GetConfig", Read(On<Config, GetConfigRequest>(View, static r => r.ConfigId))),
        ("ListConfigs", Read(Filtered<Config, ListConfigsResponse>(static r => r.Configs))),
        ("CreateConfig", Write(Checked<CreateConfigRequest>(Operate.Name, RequestChecks.CreateConfig))),
        ("UpdateConfig", Write(Relabels<Config, UpdateConfigRequest>(Operate, static r => (r.ConfigId, r.Spec?.Annotations)))),
        ("RemoveConfig", Write(On<Config, RemoveConfigRequest>(Operate, static r => r.ConfigId))),
        ("GetNetwork", Read(On<Network, GetNetworkRequest>(View, static r => r.NetworkId))),
        ("ListNetworks", Read(Filtered<Network, ListNetworksResponse>(static r => r.Networks))),
        ("CreateNetwork", Write(Checked<CreateNetworkRequest>(Operate.Name, RequestChecks.CreateNetwork))),
        ("RemoveNetwork", Write(Checked<RemoveNetworkRequest>(Operate.Name, RequestChecks.RemoveNetwork))),
        ("GetVolume ListVolumes", Read(Everywhere(View))),
        ("CreateVolume UpdateVolume RemoveVolume", Write(Everywhere(Administer))),

        // Password hashes and the audit log are resources.
        ("GetExtension GetResource ListResources", Read(Closed)),
        ("CreateExtension RemoveExtension CreateResource UpdateResource RemoveResource", Write(Closed)));

    private static ApiMethod[] Machines() =>
    [
        .. SwarmKit(
            nameof(Control), static () => Control.Descriptor,
            ("GetNode ListNodes", Read(Everywhere(View))),
            ("UpdateNode", Write(Checked<UpdateNodeRequest>(Everywhere(Operate).Needs, RequestChecks.UpdateNode))),
            ("GetCluster ListClusters", Read(Everywhere(Administer))), // they contain the join tokens
            ("RemoveNode UpdateCluster", Write(Everywhere(Administer)))),
        .. Own(
            nameof(Moves), static () => Moves.Descriptor,
            ("DrainNode", Write(Everywhere(Operate))),
            ("RebalanceService", Write(On<Service, RebalanceServiceRequest>(Operate, static r => r.ServiceId)))),
        .. Own(
            nameof(Managers), static () => Managers.Descriptor,
            ("Status", Read(Everywhere(View)) with { WorksWithoutStore = true }), ("MarkSilentNodesDown", Write(Everywhere(Operate))),
            ("FinalizeUpgrade", Write(Closed)),
            ("CannotManage", OfManagers), ("Backup", Write(Closed))),
        .. Own(
            nameof(TrafficEncryption), static () => TrafficEncryption.Descriptor,
            ("Show", Read(Everywhere(View))), ("Update", Write(Everywhere(Administer)))),
        .. Own(
            nameof(Volumes), static () => Volumes.Descriptor,
            ("List Inspect", Read(Everywhere(View))), ("Release", Write(Everywhere(Operate))), ("Report", OfNodes),
            ("Remove", Write(Checked<RemoveLocalVolumeRequest>(
                "the operator role for the whole cluster, or for the stack that owns it", StackChecks.RemoveVolume)))),
        .. Own(
            nameof(VolumeOperations), static () => VolumeOperations.Descriptor,
            ("Get List ListSchedules", AtLeader(Everywhere(View))), ("Move Evacuate Cancel", Write(Everywhere(Operate))),

            // These read any data, the cluster's keys included, and write to the nodes' file systems.
            ("Backup Restore SetSchedule RemoveSchedule ListSnapshots", Write(Closed)),
            ("Download", OfManagers with { HasOwnConnection = true }), ("Upload", Piped(OfManagers))),
        .. Own(
            nameof(NodeHealth), static () => NodeHealth.Descriptor,
            ("Show ListFullDisks", Read(Everywhere(View))), ("Report", Proxied(Method.ReportHealth))),
        .. Own(
            nameof(Diagnostics), static () => Diagnostics.Descriptor,
            ("Collect", OfManagers with { HasOwnConnection = true }), ("CollectOwn", Local)),
        .. SwarmKit(
            nameof(CA), static () => CA.Descriptor,
            ("GetRootCACertificate", Local with { Nodes = NodeAccess.Anybody, Users = Somewhere(View) }), ("GetUnlockKey", Local)),
    ];

    private static ApiMethod[] Overviews() =>
    [
        .. Own(
            nameof(Lists), static () => Lists.Descriptor,
            ("Services", Read(Narrowed<ServiceRowsRequest>(static r => r.AnyLabel))),
            ("Counts", Read(Narrowed<TaskCountsRequest>(static r => r.AnyLabel))),
            ("Tasks", Read(Narrowed<TaskRowsRequest>(static r => r.AnyLabel))),
            ("Secrets Configs Networks", Read(Narrowed<RowsRequest>(static r => r.AnyLabel))),
            ("NetworkServices", Read(Narrowed<NetworkServiceRowsRequest>(static r => r.AnyLabel))),
            ("History", Read(Narrowed<HistoryRequest>(static r => r.AnyLabel))),
            ("Subsystems", Read(Somewhere(View))),
            ("Nodes", Read(Everywhere(View)))),
        .. Own(
            nameof(Usage), static () => Usage.Descriptor,
            ("Top", AtLeader(Narrowed<UsageTopRequest>(static r => r.AnyLabel))),
            ("Series", AtLeader(Narrowed<UsageSeriesRequest>(static r => r.AnyLabel))),
            ("DataPlanes", AtLeader(Everywhere(View))),
            ("Samples", OfManagers),
            ("Report", Proxied(Method.ReportUsage))),
        .. Own(
            nameof(Shares), static () => Shares.Descriptor,
            ("List", AtLeader(Everywhere(View))), ("Set Remove", Write(Everywhere(Operate)))),
        .. Own(
            nameof(Frameworks), static () => Frameworks.Descriptor,
            ("List Inspect", AtLeader(Everywhere(View))), ("Teardown", Write(Everywhere(Operate)))),
        .. Own(
            nameof(StreamsOverview), static () => StreamsOverview.Descriptor,
            ("Brokers Topics Partitions Groups Status", Read(Everywhere(View))),
            ("Records CreateTopic", Write(Everywhere(Administer)))),
        .. Own(
            nameof(CoordinationOverview), static () => CoordinationOverview.Descriptor,
            ("Status Sessions Browse", Read(Everywhere(View)))),
    ];

    private static ApiMethod[] UsersAndLogins() =>
    [
        .. Own(
            nameof(Logins), static () => Logins.Descriptor,
            ("LogIn", AtLeader(LogIn)), // LogIn and MakeLink write their own entries
            ("MakeLink", OfManagers),
            ("ChangePassword", Write(Checked<ChangePasswordRequest>(Session, RequestChecks.ChangePassword))),
            ("ListSessions", Read(Checked<ListSessionsRequest>(Session, RequestChecks.ListSessions))),
            ("LogOut", Write(Checked<LogOutRequest>(Session, RequestChecks.LogOut)))),
        .. Own(
            nameof(ApiTokens), static () => ApiTokens.Descriptor,
            ("RecordUse", OfManagers),
            ("Create", Write(Checked<CreateTokenRequest>(Session, RequestChecks.CreateToken))),
            ("List", Read(Checked<ListTokensRequest>(Session, static (c, r) => r.User = c.Has(Administer) ? r.User : c.Person.Name))),
            ("Remove", Write(Checked<RemoveTokenRequest>(Session, static (c, r) => r.User = c.Has(Administer) ? r.User : c.Person.Name)))),
        .. Own(
            nameof(People), static () => People.Descriptor,
            ("List", Read(Somewhere(Administer).Then(RequestChecks.HideOtherGrants))),
            ("AllowOpenId", Write(Checked<AllowOpenIdRequest>(LoggedInAdministrator, RequestChecks.AllowOpenId))),
            ("SetRole", Write(Checked<SetRoleRequest>(Administer.Name, RequestChecks.SetRole).Then(RequestChecks.HideOtherGrants)))),
        .. Own(
            nameof(Users), static () => Users.Descriptor,
            ("List", AtLeader(Everywhere(Administer))),
            ("Put", Write(Checked<PutUserRequest>(LoggedInAdministrator, RequestChecks.PutUser))),
            ("Remove", Write(Checked<RemoveUserRequest>(Everywhere(Administer).Needs, RequestChecks.RemoveUser)))),
        .. Own(
            nameof(StreamsRights), static () => StreamsRights.Descriptor,
            ("List", AtLeader(Everywhere(View))), ("Change", Write(Everywhere(Administer)))),
        .. Own(
            nameof(StreamsMirrors), static () => StreamsMirrors.Descriptor,
            ("List", AtLeader(Everywhere(View))), ("Create Promote Remove", Write(Everywhere(Administer)))),
        .. Own(nameof(Audit), static () => Audit.Descriptor, ("List", Read(Everywhere(Administer))), ("Record", OfManagers)),
        .. Own(
            nameof(ConsoleTunnel), static () => ConsoleTunnel.Descriptor, ("Locate", Local),
            ("Open", Local with { StreamsRequest = true })),
    ];

    // None of these is for users. Watch would show all objects.
    private static ApiMethod[] BetweenNodes() =>
    [
        .. SwarmKit(nameof(Watch), static () => Watch.Descriptor, ("Watch", Local)),
        .. SwarmKit(nameof(Health), static () => Health.Descriptor, ("Check", Local)),
        .. SwarmKit(
            "Raft", static () => Docker.Swarmkit.V1.Raft.Descriptor,
            ("ProcessRaftMessage ResolveAddress", Local), ("StreamRaftMessage", Local with { StreamsRequest = true })),
        .. SwarmKit(nameof(RaftMembership), static () => RaftMembership.Descriptor, ("Join Leave", OfManagers)),
        .. SwarmKit(nameof(NodeCA), static () => NodeCA.Descriptor, ("IssueNodeCertificate NodeCertificateStatus", OfAnybody)),
        .. SwarmKit(
            nameof(Dispatcher), static () => Dispatcher.Descriptor,
            ("Session", Proxied(Method.Session)),
            ("Heartbeat", Proxied(Method.Heartbeat)),
            ("UpdateTaskStatus", Proxied(Method.UpdateTaskStatus)),
            ("UpdateVolumeStatus", Proxied(Method.UpdateVolumeStatus)),
            ("Tasks Assignments", Proxied(Method.HoldSession))),
        .. Own(nameof(AgentProxy), static () => AgentProxy.Descriptor, ("Connect", Local with { StreamsRequest = true })),
        .. Own(
            nameof(Endpoints), static () => Endpoints.Descriptor,
            ("Watch", OfAgentSession with { StreamsRequest = true }), ("Withdraw", OfAgentSession)),
        .. SwarmKit(nameof(ResourceAllocator), static () => ResourceAllocator.Descriptor, ("AttachNetwork DetachNetwork", OfNodes)),
        .. SwarmKit(
            nameof(LogBroker), static () => LogBroker.Descriptor,
            ("ListenSubscriptions", Proxied(Method.ListenForLogs)), ("PublishLogs", OfNodes with { StreamsRequest = true })),
        .. Own(nameof(Unlocking), static () => Unlocking.Descriptor, ("Unlock", Local)),
        .. Own(nameof(ExpiredCertificates), static () => ExpiredCertificates.Descriptor, ("Renew", OfAnybody)),
        .. Own(
            nameof(Packages), static () => Packages.Descriptor,
            ("Describe", OfNodes), ("Fetch", OfNodes with { HasOwnConnection = true }), ("Keep", Piped(Write(Closed)))),
        .. Own(nameof(StreamsManagers), static () => StreamsManagers.Descriptor, ("Serve", Piped(OfAgentSession))),
    ];

    // A read that any manager can serve while there is no leader.
    private static CallRule Read(UserRule users) => new(NodeAccess.Managers, Responder.LeaderForReads) { Users = users };

    // A read of what only the leader knows.
    private static CallRule AtLeader(UserRule users) => OfManagers with { Users = users };

    private static CallRule Write(UserRule users) => OfManagers with { Users = users, IsAudited = true };

    private static CallRule Proxied(Method method) => OfAgentSession with { ProxiedAs = method };

    private static CallRule Piped(CallRule rule) => rule with { StreamsRequest = true, HasOwnConnection = true };

    private static IEnumerable<ApiMethod> SwarmKit(string service, Func<ServiceDescriptor> describe, params Row[] rows) =>
        Rows("docker.swarmkit.v1", service, describe, rows);

    private static IEnumerable<ApiMethod> Own(string service, Func<ServiceDescriptor> describe, params Row[] rows) =>
        Rows("skep.v1", service, describe, rows);

    private static IEnumerable<ApiMethod> Rows(string package, string service, Func<ServiceDescriptor> describe, Row[] rows) =>
        rows.SelectMany(static row => row.Methods.Split(' '), (row, name) => new ApiMethod(package, service, name, describe, row.Rule));
}

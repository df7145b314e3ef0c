using System.Collections.Frozen;
using Docker.Swarmkit.V1;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Skep.V1;
using static Skep.WebConsole.Rules.MethodRule;
using static Skep.WebConsole.Rules.Right;

namespace Skep.WebConsole.Rules;

/// <summary>The rule of each method. A new method needs a row here; a test fails without one, and the bridge does not know it.</summary>
internal static class ApiMethods
{
    private const string Session = "a session";
    private const string Reach = "the role operator, and the rights to what the service uses";

    public static readonly IReadOnlyList<ApiMethod> All =
        [.. Services(), .. Attachments(), .. Machines(), .. Overviews(), .. Access(), .. ForNodes()];

    private static readonly FrozenDictionary<string, ApiMethod> ByName = All.ToFrozenDictionary(static m => m.Name);

    /// <exception cref="RpcException">There is no such method.</exception>
    public static ApiMethod Get(string name) => ByName.GetValueOrDefault(name)
        ?? throw Refusal.Of(StatusCode.NotFound, $"there is no method {ConsoleLog.Printable(name)}: GET /api/v1/methods lists them");

    private static ApiMethod[] Services() =>
    [
        .. Rows(
            Control.Descriptor,
            ("GetService", On<Service, GetServiceRequest>(View, static r => r.ServiceId)),
            ("ListServices", Filtered<Service, ListServicesResponse>(static r => r.Services)),
            ("ListServiceStatuses", Of<ListServiceStatusesRequest>(View.Name, RequestChecks.ServiceStatuses)),
            ("CreateService", Of<CreateServiceRequest>(Reach, ServiceChecks.Create).Audited()),
            ("UpdateService", Of<UpdateServiceRequest>(Reach, ServiceChecks.Update).Audited()),
            ("RemoveService", On<Service, RemoveServiceRequest>(Operate, static r => r.ServiceId).Audited()),
            ("GetTask", On<SwarmTask, GetTaskRequest>(View, static r => r.TaskId)),
            ("ListTasks", Filtered<SwarmTask, ListTasksResponse>(static r => r.Tasks)),
            ("RemoveTask", On<SwarmTask, RemoveTaskRequest>(Operate, static r => r.TaskId).Audited())),
        .. Rows(
            Why.Descriptor,
            // WhyTask and WhyService can return lines of logs, so they must need at least what SubscribeLogs needs.
            ("WhyTask", On<SwarmTask, WhyTaskRequest>(View, static r => r.TaskId)),
            ("WhyService", Of<WhyServiceRequest>(View.Name, RequestChecks.WhyService)),
            ("WillFit", Of<WillFitRequest>(Operate.Name, ServiceChecks.WillFit)),
            ("Fixes", On<Service, FixesRequest>(View, static r => r.ServiceId).Keeping<FixesResponse, Fix>(
                static r => r.Fixes, static (_, fix) => fix.UpdateNode is null)),
            ("ClusterStatus", Everywhere(View))),
        .. Rows(Plans.Descriptor, ("Plan", Of<PlanRequest>(Reach, ServiceChecks.Plan))),
        .. Rows(Logs.Descriptor, ("SubscribeLogs", Of<SubscribeLogsRequest>(View.Name, RequestChecks.Logs))),
        .. Rows(
            TaskConnections.Descriptor,
            ("Exec Copy", Of<ClientFrame>(Shell.Name, RequestChecks.Shell).Audited()),
            ("Forward", Everywhere(Shell).Audited()), // the ports of a process task are those of its machine
            ("Look", Of<ClientFrame>(Screens.Name, RequestChecks.Look).Audited()),
            ("ListViewers", Somewhere(View).Keeping<ListViewersResponse, Viewer>(
                static r => r.Viewers, static (caller, viewer) => caller.Sees(caller.View.Get<SwarmTask>(viewer.TaskId)))),
            ("Listen Serve", Closed)),
    ];

    private static IEnumerable<ApiMethod> Attachments() => Rows(
        Control.Descriptor,
        ("GetSecret", On<Secret, GetSecretRequest>(View, static r => r.SecretId)), // managers never answer with the data
        ("ListSecrets", Filtered<Secret, ListSecretsResponse>(static r => r.Secrets)),
        ("CreateSecret", Of<CreateSecretRequest>(Secrets.Name, RequestChecks.CreateSecret).Audited()),
        ("UpdateSecret", Relabels<Secret, UpdateSecretRequest>(Secrets, static r => (r.SecretId, r.Spec?.Annotations)).Audited()),
        ("RemoveSecret", On<Secret, RemoveSecretRequest>(Secrets, static r => r.SecretId).Audited()),
        ("GetConfig", On<Config, GetConfigRequest>(View, static r => r.ConfigId)),
        ("ListConfigs", Filtered<Config, ListConfigsResponse>(static r => r.Configs)),
        ("CreateConfig", Of<CreateConfigRequest>(Operate.Name, static (c, r) => c.Require(Operate, r.Spec?.Annotations)).Audited()),
        ("UpdateConfig", Relabels<Config, UpdateConfigRequest>(Operate, static r => (r.ConfigId, r.Spec?.Annotations)).Audited()),
        ("RemoveConfig", On<Config, RemoveConfigRequest>(Operate, static r => r.ConfigId).Audited()),
        ("GetNetwork", On<Network, GetNetworkRequest>(View, static r => r.NetworkId)),
        ("ListNetworks", Filtered<Network, ListNetworksResponse>(static r => r.Networks)),
        ("CreateNetwork", Of<CreateNetworkRequest>(Operate.Name, RequestChecks.CreateNetwork).Audited()),
        ("RemoveNetwork", Of<RemoveNetworkRequest>(Operate.Name, RequestChecks.RemoveNetwork).Audited()),
        ("GetVolume ListVolumes", Everywhere(View)),
        ("CreateVolume UpdateVolume RemoveVolume", Everywhere(Administer).Audited()),

        // Password hashes and the audit list are resources.
        ("GetExtension GetResource ListResources", Closed),
        ("CreateExtension RemoveExtension CreateResource UpdateResource RemoveResource", Closed.Audited()));

    private static ApiMethod[] Machines() =>
    [
        .. Rows(
            Control.Descriptor,
            ("GetNode ListNodes", Everywhere(View)),
            ("UpdateNode", Of<UpdateNodeRequest>(Everywhere(Operate).Needs, RequestChecks.UpdateNode).Audited()),
            ("GetCluster ListClusters", Everywhere(Administer)), // they hold the join tokens
            ("RemoveNode UpdateCluster", Everywhere(Administer).Audited())),
        .. Rows(
            Moves.Descriptor,
            ("DrainNode", Everywhere(Operate).Audited()),
            ("RebalanceService", On<Service, RebalanceServiceRequest>(Operate, static r => r.ServiceId).Audited())),
        .. Rows(Managers.Descriptor, ("Status", Everywhere(View)), ("CannotManage Backup", Closed)),
        .. Rows(Volumes.Descriptor, ("List Inspect", Everywhere(View)), ("Release Remove", Everywhere(Operate).Audited())),
        .. Rows(Managers.Descriptor, ("MarkSilentNodesDown", Everywhere(Operate).Audited())),
        .. Rows(NodeHealth.Descriptor, ("Show ListFullDisks", Everywhere(View)), ("Report", Closed)),
        .. Rows(CA.Descriptor, ("GetRootCACertificate", Somewhere(View)), ("GetUnlockKey", Closed)),
    ];

    private static ApiMethod[] Overviews() =>
    [
        .. Rows(
            Lists.Descriptor,
            ("Services", Narrowed<ServiceRowsRequest>(static r => r.AnyLabel)),
            ("Counts", Narrowed<TaskCountsRequest>(static r => r.AnyLabel)),
            ("Tasks", Narrowed<TaskRowsRequest>(static r => r.AnyLabel)),
            ("Secrets Configs Networks", Narrowed<RowsRequest>(static r => r.AnyLabel)),
            ("History", Narrowed<HistoryRequest>(static r => r.AnyLabel)),
            ("Nodes", Everywhere(View))),
        .. Rows(
            Usage.Descriptor,
            ("Top", Narrowed<UsageTopRequest>(static r => r.AnyLabel)),
            ("Series", Narrowed<UsageSeriesRequest>(static r => r.AnyLabel)),
            ("DataPlanes", Everywhere(View)),
            ("Report", Closed)),
        .. Rows(Shares.Descriptor, ("List", Everywhere(View)), ("Set Remove", Everywhere(Operate).Audited())),
        .. Rows(Frameworks.Descriptor, ("List Inspect", Everywhere(View)), ("Teardown", Everywhere(Operate).Audited())),
        .. Rows(StreamsOverview.Descriptor, ("Brokers Topics Partitions Groups Status", Everywhere(View))),
        .. Rows(CoordinationOverview.Descriptor, ("Status Sessions Browse", Everywhere(View))),
    ];

    private static ApiMethod[] Access() =>
    [
        .. Rows(
            Logins.Descriptor,
            ("LogIn", LogIn),
            ("ChangePassword", Of<ChangePasswordRequest>(Session, RequestChecks.ChangePassword).Audited()),
            ("ListSessions", Of<ListSessionsRequest>(Session, RequestChecks.ListSessions)),
            ("LogOut", Of<LogOutRequest>(Session, RequestChecks.LogOut).Audited()),
            ("MakeLink", Closed)),
        .. Rows(
            People.Descriptor,
            ("List", Somewhere(Administer).Then(RequestChecks.HideOtherGrants)),
            ("SetRole", Of<SetRoleRequest>(Administer.Name, RequestChecks.SetRole).Audited().Then(RequestChecks.HideOtherGrants))),
        .. Rows(Users.Descriptor, ("List", Everywhere(Administer)), ("Put Remove", Everywhere(Administer).Audited())),
        .. Rows(StreamsRights.Descriptor, ("List", Everywhere(View)), ("Change", Everywhere(Administer).Audited())),
        .. Rows(Audit.Descriptor, ("List", Everywhere(Administer)), ("Record", Closed)),
    ];

    // No method of these services is for people in a browser. Watch would show all objects, and a data plane has a socket of its own.
    private static IEnumerable<ApiMethod> ForNodes() => ((ServiceDescriptor[])
    [
        ConsoleTunnel.Descriptor, DataPlane.Descriptor, Dispatcher.Descriptor, Health.Descriptor, LogBroker.Descriptor, NodeCA.Descriptor,
        Packages.Descriptor, Docker.Swarmkit.V1.Raft.Descriptor, RaftMembership.Descriptor, ResourceAllocator.Descriptor,
        ExpiredCertificates.Descriptor, StreamsManagers.Descriptor, Unlocking.Descriptor, Watch.Descriptor,
    ]).SelectMany(static service => service.Methods, static (_, method) => new ApiMethod(method, Closed));

    private static IEnumerable<ApiMethod> Rows(ServiceDescriptor service, params (string Methods, MethodRule Rule)[] rows) =>
        rows.SelectMany(static row => row.Methods.Split(' '), (row, name) => new ApiMethod(service.FindMethodByName(name), row.Rule));
}

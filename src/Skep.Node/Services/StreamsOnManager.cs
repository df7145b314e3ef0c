using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Manager;
using Skep.Manager.Backups;
using Skep.Node.Relay;
using Skep.Node.Services.Streams;
using Skep.Raft;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.Store.Groups;
using Skep.Store.Members;
using Skep.Streams.Backups;
using Skep.Streams.Managers;
using Skep.Streams.Mirrors;
using Skep.Streams.Overview;
using Skep.V1;

namespace Skep.Node.Services;

/// <summary>What a manager does for streams, whether or not its node is a broker.</summary>
internal sealed class StreamsOnManager : IManagerService
{
    private readonly StreamsService _service;
    private readonly StreamsOverviewService _overview;
    private readonly MirrorService _mirrors;
    private readonly ManagerMetrics _metrics;

    public StreamsOnManager(ServiceContext node)
    {
        _service = new StreamsService(
            () => node.Identity.Current.ClusterId,
            static context => context.Caller().NodeId,
            id => IsReached(node.Store.Members, id),
            id => StandingOf(node.Store.Store, id),
            StreamsFlags.TimeToReplace(node.Options.ServiceFlags),
            node.Time,
            node.Logs)
        {
            LevelOfManagers = new ManagerLevels(node.Store).Lowest,
            IsAllowedAsBroker = id => IsAllowedAsBroker(node.Store.Store, id),
            FindNode = id => node.Store.Store.Read(view => view.Get<Docker.Swarmkit.V1.Node>(id)),
            NameOfNode = id => NameOf(node.Store.Store, id),
        };
        _metrics = new ManagerMetrics(
            _service,
            hasBroker: StreamsFlags.Listener.Listen(node.Options.ServiceFlags) is not null,
            knowsLeader: () => node.Store.Members.View.LeaderId != 0,
            node.Time);
        Credentials = new ScramCredentials(_service, node.Time);
        Records = new RecordBackups(_service, node.Time);
        _overview = new StreamsOverviewService(_service, _service.NameOfNode);
        _mirrors = new MirrorService(_service, node.Time, node.Logs);
        Groups =
        [
            new ServiceGroupPlan(
                "streams", new ReplicaGroupOptions { GroupId = StreamsService.MetadataGroupId }, _service.MetadataMachine),
            new ServiceGroupPlan(
                "consumer-groups", new ReplicaGroupOptions { GroupId = StreamsService.CoordinatorGroupId }, _service.CoordinatorMachine),
        ];
    }

    /// <summary>The users' SCRAM credentials.</summary>
    public ScramCredentials Credentials { get; }

    public IStreamsRecords Records { get; }

    public StreamsFacts Facts => new(_overview.Describe, _overview.NodesOfDownBrokers, _overview.LagOf);

    public IReadOnlyList<ServiceGroupPlan> Groups { get; }

    public Task Failure { get; private set; } = Task.CompletedTask;

    public void AddGrpcServices(GrpcServices services) => services.Add(_service, _overview, _mirrors, new StreamsAclService(_service));

    public Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
    {
        _service.Start(groups[0].Group, groups[1].Group);
        Failure = Task.WhenAny(groups.Select(static g => g.Group.Completion)).Unwrap();
        return Task.CompletedTask;
    }

    public Task? ServeRelay(BuiltInService service, Stream relay, IPEndPoint client, CancellationToken ct) =>
        service != BuiltInService.Streams ? null
        : _service.LiveBrokers() is { Records.Count: > 0 } brokers ? SendAsync(relay, brokers, ct)
        : RelayProtocol.RefuseAsync(relay, "it knows no running broker; start a node with --streams", ct);

    public Task BackUpAsync(ServicesBackup backup, CancellationToken ct)
    {
        backup.Content.Streams = _service.BackUp();
        return Task.CompletedTask;
    }

    private static async Task SendAsync(Stream relay, StreamsRecords brokers, CancellationToken ct)
    {
        await RelayProtocol.AcceptAsync(relay, ct);
        await RelayProtocol.WriteAsync(relay, brokers.ToByteArray(), ct);
    }

    // A store without nodes has not received the cluster's state yet.
    private static BrokerStanding? StandingOf(ClusterStore store, string nodeId) => store.Read<BrokerStanding?>(
        view => view.Get<Docker.Swarmkit.V1.Node>(nodeId) is { } node
            ? node.Spec?.Availability == NodeSpec.Types.Availability.Drain ? BrokerStanding.Drained : BrokerStanding.Active
            : view.Count<Docker.Swarmkit.V1.Node>() == 0 ? null : BrokerStanding.Removed);

    private static bool IsAllowedAsBroker(ClusterStore store, string nodeId) =>
        store.Read(view => view.Get<Docker.Swarmkit.V1.Node>(nodeId)) is { } node && StreamsLabel.IsAllowed(node);

    private static string NameOf(ClusterStore store, string nodeId) =>
        store.Read(view => view.Get<Docker.Swarmkit.V1.Node>(nodeId)) is { } node ? ObjectNames.Of(node) : nodeId;

    private static bool? IsReached(GroupMembers members, string nodeId) =>
        nodeId.Length == 0 ? members.View.Voters.All(v => members.IsConnected(v.Id))
        : members.View.OfNode(nodeId) is { } member ? members.IsConnected(member.Id)
        : null;

    public async ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        await _mirrors.DisposeAsync();
        await _service.DisposeAsync();
    }
}

using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Access.Accounts;
using Skep.Api;
using Skep.Coordination.Client;
using Skep.Manager.Loops;
using Skep.Node.Addresses;
using Skep.Node.Services.Coordination;
using Skep.Node.Services.Offers;
using Skep.Offers;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Node.Services;

/// <summary>Serves frameworks on the leader, and opens their port if <c>--offers</c> is set.</summary>
internal sealed class OffersOnManager : IManagerService
{
    private const int SessionTimeoutMs = 10_000;

    private readonly ServiceContext _node;
    private readonly CoordinationOnManager _coordination;
    private readonly OffersService _offers;
    private readonly RestrictedUsers _restrictedUsers;
    private (ulong Member, string NodeId)? _leader;

    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    public OffersOnManager(ServiceContext node, BasicLogins logins, CoordinationOnManager coordination)
    {
        (_node, _coordination, _restrictedUsers) = (node, coordination, new(node.Store.Store));
        ParseResult flags = node.Options.ServiceFlags;
        var options = new OffersOptions
        {
            ClusterId = node.Identity.Current.ClusterId,
            AllowsRoot = node.Options.AllowRootTasks,
            Leader = Leader,
            LogIn = logins.CheckAsync,
            HasRestrictedUsers = _restrictedUsers.Exist,
            Coordination = CoordinationFlags.Listener.Listen(flags) is { } address ? () => OwnCoordination(address) : null,
        };
        if (OffersFlags.Listener.Listen(flags) is { } listen)
        {
            string host = OffersFlags.HostOf(listen, node.Options);
            var cluster = new ClusterTls(
                node.Store.Store,
                node.Identity,
                ClusterTls.Hosts(host, node.Options.Hostname),
                node.Time,
                node.Logs.CreateLogger<ClusterTls>());
            options = options with { Listen = listen, Host = host, Tls = OffersFlags.Listener.Tls(flags, cluster.For) };
        }
        _offers = new OffersService(node.Store.Store, node.Fleet, options, node.Time, node.Logs);
    }

    public IReadOnlyList<ServiceGroupPlan> Groups => [];

    public IReadOnlyList<ManagerLoop> LeaderLoops => _offers.Loops;

    public Task Failure => Task.CompletedTask;

    public void AddGrpcServices(GrpcServices services) => services.Add(_offers.Frameworks);

    public async Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
    {
        try
        {
            await _offers.StartAsync();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw OffersFlags.Listener.CannotListen(_node.Options.ServiceFlags, e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _offers.DisposeAsync();
        _restrictedUsers.Dispose();
    }

    private OffersLeader Leader()
    {
        MembersView members = _node.Store.Members.View;
        if (members.IsLeading)
        {
            return new(IsSelf: true);
        }
        Docker.Swarmkit.V1.Node? leader = members.LeaderId == 0 || members.LeaderId == members.SelfId ? null : NodeOf(members.LeaderId);
        string? address = leader?.Description?.Engine?.Labels.GetValueOrDefault(NodeTraits.OffersLabel);
        return leader is null ? new(IsSelf: false, WhyNone: "the managers have no leader: try again")
            : new(IsSelf: false, address, $"the leader {ObjectNames.Of(leader)} runs without --offers: set that flag on all managers");
    }

    // Cached: finding a member's node scans all nodes, and any request may need it.
    private Docker.Swarmkit.V1.Node? NodeOf(ulong member) => _node.Store.Store.Read(view =>
    {
        if (_leader is { } known && known.Member == member)
        {
            return view.Get<Docker.Swarmkit.V1.Node>(known.NodeId);
        }
        Docker.Swarmkit.V1.Node? found = view.List<Docker.Swarmkit.V1.Node>().FirstOrDefault(n => MemberIds.IsOf(member, n.Id));
        _leader = found is null ? null : (member, found.Id);
        return found;
    });

    private CoordinationClientOptions OwnCoordination(IPEndPoint listen) => new()
    {
        Servers = [ListenAddress.FromHere(listen)],
        ConnectCallback = (_, _, _) => Task.FromResult(_coordination.ConnectAsSuperuser()),
        SessionTimeoutMs = SessionTimeoutMs,
        TimeProvider = _node.Time,
    };
}

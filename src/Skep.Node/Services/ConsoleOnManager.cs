using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Manager.Control;
using Skep.Manager.Moves;
using Skep.Manager.Shares;
using Skep.Manager.Volumes;
using Skep.Node.Services.WebConsole;
using Skep.Offers;
using Skep.Store;
using Skep.Store.Groups;
using Skep.Streams.Managers;
using Skep.V1;
using Skep.WebConsole;
using Skep.WebConsole.Accounts;
using Skep.WebConsole.Auditing;
using Skep.WebConsole.Bridge;
using Skep.WebConsole.Web;

namespace Skep.Node.Services;

/// <summary>Users, logins and the audit list on every manager, and the console where <c>--console</c> says so.</summary>
internal sealed class ConsoleOnManager : IManagerService
{
    private readonly ServiceContext _node;
    private readonly Passwords _passwords;
    private readonly ClusterUsers _users;
    private readonly ConsoleService _console;

    /// <exception cref="NodeStartException">A flag is wrong.</exception>
    public ConsoleOnManager(ServiceContext node, Users.UsersBase usersOfStreams)
    {
        ClusterStore store = node.Store.Store;
        var manager = new ConsoleManager
        {
            Name = node.Options.Hostname,
            ControlSocket = node.Options.ControlSocket,
            Store = store,
            CatchUp = node.Store.Members.TryCatchUpAsync,
            OtherConsoles = new OtherConsoles(store, () => node.Store.Members.View, node.Time).Urls,
        };
        ConsoleOptions? options = ConsoleFlags.Read(
            node.Options, hosts => new ClusterTls(store, node.Identity, hosts, node.Time, node.Logs.CreateLogger<ClusterTls>()));
        _node = node;
        _passwords = new Passwords(node.Time, node.Logs.CreateLogger<Passwords>());
        _users = new ClusterUsers(usersOfStreams, store, _passwords);
        _console = new ConsoleService(manager, options, node.Time, node.Logs);
        BasicLogins = new BasicLogins(store, _passwords);
    }

    /// <summary>Checks the users' passwords for other services, under the same limits.</summary>
    public BasicLogins BasicLogins { get; }

    public IReadOnlyList<ServiceGroupPlan> Groups => [];

    public Task Failure => Task.CompletedTask;

    public void AddRouteServices(IServiceCollection services)
    {
        ClusterStore store = _node.Store.Store;
        var audit = new AuditService(store, _node.Time, _node.Logs.CreateLogger<AuditService>());
        services.AddSingleton(audit).AddSingleton(_users).AddSingleton(_console)
            .AddSingleton(new PeopleService(_users, store))
            .AddSingleton(new LoginsService(_users, store, _passwords, audit, _node.Time))
            .AddSingleton(new ControlSocketAudit(store, audit));
        services.AddGrpc()
            .AddServiceOptions<MovesService>(Audited)
            .AddServiceOptions<ControlService>(Audited).AddServiceOptions<StreamsRightsService>(Audited)
            .AddServiceOptions<ClusterUsers>(Audited).AddServiceOptions<PeopleService>(Audited)
            .AddServiceOptions<SharesService>(Audited).AddServiceOptions<FrameworksService>(Audited)
            .AddServiceOptions<VolumesService>(Audited);

        static void Audited(Grpc.AspNetCore.Server.GrpcServiceOptions service) => service.Interceptors.Add<ControlSocketAudit>();
    }

    public void MapRoutes(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<ClusterUsers>();
        routes.MapGrpcService<PeopleService>();
        routes.MapGrpcService<LoginsService>();
        routes.MapGrpcService<AuditService>();
        routes.MapGrpcService<ConsoleService>();
    }

    public async Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
    {
        try
        {
            await _console.StartAsync();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw ConsoleFlags.Listener.CannotListen(_node.Options.ServiceFlags, e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _console.DisposeAsync();
        _passwords.Dispose();
    }
}

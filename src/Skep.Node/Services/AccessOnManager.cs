using Microsoft.Extensions.Logging;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Auditing;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>Users, logins and the audit log on every manager.</summary>
internal sealed class AccessOnManager : IManagerService
{
    private readonly ServiceContext _node;
    private readonly Passwords _passwords;
    private readonly UserSync _sync;

    public AccessOnManager(ServiceContext node, IScramCredentials streams)
    {
        ClusterStore store = node.Store.Store;
        _node = node;
        _passwords = new Passwords(node.Time, node.Logs.CreateLogger<Passwords>());
        _sync = new UserSync(store, streams, node.Time, node.Logs.CreateLogger<UserSync>());
        BasicLogins = new BasicLogins(store, _passwords);
        Gateway = new UserGateway(
            store, node.Store.Members.TryCatchUpAsync, node.Options.ControlSocket, node.Time, node.Logs.CreateLogger<UserGateway>());
        LeaderLoops = [new UserSyncLoop(_sync, node.Time, node.Logs.CreateLogger<UserSync>())];
    }

    /// <summary>Checks users' passwords for other services, under the same rate limits.</summary>
    public BasicLogins BasicLogins { get; }

    /// <summary>Makes users' calls. All entry points share it, and with it each user's limits.</summary>
    public UserGateway Gateway { get; }

    public IReadOnlyList<ServiceGroupPlan> Groups => [];

    public IReadOnlyList<ManagerLoop> LeaderLoops { get; }

    public Task Failure => Task.CompletedTask;

    public void AddGrpcServices(GrpcServices services)
    {
        ClusterStore store = _node.Store.Store;
        var audit = new AuditService(store, _node.Time, _node.Logs.CreateLogger<AuditService>());
        var users = new ClusterUsers(_passwords, _sync);
        services.Add(
            audit, users, new PeopleService(store, _sync), new TokensService(store, _node.Time),
            new LoginsService(users, store, _passwords, audit, _node.Time));
        services.Intercept(new CallInterceptor(store, audit, _node.Time));
    }

    public Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await LeaderLoops[0].DisposeAsync();
        Gateway.Dispose();
        _sync.Dispose();
        _passwords.Dispose();
    }

    private sealed class UserSyncLoop(UserSync sync, TimeProvider time, ILogger logger) : ManagerLoop(time, logger)
    {
        protected override Task RunAsync(CancellationToken ct) => sync.RunAsync(ct);
    }
}

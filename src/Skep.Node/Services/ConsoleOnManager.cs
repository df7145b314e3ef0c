using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Access.Admission;
using Skep.Node.Services.WebConsole;
using Skep.Store;
using Skep.Store.Groups;
using Skep.WebConsole;
using Skep.WebConsole.Web;

namespace Skep.Node.Services;

/// <summary>The console: on the network with <c>--console</c>, and on every manager for <c>swarmctl console</c>.</summary>
internal sealed class ConsoleOnManager : IManagerService
{
    private readonly ServiceContext _node;
    private readonly ConsoleService _console;

    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    public ConsoleOnManager(ServiceContext node, UserGateway gateway)
    {
        ClusterStore store = node.Store.Store;
        var others = new OtherConsoles(store, () => node.Store.Members.View, node.Time);
        ConsoleOptions? options = ConsoleFlags.Read(
            node.Options, hosts => new ClusterTls(store, node.Identity, hosts, node.Time, node.Logs.CreateLogger<ClusterTls>()));
        var named = new ConsoleCertificate(store);
        options = options is null ? null : options with { ClusterHost = named.Host, TlsForName = named.For };
        _node = node;
        var manager = new ConsoleManager(node.Options.Hostname, gateway, others.Urls)
        {
            HasLeader = () => node.Store.Members.View.LeaderId != 0,
            ClusterName = ConsoleFlags.ClusterNameOf(node.Options),
        };
        _console = new ConsoleService(manager, options, node.Time, node.Logs);
        Url = () => options?.Url ?? (others.Urls() is [var other, ..] ? other : null);
    }

    /// <summary>The URL of this console, or else of another manager's; null if there is none.</summary>
    public Func<string?> Url { get; }

    public IReadOnlyList<ServiceGroupPlan> Groups => [];

    public Task Failure => Task.CompletedTask;

    public void AddGrpcServices(GrpcServices services) => services.Add(_console);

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

    public ValueTask DisposeAsync() => _console.DisposeAsync();
}

using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Coordination;
using Skep.Identity.Certificates;
using Skep.Linux;
using Skep.Manager.Backups;
using Skep.Node.Addresses;
using Skep.Node.Relay;
using Skep.Node.Services.Coordination;
using Skep.Node.Services.Offers;
using Skep.Offers;
using Skep.Specs.Labels;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>Coordination on a manager. It serves ZooKeeper clients if <c>--coordination</c> is set.</summary>
internal sealed partial class CoordinationOnManager : IManagerService
{
    private readonly ParseResult _flags;
    private readonly CoordinationOptions _how;
    private readonly CoordinationService _service;
    private readonly ILogger _logger;

    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    public CoordinationOnManager(ServiceContext node)
    {
        (_flags, _logger) = (node.Options.ServiceFlags, node.Logs.CreateLogger<CoordinationOnManager>());
        string advertisedHost = LocalAddress.AdvertisedHost(node.Options);
        var tls = new ClusterTls(
            node.Store.Store,
            node.Identity,
            [.. CoordinationFlags.HostsOf(node.Options, advertisedHost), BuiltInService.Coordination.Host],
            node.Time,
            node.Logs.CreateLogger<ClusterTls>());
        _how = CoordinationFlags.Read(_flags, node.Store.MemberId, tls.For);
        if (CoordinationFlags.Listener.UsesClusterCertificate(_flags))
        {
            // A removed manager's certificate stays valid for a while, but must grant no permissions.
            _how = _how with
            {
                IsSuperuser = shown => NodeSubject.Of(shown) is { Role: NodeRole.Manager } subject
                    && node.Store.Members.View.OfNode(subject.NodeId) is not null,
            };
        }
        if (_how.Listen is { } listen && ListenAddress.IsWildcard(listen.Address))
        {
            _how = _how with { AdvertisedHost = advertisedHost };
        }
        if (OffersFlags.Listener.Listen(_flags) is not null)
        {
            // Frameworks send their passwords to the master that they find there.
            _how = _how with { ReservedParent = OffersOptions.MasterDirectory };
        }
        _service = new CoordinationService(_how, node.Time, node.Logs);
        Groups = [new ServiceGroupPlan("coordination", _service.GroupOptions, _service.Machine)];
    }

    public IReadOnlyList<ServiceGroupPlan> Groups { get; }

    public Task Failure { get; private set; } = Task.CompletedTask;

    public void AddGrpcServices(GrpcServices services) => services.Add(new CoordinationOverviewService(_service.Inspector));

    public async Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
    {
        Failure = groups[0].Group.Completion;
        try
        {
            await _service.StartAsync(groups[0].Group, ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException($"--coordination-audit {_flags.GetValue(CoordinationFlags.Audit)}: {e.Message}", e);
        }
        catch (SocketException e)
        {
            throw CoordinationFlags.Listener.CannotListen(_flags, e);
        }
        if (_how is { Listen: { } listen, Tls: null, AllowPasswordsInClear: true })
        {
            LogInsecure(_logger, listen);
        }
    }

    /// <inheritdoc cref="CoordinationService.ConnectAsSuperuser"/>
    public Stream ConnectAsSuperuser() => _service.ConnectAsSuperuser();

    public Task? ServeRelay(BuiltInService service, Stream relay, IPEndPoint client, CancellationToken ct) =>
        service != BuiltInService.Coordination ? null
        : _service.Endpoint is null ? RelayProtocol.RefuseAsync(relay, "it runs without --coordination", ct)
        : ServeRelayAsync(relay, client, ct);

    public async Task BackUpAsync(ServicesBackup backup, CancellationToken ct) =>
        backup.WriteCoordination = await _service.CaptureBackupAsync(ct);

    public ValueTask DisposeAsync() => _service.DisposeAsync();

    // Coordination's connections work on sockets, so the relay's stream is copied to one.
    private async Task ServeRelayAsync(Stream relay, IPEndPoint client, CancellationToken ct)
    {
        (Socket ours, Socket theirs) = UnixSocket.Pair();
        Task served = _service.ServeRelayedAsync(theirs, client);
        try
        {
            await using var member = new NetworkStream(ours);
            await RelayProtocol.AcceptAsync(relay, ct);
            await TwoWayCopy.RunAsync(relay, member, ct);
        }
        finally
        {
            ours.Dispose();
            await served;
        }
    }

    [LoggerMessage(
        EventId = 2412,
        Level = LogLevel.Warning,
        Message = "--coordination-insecure: serving clients on {Address} without TLS; passwords and data are sent in plaintext")]
    private static partial void LogInsecure(ILogger logger, IPEndPoint address);
}

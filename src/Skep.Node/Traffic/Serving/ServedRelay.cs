using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Identity.Certificates;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Node.Relay;
using Skep.V1;

namespace Skep.Node.Traffic.Serving;

/// <summary>Accepts the connections that the kernel redirects from <see cref="Reserved.BuiltInAddress"/>.</summary>
internal sealed partial class ServedRelay : IAsyncDisposable
{
    private const int MaxConnections = 10_000;

    private readonly Func<TrafficChannel?> _daemon;
    private readonly ILogger _logger;
    private readonly RelayReports _reports;
    private readonly KnownClients _clients;
    private readonly BuiltInServers _servers;
    private readonly BuiltInRelay _relay;
    private volatile Authority? _authority;
    private volatile IReadOnlyList<string> _managers = [];
    private TcpServer? _server;

    /// <param name="daemon">Returns the latest connection to the daemon.</param>
    public ServedRelay(Func<TrafficChannel?> daemon, Meter meter, TimeProvider time, ILogger logger)
    {
        (_daemon, _logger) = (daemon, logger);
        _reports = new RelayReports(time, logger);
        _reports.AddMetrics(meter);
        _clients = new KnownClients(AskDaemonAsync, KnownClients.IsRunning, time);
        _servers = new(RelayDialer.With(() => (_authority!.Root, _authority.Credential)), () => _managers, new Random(), time);
        _relay = new BuiltInRelay(_clients.FindAsync, ConnectAsync, _reports, time);
    }

    private TrafficChannel Daemon =>
        _daemon() is { Closed.IsCompleted: false } daemon ? daemon : throw new IOException("swarmd is stopped");

    public async Task ApplyAsync(TrafficUpdate update)
    {
        if (update.Relay is { } relay)
        {
            _managers = relay.Managers;
            _authority = relay.Credential.IsEmpty ? _authority : new(
                RootCa.FromBundle(relay.RootCa.Span), await RelayCredential.ParseAsync(
                    relay.Credential.ToByteArray(), CancellationToken.None));
        }
        if (update.RelayClients is { } clients)
        {
            _clients.Set(clients);
        }
    }

    public void Start(Socket listener) => _server = new TcpServer(
        listener,
        MaxConnections,
        (socket, token) => _relay.ServeAsync(socket, OriginalPort(socket), token),
        reason => _reports.Closed(null, null, RelayResult.Limited, reason),
        (from, e) => LogFailed(_logger, from, e));

    public Task DrainAsync(CancellationToken ct) => _server?.DrainAsync(ct) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;

    // The option of netfilter_ipv4.h returns a sockaddr_in, whose port follows the family.
    private static int OriginalPort(Socket socket)
    {
        const int IPLevel = 0, OriginalDestinationOption = 80;
        Span<byte> address = stackalloc byte[16];
        socket.GetRawSocketOption(IPLevel, OriginalDestinationOption, address);
        return BinaryPrimitives.ReadUInt16BigEndian(address[2..]);
    }

    private async Task<RelayClient?> AskDaemonAsync(IPAddress address, CancellationToken ct) =>
        (await Daemon.CallAsync(new TrafficMessage { ClientAddress = $"{address}" }, ct)).Client;

    private async Task<Stream> ConnectAsync(Destination to, string taskId, CancellationToken ct)
    {
        if (_authority is null)
        {
            return await ConnectThroughDaemonAsync(to, taskId, ct);
        }
        try
        {
            return await _servers.ConnectAsync(to, taskId, ct);
        }
        catch (EarlierServerException e)
        {
            return _daemon() is { Closed.IsCompleted: false }
                ? await ConnectThroughDaemonAsync(to, taskId, ct)
                : throw new IOException($"swarmd is stopped, and {e.Message}", e);
        }
    }

    private async Task<Stream> ConnectThroughDaemonAsync(Destination to, string taskId, CancellationToken ct)
    {
        using var request = new Envelope(new TrafficMessage { Dial = new() { Port = (uint)to.Port, TaskId = taskId } });
        using Envelope response = await Daemon.CallAsync(request, ct);
        SafeFileHandle connection = response.Take(TrafficFiles.Connection) ?? throw new IOException("swarmd has sent no connection");
        return new NetworkStream(Descriptors.ToSocket(connection), ownsSocket: true);
    }

    [LoggerMessage(EventId = 7252, Level = LogLevel.Error, Message = "The connection from {Client} to a built-in service failed")]
    private static partial void LogFailed(ILogger logger, EndPoint? client, Exception error);

    private sealed record Authority(RootCa Root, RelayCredential Credential);
}

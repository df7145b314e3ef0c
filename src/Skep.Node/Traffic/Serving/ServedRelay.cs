using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker;
using Skep.Linux;
using Skep.Networking.Model;

namespace Skep.Node.Relay;

/// <summary>Accepts the connections that the kernel redirects from <see cref="Reserved.BuiltInAddress"/>.</summary>
internal sealed partial class RelayListener
{
    private const int MaxConnections = 10_000;
    private const int Backlog = 1_024;

    // Linux, ip(7) and netfilter_ipv4.h.
    private const int IPLevel = 0, FreeBindOption = 15, OriginalDestinationOption = 80;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly BuiltInClients _clients;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RelayReports _reports;
    private readonly BuiltInRelay _relay;

    /// <param name="managers">Returns the managers' current addresses.</param>
    public RelayListener(NodeContext node, BuiltInClients clients, Func<IReadOnlyList<string>> managers, Meter meter)
    {
        (_clients, _time, _logger) = (clients, node.Time, node.Logger<RelayListener>());
        Servers = new BuiltInServers(node.Identity, managers, new Random(), _time);
        _reports = new RelayReports(_time, _logger);
        _reports.AddMetrics(meter);
        _relay = new BuiltInRelay(clients.FindAsync, Servers.ConnectAsync, _reports, _time);
    }

    /// <summary>Opens the relay's streams to managers and brokers.</summary>
    public BuiltInServers Servers { get; }

    /// <summary>Listens once the node has a task with <c>skep.uses</c>. Only nodes with a data path get such tasks.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        await _clients.First.WaitAsync(ct);
        await using var server = new TcpServer(
            await ListenAsync(ct),
            MaxConnections,
            (socket, token) => _relay.ServeAsync(socket, OriginalPort(socket), token),
            reason => _reports.Closed(null, null, RelayResult.Limited, reason),
            (from, e) => LogFailed(_logger, from, e));
        await Task.Delay(Timeout.InfiniteTimeSpan, _time, ct);
    }

    // The option returns a sockaddr_in, whose port follows the family.
    private static int OriginalPort(Socket socket)
    {
        Span<byte> address = stackalloc byte[16];
        socket.GetRawSocketOption(IPLevel, OriginalDestinationOption, address);
        return BinaryPrimitives.ReadUInt16BigEndian(address[2..]);
    }

    private async Task<Socket> ListenAsync(CancellationToken ct)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                // The address may not exist yet.
                socket.SetRawSocketOption(IPLevel, FreeBindOption, BitConverter.GetBytes(1));
                socket.Bind(Reserved.BuiltIn);
                socket.Listen(Backlog);
                return socket;
            }
            catch (SocketException e)
            {
                socket.Dispose();
                if (isFirst)
                {
                    LogNotListening(_logger, Reserved.BuiltIn, e.Message);
                }
            }

            await Task.Delay(RetryDelay, _time, ct);
        }
    }

    [LoggerMessage(
        EventId = 7251,
        Level = LogLevel.Error,
        Message = "Containers cannot reach the services in skep.uses: cannot listen on {Address}: {Reason}. Run swarmd as root, and stop "
            + "any process that listens on this port. Retrying")]
    private static partial void LogNotListening(ILogger logger, IPEndPoint address, string reason);

    [LoggerMessage(EventId = 7252, Level = LogLevel.Error, Message = "The connection from {Client} to a built-in service failed")]
    private static partial void LogFailed(ILogger logger, EndPoint? client, Exception error);
}

using System.Net.Sockets;
using System.Threading.Channels;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.V1;
using Client = Skep.V1.DataPlane.DataPlaneClient;

namespace Skep.Node.Edge;

/// <summary>
/// Keeps the cluster's published ports in the table of this machine's data plane. It compares the table when the ports change, and also
/// periodically, because the data plane may have restarted or the user may have replaced the table.
/// </summary>
/// <param name="socket">The data plane's socket.</param>
/// <param name="hasDataPath">Whether this node has a data path.</param>
/// <param name="report">Receives all current problems when they change.</param>
internal sealed partial class DataPlaneFeed(
    EdgeSettings settings,
    string clusterId,
    string socket,
    Func<bool> hasDataPath,
    Action<IReadOnlyList<NetworkProblem>> report,
    TimeProvider time,
    ILogger logger)
{
    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>How often the statistics are read while nothing changes.</summary>
    internal static readonly TimeSpan StatsPeriod = TimeSpan.FromSeconds(30);

    private const int MaxResponseBytes = 32 * 1024 * 1024;
    private const int MaxAttempts = 3;

    // Long enough for the data plane to fill the hash tables of thousands of services.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // The endpoint table has entries only for nodes with a data path.
    private static readonly NetworkProblem NotAdvertised = new(
        NetworkProblemKind.DataPlane,
        "data plane: the other nodes do not accept packets for --dataplane-address, because this node has no data path to advertise it; "
        + "swarmd preflight shows what it lacks");

    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly SilentBackends _silent = new();
    private volatile IReadOnlyList<EdgePort>? _ports;
    private (IReadOnlyList<EdgePort> Ports, DataPlaneTable Table, long At)? _settled;
    private volatile IReadOnlyList<NetworkProblem> _problems = [];

    public IReadOnlyList<NetworkProblem> Problems => _problems;

    /// <summary>Replaces the published ports. Until the first call, the data plane keeps the table that it has.</summary>
    public void SetPorts(IReadOnlyList<EdgePort> ports)
    {
        _ports = ports;
        _wake.Writer.TryWrite(true);
    }

    /// <summary>Runs until it is canceled. The data plane keeps its table.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        using var channel = GrpcChannel.ForAddress("http://dataplane", new GrpcChannelOptions
        {
            MaxReceiveMessageSize = MaxResponseBytes,
            DisposeHttpClient = true,
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (_, token) => new NetworkStream(await UnixSocket.ConnectAsync(socket, token), ownsSocket: true),
            },
        });
        await RunAsync(new Client(channel), ct);
    }

    internal async Task RunAsync(Client dataPlane, CancellationToken ct)
    {
        await using ITimer timer = time.CreateTimer(_ => _wake.Writer.TryWrite(true), null, Period, Period);
        while (await _wake.Reader.ReadAsync(ct))
        {
            await ReconcileAsync(dataPlane, ct);
        }
    }

    /// <summary>Updates the data plane's table once, and reports the problems.</summary>
    internal async Task ReconcileAsync(Client dataPlane, CancellationToken ct)
    {
        if (_ports is not { } ports)
        {
            return;
        }
        IReadOnlyList<NetworkProblem> problems;
        try
        {
            problems = await UpdateAsync(dataPlane, ports, ct);
        }
        catch (Exception e)
        {
            // A canceled call ends with an RpcException.
            ct.ThrowIfCancellationRequested();
            problems = [new(NetworkProblemKind.DataPlane, $"data plane: {Explain(e)}")];
        }
        Report(settings.Mode == VirtualService.Types.Mode.Dsr && !hasDataPath() ? [NotAdvertised, .. problems] : problems);
    }

    private void Report(IReadOnlyList<NetworkProblem> problems)
    {
        if (problems.SequenceEqual(_problems))
        {
            return;
        }
        foreach (NetworkProblem problem in problems.Except(_problems))
        {
            LogProblem(logger, problem.Text);
        }
        if (problems.Count == 0)
        {
            LogRecovered(logger);
        }
        report(_problems = problems);
    }

    private async Task<IReadOnlyList<NetworkProblem>> UpdateAsync(Client dataPlane, IReadOnlyList<EdgePort> ports, CancellationToken ct)
    {
        CallOptions Call() => new(deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
        for (int attempt = 1; ; attempt++)
        {
            DataPlaneTable current = await dataPlane.TableAsync(new(), Call());
            if (_settled is { } settled && settled.Ports == ports && settled.Table.Equals(current)
                && time.GetElapsedTime(settled.At) < StatsPeriod)
            {
                return [];
            }
            DataPlaneStats stats = await dataPlane.StatsAsync(new(), Call());
            var wanted = new EdgeTable(settings, clusterId, ports, current, stats);
            DataPlaneTable table = wanted.Table;
            if (!table.Equals(current))
            {
                try
                {
                    // With an explicit version, the data plane rejects this table if the user has applied one in the meantime.
                    table.Version++;
                    await dataPlane.ApplyAsync(new() { Table = table }, Call());
                    LogApplied(logger, table.Version);
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition && attempt < MaxAttempts)
                {
                    continue;
                }
            }

            List<NetworkProblem> problems = [.. wanted.Problems, .. _silent.Update(stats, time.GetUtcNow())];

            // Statistics are expensive, and matter only to draining backends and to problems.
            bool drains = table.Services.Any(static s => EdgeTable.IsOfCluster(s) && s.Backends.Any(static b => b.Drain));
            _settled = drains || problems.Count > 0 || _silent.Any ? null : (ports, table, time.GetTimestamp());
            return problems;
        }
    }

    private string Explain(Exception e) => e switch
    {
        RpcException { StatusCode: StatusCode.InvalidArgument or StatusCode.FailedPrecondition } rejected =>
            $"it rejected the cluster's published ports and keeps its previous table: {rejected.Status.Detail}",
        RpcException { StatusCode: StatusCode.DeadlineExceeded } =>
            $"it does not respond at {socket}, so its table may be outdated. Restart swarmd dataplane",
        RpcException failed =>
            $"cannot update its table at {socket}: "
            + (failed.Status.DebugException?.GetBaseException().Message ?? failed.StatusCode.ToString())
            + ". Start swarmd dataplane, or set --dataplane-socket to its socket",
        _ => $"cannot update its table at {socket}: {e.Message}",
    };

    [LoggerMessage(EventId = 7350, Level = LogLevel.Debug, Message = "Applied the published ports to the data plane as table {Version}")]
    private static partial void LogApplied(ILogger logger, ulong version);

    [LoggerMessage(EventId = 7351, Level = LogLevel.Warning, Message = "{Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    [LoggerMessage(EventId = 7352, Level = LogLevel.Information, Message = "The data plane balances all published ports again")]
    private static partial void LogRecovered(ILogger logger);
}

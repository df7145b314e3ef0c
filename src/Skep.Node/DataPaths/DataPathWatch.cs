using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging;
using Skep.Networking.Model;

namespace Skep.Node.DataPaths;

/// <summary>
/// Keeps the node's data path up to date. Once the node has one, a probe can only replace it: running tasks depend on it, and the cause of
/// a failed probe may be gone a moment later.
/// </summary>
/// <param name="read">Gathers the facts, given the address in use.</param>
/// <param name="acquire">Checks the machine and takes the data path; returns why that is not possible, or null.</param>
/// <param name="changed">Called with each new state.</param>
internal sealed partial class DataPathWatch(
    Func<IPAddress?, CancellationToken, Task<DataPathFacts>> read,
    Func<CancellationToken, Task<string?>> acquire,
    Action<DataPathState> changed,
    ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private volatile DataPathState _state = DataPathState.Unavailable("the node is starting");
    private string _reported = "";
    private IReadOnlyList<string> _failures = [];

    public DataPathState State => _state;

    public async Task RunAsync(TimeProvider time, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            await RefreshAsync(ct);
        }
    }

    /// <summary>Starts from the data path that the node had before a restart. Call it before the first probe.</summary>
    public void Resume(DataPathState state)
    {
        LogChosen(logger, state.Endpoint, state.Path!.Uplink, state.Path.Mtu);
        changed(_state = state);
    }

    /// <summary>Probes once. Calls must not overlap.</summary>
    public async Task RefreshAsync(CancellationToken ct)
    {
        DataPath? current = _state.Path;
        DataPathState next;
        try
        {
            DataPathFacts facts = await read(current?.Address, ct);
            foreach (string failure in facts.Failures.Except(_failures))
            {
                LogManagerIgnored(logger, failure);
            }
            _failures = facts.Failures;
            next = DataPathChoice.Choose(facts);
            if (current is { IsVpn: true } && next.Path is { IsVpn: false } plain && !IsChosenByFlag(facts, plain))
            {
                next = DataPathState.Unavailable(
                    $"the tunnels stay on the VPN's link {current.Uplink}, which is missing; restore it, or set --data-path-addr");
            }
            if (current is null && next.Path is not null && await acquire(ct) is { } why)
            {
                next = DataPathState.Unavailable(why);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NetworkInformationException or NodeStartException
            or System.Net.Sockets.SocketException)
        {
            // The details vary, and a label that changes restarts the session.
            Report(e.Message);
            next = DataPathState.Unavailable("probing the machine failed; see the node's log");
        }

        if (current is not null && next.Path is null)
        {
            Report(next.Why);
            return;
        }

        if (next == _state)
        {
            return;
        }

        (_state, _reported) = (next, "");
        if (next.Path is null)
        {
            LogNone(logger, next.IsIntended ? LogLevel.Debug : LogLevel.Information, next.Why);
        }
        else if (next.Path != current)
        {
            LogChosen(logger, next.Endpoint, next.Path.Uplink, next.Path.Mtu);
        }
        changed(next);
    }

    private static bool IsChosenByFlag(DataPathFacts facts, DataPath path) =>
        facts.Flag is not null && facts.LinkWith(path.Address) is not null;

    private void Report(string reason)
    {
        if (reason != _reported)
        {
            LogProbeFailed(logger, _reported = reason);
        }
    }

    [LoggerMessage(EventId = 7220, Level = LogLevel.Information, Message = "Data path: {Endpoint} through {Uplink}, MTU {Mtu}")]
    private static partial void LogChosen(ILogger logger, string endpoint, string uplink, int mtu);

    [LoggerMessage(EventId = 7221, Message = "No data path for overlay networks: {Reason}")]
    private static partial void LogNone(ILogger logger, LogLevel level, string reason);

    [LoggerMessage(EventId = 7222, Level = LogLevel.Warning, Message = "Checking the data path failed: {Reason}")]
    private static partial void LogProbeFailed(ILogger logger, string reason);

    [LoggerMessage(EventId = 7412, Level = LogLevel.Information, Message = "Choosing the data path without a manager's address: {Reason}")]
    private static partial void LogManagerIgnored(ILogger logger, string reason);
}

using System.Runtime.InteropServices;
using Skep.Agent;
using Skep.Node;

namespace Swarmd;

/// <summary>
/// Stops the daemon at SIGINT, SIGTERM or SIGUSR2. Unlike the command line library's handler, it remembers which signal it was.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>The process exits by then, even if it has not finished stopping. Stopping the tasks takes extra time.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private const int InterruptedExitCode = 130, TerminatedExitCode = 143;
    private const PosixSignal SigUsr2 = (PosixSignal)12;

    private static readonly TimeSpan SystemdTimeout = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stopping = new();
    private readonly PosixSignalRegistration[] _registrations;
    private int _signals;
    private volatile bool _isInterrupted, _isMachineStopping;

    public StopSignals() => _registrations =
        [.. ((PosixSignal[])[PosixSignal.SIGINT, PosixSignal.SIGTERM, SigUsr2]).Select(s => PosixSignalRegistration.Create(s, OnSignal))];

    public CancellationToken Token => _stopping.Token;

    /// <summary>Whether the daemon runs in a terminal. Ctrl+C shows one even if all streams are redirected.</summary>
    public bool IsInteractive() =>
        _isInterrupted || !Console.IsInputRedirected || !Console.IsOutputRedirected || !Console.IsErrorRedirected;

    /// <summary>Whether the whole machine is shutting down. It is known once <see cref="Token"/> is canceled.</summary>
    public bool IsMachineStopping() => _isMachineStopping;

    public void Dispose()
    {
        Array.ForEach(_registrations, static registration => registration.Dispose());
        _stopping.Dispose();
    }

    // systemd sends the same signal for a restart of the service as for a shutdown.
    private static async Task<bool> IsSystemdStoppingAsync()
    {
        using var timeout = new CancellationTokenSource(SystemdTimeout);
        try
        {
            return Directory.Exists("/run/systemd/system")
                && (await SystemCommand.TryAsync("systemctl", ["is-system-running"], timeout.Token)).Output == "stopping";
        }
        catch (Exception e) when (e is NodeStartException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"Warning: systemd did not say whether the machine is shutting down: {e.Message}");
            return false;
        }
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _isInterrupted |= signal.Signal == PosixSignal.SIGINT;
        if (Interlocked.Increment(ref _signals) == 1)
        {
            _ = StopAsync(signal.Signal);
        }
    }

    private async Task StopAsync(PosixSignal signal)
    {
        _isMachineStopping = signal == SigUsr2 || (signal == PosixSignal.SIGTERM && await IsSystemdStoppingAsync());
        _ = _stopping.CancelAsync();
        await Task.Delay(_isMachineStopping ? NodeAgent.MaxShutdownTime + Timeout : Timeout);
        Environment.Exit(_isInterrupted ? InterruptedExitCode : TerminatedExitCode);
    }
}

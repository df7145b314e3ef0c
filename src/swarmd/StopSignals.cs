using System.Runtime.InteropServices;

namespace Swarmd;

/// <summary>Stops the daemon at SIGINT or SIGTERM. Unlike the command line library's handler, it remembers which signal it was.</summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>The process exits by then, even if it has not finished stopping.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private const int InterruptedExitCode = 130, TerminatedExitCode = 143;

    private readonly CancellationTokenSource _stopping = new();
    private readonly PosixSignalRegistration[] _registrations;
    private volatile bool _isInterrupted;

    public StopSignals() =>
        _registrations =
            [PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop), PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop)];

    public CancellationToken Token => _stopping.Token;

    /// <summary>Whether the daemon runs in a terminal. Ctrl+C shows one even if all streams are redirected.</summary>
    public bool IsInteractive() =>
        _isInterrupted || !Console.IsInputRedirected || !Console.IsOutputRedirected || !Console.IsErrorRedirected;

    public void Dispose()
    {
        Array.ForEach(_registrations, static registration => registration.Dispose());
        _stopping.Dispose();
    }

    private void Stop(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _isInterrupted |= signal.Signal == PosixSignal.SIGINT;
        _ = _stopping.CancelAsync();
        _ = Task.Delay(Timeout).ContinueWith(
            _ => Environment.Exit(_isInterrupted ? InterruptedExitCode : TerminatedExitCode), TaskScheduler.Default);
    }
}

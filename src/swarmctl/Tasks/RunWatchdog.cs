using System.Diagnostics;

namespace Swarmctl.Tasks;

/// <summary>
/// Removes a <see cref="TemporaryService"/> if the command is killed: a shell waits on a pipe that closes with this process.
/// Unlike a lease, it leaves the program alone while the command is only suspended or disconnected.
/// </summary>
internal sealed class RunWatchdog : IDisposable
{
    private const string Shell = "/bin/sh";
    private const string Script = "exec >/dev/null 2>&1; trap '' HUP INT TERM; read -r line; exec \"$@\"";

    private readonly Process _shell;

    private RunWatchdog(Process shell) => _shell = shell;

    /// <summary>Starts to watch; null on a system without a shell.</summary>
    /// <param name="socket">How the command reaches the managers.</param>
    public static RunWatchdog? Start(string socket, string serviceId)
    {
        if (!File.Exists(Shell) || Environment.ProcessPath is not { } binary)
        {
            return null;
        }
        string[] swarmctl = Path.GetFileName(binary) == "dotnet" ? [binary, Environment.GetCommandLineArgs()[0]] : [binary];
        string[] arguments = ["-c", Script, "gui-watchdog", .. swarmctl, "--socket", socket, "service", "remove", serviceId];
        return new RunWatchdog(Process.Start(new ProcessStartInfo(Shell, arguments) { RedirectStandardInput = true })!);
    }

    /// <summary>Dismisses the shell.</summary>
    public void Dispose()
    {
        _shell.Kill();
        _shell.WaitForExit();
        _shell.Dispose();
    }
}

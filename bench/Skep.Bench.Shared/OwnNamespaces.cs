using System.Diagnostics;

namespace Skep.Bench.Shared;

/// <summary>Runs this program in a network namespace with only a loopback, and a PID namespace whose end stops all it started.</summary>
public static class OwnNamespaces
{
    /// <summary>The first argument of the program inside.</summary>
    public const string Flag = "--in-namespace";

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        string[] self = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
            : [Environment.ProcessPath!];

        // The shell stays as process 1, and reaps orphans.
        string[] init = ["sh", "-c", "ip link set lo up && \"$@\"; exit $?", "sh"];
        using var child = Process.Start("unshare", ["--net", "--pid", "--mount-proc", "--kill-child", .. init, .. self, Flag, .. args]);
        await child.WaitForExitAsync();
        return child.ExitCode;
    }
}

using System.Diagnostics;

namespace Skep.Architecture.Tests;

internal static class Bash
{
    /// <summary>Runs a script in a directory. Its <c>$0</c> is the repository's root.</summary>
    public static (int ExitCode, string Output) Run(string directory, string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", ["-euo", "pipefail", "-c", script, Repository.Root, .. arguments])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        };
        using Process bash = Process.Start(start)!;
        string output = bash.StandardOutput.ReadToEnd();
        bash.WaitForExit();
        return (bash.ExitCode, output);
    }
}

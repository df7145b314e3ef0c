using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Skep.Linux;
using Skep.Node.Traffic.Serving;

namespace Skep.Node.Traffic;

/// <summary>Starts traffic processes. They are the daemon's own program, which every release's upgrade installs.</summary>
internal static class TrafficLauncher
{
    private const string OwnProgram = "/proc/self/exe";

    // Other variables may contain credentials.
    private static readonly string[] InheritedVariables = ["DOTNET_", "LD_LIBRARY_PATH", "NO_COLOR", "OPENSSL_", "SSL_CERT_"];

    /// <summary>Identifies the binary that this daemon runs, even after it was replaced.</summary>
    public static string Build => $"{Api.SkepMark.Version} {FileStatus.Of(OwnProgram)?.Inode}";

    /// <summary>Starts a process, and completes with its exit code.</summary>
    /// <exception cref="IOException">It cannot be started.</exception>
    public static async Task<int> RunAsync(string stateDirectory, bool hasRouter, CancellationToken kill)
    {
        string program = FindProgram();
        var start = new ProcessStartInfo(program, [TrafficProgram.Command, stateDirectory])
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
        };
        foreach (string name in start.Environment.Keys.ToList())
        {
            if (!InheritedVariables.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
            {
                start.Environment.Remove(name);
            }
        }

        // .NET looks for a user's certificates there, and fails without a name.
        start.Environment["HOME"] = "/nonexistent";
        if (!hasRouter)
        {
            // DNS and the relay leave little garbage, and collecting it every 2 MiB keeps the process small. The number is hexadecimal.
            start.Environment["DOTNET_GCgen0MaxBudget"] = "200000";
        }
        try
        {
            using Process process = Process.Start(start)!;
            await using CancellationTokenRegistration killing = kill.Register(process.Kill);
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode;
        }
        catch (Win32Exception e)
        {
            throw new IOException($"cannot start {program}: {e.Message}", e);
        }
    }

    // Only a process of the same build understands this daemon's updates, and the file may have been replaced.
    private static string FindProgram()
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            return Path.Combine(AppContext.BaseDirectory, "swarmd");
        }
        return Environment.ProcessPath is { } path && FileStatus.Of(path)?.Inode == FileStatus.Of(OwnProgram)?.Inode ? path : OwnProgram;
    }
}

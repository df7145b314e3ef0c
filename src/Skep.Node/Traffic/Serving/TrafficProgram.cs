using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Skep.Node.StateFiles;

namespace Skep.Node.Traffic.Serving;

/// <summary>The entry point of the traffic process, which only the daemon starts.</summary>
public static partial class TrafficProgram
{
    /// <summary>The first argument of swarmd. The state directory follows.</summary>
    public const string Command = "serve-traffic";

    /// <param name="createLogs">Creates loggers that write as the daemon's do.</param>
    public static async Task<int> RunAsync(string stateDirectory, Func<LogLevel, ILoggerFactory> createLogs)
    {
        // Signals of the daemon's terminal are for the daemon, which decides whether this process ends.
        _ = NewSession();
        await File.WriteAllTextAsync("/proc/self/comm", "swarmd-traffic");
        using var server = new TrafficServer(stateDirectory, createLogs, TimeProvider.System);
        using var confinement = Confinement.Enter();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            server.Stop("it got SIGTERM");
        });
        Task running = server.RunAsync(confinement.WithCapabilityAsync, confinement.WhyRoot);
        await Task.WhenAny(running, server.Retired);
        await running.WaitAsync(TrafficServer.ExitTimeout);
        return 0;
    }

    /// <summary>Stops the traffic process of a node whose daemon has stopped.</summary>
    /// <returns>Whether there was one.</returns>
    /// <exception cref="NodeStartException">The daemon is running, and would start it again.</exception>
    public static async Task<bool> StopAsync(string stateDirectory, CancellationToken ct)
    {
        if (!Directory.Exists(stateDirectory))
        {
            throw new NodeStartException($"--state-dir {stateDirectory}: no such directory; specify the one of the node's daemon");
        }
        if (DaemonProcess.Find(stateDirectory) is { } daemon)
        {
            throw new NodeStartException($"swarmd (pid {daemon}) is running, and would start the traffic process again; stop it first");
        }
        using var held = StateLock.Take(stateDirectory);
        return await TrafficProcess.StopAsync(stateDirectory, TimeProvider.System, ct);
    }

    [LibraryImport("libc", EntryPoint = "setsid")]
    private static partial int NewSession();
}

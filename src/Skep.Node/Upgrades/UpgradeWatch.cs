using System.Diagnostics;
using Skep.Linux;
using Skep.Node.StateFiles;

namespace Skep.Node.Upgrades;

/// <summary>
/// The watchdog of an upgrade. It is a separate process that runs the previous binaries, so it can roll back however the new ones fail.
/// </summary>
public static class UpgradeWatch
{
    /// <summary>The first argument of its command line; the state directory, the daemon's binary and its flags follow.</summary>
    public const string Command = "watch-upgrade";

    // systemd sets this for services, and restarts them itself.
    private const string ServiceVariable = "INVOCATION_ID";

    private const int Kill = 9;
    private static readonly TimeSpan ServeWithin = TimeSpan.FromMinutes(2);

    // Longer than systemd waits before it starts the daemon again.
    private static readonly TimeSpan ReturnWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Starts the watchdog, if binaries are on trial and none is running.</summary>
    internal static void Start(string stateDirectory, string program)
    {
        var directory = new UpgradeDirectory(stateDirectory);
        if (directory.Trial is null || TakeLock(directory) is not { } free)
        {
            return;
        }

        free.Dispose();
        // Start it through a shell that exits immediately, so that no parent has to reap it.
        string[] arguments =
        [
            "-c", "\"$0\" \"$@\" &", Path.Combine(directory.Before, "swarmd"), Command, stateDirectory, program,
            .. Environment.GetCommandLineArgs()[1..],
        ];
        using var shell = Process.Start("/bin/sh", arguments);
        shell.WaitForExit();
    }

    /// <summary>
    /// Waits while the watchdog rolls back. systemd may start the daemon in the meantime, and the daemon must not read the upgrade state
    /// before the watchdog has recorded the failure.
    /// </summary>
    internal static async Task WaitForReturnAsync(UpgradeDirectory directory, TimeProvider time, CancellationToken ct)
    {
        while (directory.Why is not null)
        {
            using FileStream? free = TakeLock(directory);
            if (free is not null)
            {
                return;
            }

            await Task.Delay(Pause, time, ct);
        }
    }

    /// <summary>Waits until the new binaries are ready, or rolls back and restarts the daemon.</summary>
    /// <param name="arguments">The command line without its first argument.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var stateDirectory, var program, .. var flags])
        {
            return Fail($"{Command} is internal: swarmd starts it during an upgrade");
        }

        var directory = new UpgradeDirectory(stateDirectory);
        using FileStream? watching = TakeLock(directory);
        if (watching is null || directory.Trial is not { } request
            || await WhyNotAsync(directory, stateDirectory) is not { } why)
        {
            return 0;
        }

        NoteWhy(directory, why);
        new NodeBinaries(Path.GetDirectoryName(program)!).Replace(directory.Before);
        directory.Fail(request, why);
        await Console.Error.WriteLineAsync($"The new binaries did not become ready and were rolled back: {why}");
        await EndAsync(stateDirectory);
        return Environment.GetEnvironmentVariable(ServiceVariable) is null ? Fail(OwnProcess.Exec(program, flags)) : 0;
    }

    // A full disk must not prevent the rollback.
    private static void NoteWhy(UpgradeDirectory directory, string why)
    {
        try
        {
            directory.Explain(why);
        }
        catch (IOException e)
        {
            Console.Error.WriteLine($"Failed to record the reason for the rollback: {e.Message}");
        }
    }

    // Returns null once the new binaries are ready.
    private static async Task<string?> WhyNotAsync(UpgradeDirectory directory, string stateDirectory)
    {
        long began = Stopwatch.GetTimestamp(), seen = began;
        while (directory.Trial is not null)
        {
            if (directory.Why is { } output)
            {
                return output;
            }

            if (DaemonProcess.Find(stateDirectory) is not null)
            {
                seen = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(seen) > ReturnWithin)
            {
                return "its swarmd exited without an error message";
            }

            // A locked manager waits for an operator.
            if (directory.IsLocked)
            {
                began = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(began) > ServeWithin)
            {
                return $"no manager accepted the node within {ServeWithin.TotalMinutes:0} minutes of its start";
            }

            await Task.Delay(Pause);
        }

        return null;
    }

    // A daemon that reported a startup error is about to exit. One that was restarted with the previous binaries keeps running.
    private static async Task EndAsync(string stateDirectory)
    {
        long began = Stopwatch.GetTimestamp();
        while (DaemonProcess.Find(stateDirectory) is { } daemon && DaemonProcess.RunsReplacedBinary(daemon))
        {
            if (Stopwatch.GetElapsedTime(began) > TimeSpan.FromSeconds(1))
            {
                _ = Libc.Kill(daemon, Kill);
            }

            await Task.Delay(Pause);
        }
    }

    private static FileStream? TakeLock(UpgradeDirectory directory)
    {
        try
        {
            return new FileStream(directory.WatchLock, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            // Another watchdog is running.
            return null;
        }
    }

    private static int Fail(string why)
    {
        Console.Error.WriteLine("Error: " + why);
        return 1;
    }
}

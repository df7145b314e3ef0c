using System.Diagnostics;
using Skep.Linux;
using Skep.Node.StateFiles;

namespace Skep.Node.Upgrades;

/// <summary>
/// Watches over a daemon that starts with other programs. It is a process with the former programs, so it can put these back whatever is
/// wrong with the new ones.
/// </summary>
public static class UpgradeWatch
{
    /// <summary>The first word of its command line; the state directory, the daemon's program and its flags follow.</summary>
    public const string Command = "watch-upgrade";

    // systemd sets this for services, and starts them again itself.
    private const string ServiceVariable = "INVOCATION_ID";

    private const int Kill = 9;
    private static readonly TimeSpan ServeWithin = TimeSpan.FromMinutes(2);

    // Longer than systemd waits before it starts the daemon again.
    private static readonly TimeSpan ReturnWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Starts to watch, if programs are being tried and nobody watches yet.</summary>
    internal static void Start(string stateDirectory, string program)
    {
        var directory = new UpgradeDirectory(stateDirectory);
        if (directory.Trial is null || TakeLock(directory) is not { } free)
        {
            return;
        }

        free.Dispose();
        // By way of a shell that ends at once: the watcher is nobody's child, who would have to wait for it.
        string[] arguments =
        [
            "-c", "\"$0\" \"$@\" &", Path.Combine(directory.Before, "swarmd"), Command, stateDirectory, program,
            .. Environment.GetCommandLineArgs()[1..],
        ];
        using var shell = Process.Start("/bin/sh", arguments);
        shell.WaitForExit();
    }

    /// <summary>
    /// Waits while the watcher puts the former programs back. systemd may start the daemon in the middle of that, and the daemon must not
    /// read the upgrade's folder before the watcher has noted that the trial failed.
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

    /// <summary>Waits until the new programs serve, or puts the former ones back and has the daemon started with them.</summary>
    /// <param name="arguments">The command line without its first word.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var stateDirectory, var program, .. var flags])
        {
            return Fail($"{Command} is started by swarmd itself, when its programs are exchanged");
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
        await Console.Error.WriteLineAsync($"The new programs do not serve, and the former ones are back: {why}");
        await EndAsync(stateDirectory);
        return Environment.GetEnvironmentVariable(ServiceVariable) is null ? Fail(OwnProcess.GoOnAs(program, flags)) : 0;
    }

    // A full disk must not keep the former programs from coming back.
    private static void NoteWhy(UpgradeDirectory directory, string why)
    {
        try
        {
            directory.Explain(why);
        }
        catch (IOException e)
        {
            Console.Error.WriteLine($"The reason for going back cannot be noted: {e.Message}");
        }
    }

    // Null once the new programs serve.
    private static async Task<string?> WhyNotAsync(UpgradeDirectory directory, string stateDirectory)
    {
        long began = Stopwatch.GetTimestamp(), seen = began;
        while (directory.Trial is not null)
        {
            if (directory.Why is { } said)
            {
                return said;
            }

            if (DaemonProcess.Find(stateDirectory) is not null)
            {
                seen = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(seen) > ReturnWithin)
            {
                return "its swarmd ended without saying why";
            }

            // A locked manager waits for a person.
            if (directory.IsLocked)
            {
                began = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(began) > ServeWithin)
            {
                return $"no manager has accepted the node within {ServeWithin.TotalMinutes:0} minutes after its start";
            }

            await Task.Delay(Pause);
        }

        return null;
    }

    // A daemon that has said why it cannot start is about to end. One that was started with the former programs meanwhile stays.
    private static async Task EndAsync(string stateDirectory)
    {
        long began = Stopwatch.GetTimestamp();
        while (DaemonProcess.Find(stateDirectory) is { } daemon && DaemonProcess.RunsReplacedProgram(daemon))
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
            // Another one watches.
            return null;
        }
    }

    private static int Fail(string why)
    {
        Console.Error.WriteLine("Error: " + why);
        return 1;
    }
}

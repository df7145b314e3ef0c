using System.Diagnostics;

namespace Skep.Agent.Displays;

/// <summary>
/// Starts an X server beside a task, such as Xvnc. It runs as nobody, sees the display's folder as the place of all X servers' sockets, and
/// has a /tmp of its own. It goes on when the agent ends.
/// </summary>
internal static class OwnServer
{
    private const string PidFile = "pid";

    // Open to everybody, as nxagent demands. The folder above it is open to root only.
    private const UnixFileMode AsXServersHaveIt = UnixFileMode.StickyBit
        | UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    // The folder may lie in /tmp, so it is bound elsewhere before that is covered.
    private const string Script =
        """
        echo $$ > "$0/pid" && mount --bind "$0" /mnt && mount -t tmpfs -o mode=1777 tmpfs /tmp && mkdir /tmp/.X11-unix \
        && mount --move /mnt /tmp/.X11-unix \
        && exec setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs --inh-caps=-all "$@" >/dev/null 2>&1
        """;

    /// <summary>Whether the node has a program.</summary>
    public static bool Has(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(directory => directory.Length > 0 && File.Exists(Path.Combine(directory, program)));

    /// <param name="command">The server and its arguments.</param>
    /// <exception cref="IOException">It cannot be started; the message says why.</exception>
    /// <returns>The server's process, which the caller disposes.</returns>
    public static Process Start(string directory, params string[] command)
    {
        try
        {
            File.SetUnixFileMode(directory, AsXServersHaveIt);
            return Process.Start(
                new ProcessStartInfo(
                    "setsid", ["unshare", "--mount", "--propagation", "private", "/bin/sh", "-c", Script, directory, .. command])
                {
                    WorkingDirectory = "/",
                })!;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new IOException($"the task's display cannot be opened: {e.Message}", e);
        }
    }

    /// <summary>Ends the server of a folder, if one runs.</summary>
    public static void End(string directory)
    {
        string file = Path.Combine(directory, PidFile);
        if (File.Exists(file) && int.TryParse(File.ReadAllText(file), out int pid) && HasInPlace(pid, directory))
        {
            Run("kill", pid.ToString(System.Globalization.CultureInfo.InvariantCulture));
        }
    }

    // The number may have been given to another process since; only the server sees this folder as the place of all sockets. The task sees
    // it there, too, but has not this number.
    private static bool HasInPlace(int pid, string directory)
    {
        try
        {
            return File.ReadLines($"/proc/{pid}/mountinfo")
                .Any(line => line.Contains($"/{Path.GetFileName(directory)} {TaskDisplay.Target} ", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return false; // it has ended
        }
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
    }
}

using System.Diagnostics;

namespace Skep.Agent.Displays;

/// <summary>
/// Starts an X server, such as Xvnc, next to a task. It runs as the user nobody, with a private /tmp and the display's directory as its
/// socket directory. It keeps running when the agent exits.
/// </summary>
internal static class OwnServer
{
    private const string PidFile = "pid";

    // World-writable, as nxagent requires. Only root can enter the parent directory.
    private const UnixFileMode AsXServersHaveIt = UnixFileMode.StickyBit
        | UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    // The directory may be under /tmp, so it is bind-mounted elsewhere before /tmp is covered.
    private const string Script =
        """
        mount --bind "$0" /mnt && mount -t tmpfs -o mode=1777 tmpfs /tmp && mkdir /tmp/.X11-unix \
        && mount --move /mnt /tmp/.X11-unix \
        && exec setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs --inh-caps=-all "$@" >/dev/null 2>&1
        """;

    /// <summary>Whether an executable is installed on the node.</summary>
    public static bool Has(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(directory => directory.Length > 0 && File.Exists(Path.Combine(directory, program)));

    /// <param name="command">The server and its arguments.</param>
    /// <exception cref="IOException">It cannot be started; the message says why.</exception>
    /// <returns>The server's process, which the caller disposes.</returns>
    public static Process Start(string directory, params string[] command) =>
        Start(directory, ["/bin/sh", "-c", $"echo $$ > \"$0/{PidFile}\" && {Script}"], command);

    /// <summary>Starts a client of a server in the same way. It can signal no other process, and ends with the server.</summary>
    /// <inheritdoc cref="Start(string, string[])"/>
    public static Process StartClient(string directory, params string[] command) =>
        Start(directory, ["--pid", "--net", "--fork", "/bin/sh", "-c", Script], command);

    private static Process Start(string directory, string[] shell, string[] command)
    {
        try
        {
            File.SetUnixFileMode(directory, AsXServersHaveIt);
            return Process.Start(
                new ProcessStartInfo(
                    "setsid", ["unshare", "--mount", "--propagation", "private", .. shell, directory, .. command])
                {
                    WorkingDirectory = "/",
                })!;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new IOException($"the task's display cannot be opened: {e.Message}", e);
        }
    }

    /// <summary>Stops the server of a directory, if one is running.</summary>
    public static void End(string directory)
    {
        string file = Path.Combine(directory, PidFile);
        if (File.Exists(file) && int.TryParse(File.ReadAllText(file), out int pid) && HasInPlace(pid, directory))
        {
            Run("kill", pid.ToString(System.Globalization.CultureInfo.InvariantCulture));
        }
    }

    // The pid may have been reused. Only the server and the task see this directory as their socket directory, and the task cannot have
    // this pid.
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

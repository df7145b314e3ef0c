using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarmctl.DataPlane.Demo;

/// <summary>Network namespaces for this process only; disposing this object removes them.</summary>
internal sealed partial class Namespaces : IDisposable
{
    private const int CloneNewNet = 0x40000000;
    private readonly List<string> _names = [];

    /// <summary>Creates a namespace.</summary>
    /// <exception cref="UserException">The namespace cannot be created.</exception>
    public string Add(string name)
    {
        string full = $"skep-demo-{Environment.ProcessId}-{name}";
        Ip($"netns add {full}");
        _names.Add(full);
        Ip($"-n {full} link set lo up");
        return full;
    }

    /// <summary>Runs the program ip; spaces separate the arguments.</summary>
    /// <exception cref="UserException">The program fails.</exception>
    public static void Ip(string arguments) => Run("ip", arguments.Split(' '));

    /// <summary>Runs a shell command in a namespace.</summary>
    /// <exception cref="UserException">The command fails.</exception>
    public static void Shell(string name, string line) => Run("ip", ["netns", "exec", name, "sh", "-c", line]);

    /// <summary>Runs an action on a thread inside a namespace; sockets that it opens belong to the namespace.</summary>
    public static Thread Start(string name, Action action)
    {
        var thread = new Thread(() =>
        {
            using SafeFileHandle file = File.OpenHandle($"/var/run/netns/{name}");
            if (SetNamespace((int)file.DangerousGetHandle(), CloneNewNet) == 0)
            {
                action();
            }
        })
        { IsBackground = true };
        thread.Start();
        return thread;
    }

    public void Dispose()
    {
        foreach (string name in _names)
        {
            try
            {
                Ip($"netns del {name}");
            }
            catch (UserException)
            {
                // Removes as much as possible.
            }
        }
    }

    private static void Run(string program, string[] arguments)
    {
        try
        {
            using Process process =
                Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
            string error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                throw new UserException($"{program} {string.Join(' ', arguments)}: {error.Trim()}");
            }
        }
        catch (Win32Exception e)
        {
            throw new UserException($"{program} cannot be run (Debian: iproute2): {e.Message}");
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int fd, int kind);
}

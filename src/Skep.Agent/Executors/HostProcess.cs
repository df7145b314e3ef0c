using System.Runtime.InteropServices;
using Skep.Agent.Executors.Process;

namespace Skep.Agent.Executors;

/// <summary>Host processes, by pid.</summary>
internal static partial class HostProcess
{
    /// <summary>Sends a signal by name or number. Does nothing if the process has exited or the signal is unknown.</summary>
    public static void Signal(int pid, string signal)
    {
        if (Signals.Parse(signal) is { } number)
        {
            _ = Kill(pid, number);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}

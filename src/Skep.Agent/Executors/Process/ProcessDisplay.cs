using Skep.Agent.Displays;
using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>Gives a process its display: a directory in its private view of the file system, and two variables.</summary>
internal static class ProcessDisplay
{
    // The directory that X servers create at startup.
    private const UnixFileMode TargetMode = UnixFileMode.StickyBit
        | UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <exception cref="TaskRejectedException">This node's processes have no private view of the file system.</exception>
    public static StartRequest AddTo(StartRequest request, TaskDisplay display)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new TaskRejectedException("display: this node's swarmd must run as root to give a process task a display");
        }

        if (!Directory.Exists(TaskDisplay.Target))
        {
            Directory.CreateDirectory(TaskDisplay.Target);
            File.SetUnixFileMode(TaskDisplay.Target, TargetMode);
        }

        return request with
        {
            Env = [.. request.Env, .. display.Environment],
            Mounts = [.. request.Mounts, new TaskMount(display.Directory, TaskDisplay.Target, ReadOnly: true, Recursive: false, 0, 0)],
        };
    }
}

using Skep.Supervisor.Native;

namespace Skep.Supervisor.Spawning;

/// <summary>
/// The named pipes for a task's stdout and stderr. The task's descriptor is also open for reading. So if the supervisor is gone, a write
/// waits for space in the pipe instead of failing because there is no reader.
/// </summary>
internal static class Pipes
{
    public static string? Make(
        string directory, uint uid, uint gid, out int outRead, out int errRead, out int outWrite, out int errWrite)
    {
        errRead = errWrite = -1;
        return Make(directory + "/out", uid, gid, out outRead, out outWrite)
            ?? Make(directory + "/err", uid, gid, out errRead, out errWrite);
    }

    /// <summary>Opens an existing pipe for reading; -1 if that fails.</summary>
    public static int OpenToRead(string path) =>
        Libc.Open(path, Consts.OpenReadOnly | Consts.OpenNonBlock | Consts.OpenCloseOnExec);

    public static void Close(params ReadOnlySpan<int> descriptors)
    {
        foreach (int fd in descriptors)
        {
            if (fd >= 0)
            {
                _ = Libc.Close(fd);
            }
        }
    }

    private static string? Make(string path, uint uid, uint gid, out int read, out int write)
    {
        read = write = -1;
        if (Libc.MkFifo(path, 0x180) != 0
            || (read = OpenToRead(path)) < 0
            || (write = Libc.Open(path, Consts.OpenReadWrite | Consts.OpenCloseOnExec)) < 0
            // So that the task can open /dev/stdout.
            || (Libc.GetEUid() == 0 && Libc.FChOwn(write, uid, gid) != 0))
        {
            return $"cannot create the pipe {path}: {Libc.Describe(Libc.LastError)}";
        }
        return null;
    }
}

using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Files;

/// <summary>
/// The directories for tasks. Permanent files (logs, exit statuses) are in the state directory. Files that are useless after a restart of
/// the machine (states, pipes) are on a tmpfs if there is one: with thousands of files, creating and removing one on a disk takes
/// milliseconds.
/// </summary>
/// <param name="Disk">The directory for permanent files.</param>
/// <param name="Run">The directory for the others; the same as <paramref name="Disk"/> without a tmpfs.</param>
internal sealed record NodeDirectories(string Disk, string Run)
{
    private const ulong TmpfsMagic = 0x01021994;
    private const uint OwnerOnly = 0x1C0;

    /// <param name="name">The name that distinguishes this node from others on the machine.</param>
    public static NodeDirectories Open(string disk, string name)
    {
        Make(disk);
        foreach (string tmpfs in NodeName.Tmpfs)
        {
            string run = tmpfs + "/" + name;
            if (Libc.FileSystemOf(tmpfs) == TmpfsMagic && (Libc.MkDir(run, OwnerOnly) == 0 || IsOurs(run)))
            {
                return new NodeDirectories(disk, run);
            }
        }
        return new NodeDirectories(disk, disk);
    }

    public string DiskOf(string taskId) => Disk + "/" + taskId;

    public string RunOf(string taskId) => Run + "/" + taskId;

    /// <summary>Creates a directory that only its owner can enter; succeeds if it exists.</summary>
    public static bool Make(string directory) => Libc.MkDir(directory, OwnerOnly) == 0 || Libc.LastError == Consts.ErrExists;

    /// <summary>The ids of all tasks with files in one of the directories.</summary>
    public IReadOnlyCollection<string> TaskIds()
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        foreach (string parent in (string[])[Disk, Run])
        {
            foreach (string directory in Directory.GetDirectories(parent))
            {
                ids.Add(Path.GetFileName(directory));
            }
        }
        return ids;
    }

    /// <summary>Removes the directory on the tmpfs if it contains no task.</summary>
    public void Leave()
    {
        if (Run != Disk)
        {
            _ = Libc.RmDir(Run);
        }
    }

    // Everybody can write to /dev/shm. If another user has created the directory, or if it is a symbolic link, it is not used.
    private static bool IsOurs(string directory)
    {
        int fd = Libc.Open(directory, Consts.OpenReadOnly | Consts.OpenDirectory | Consts.OpenNoFollow | Consts.OpenCloseOnExec);
        if (fd < 0)
        {
            return false;
        }
        bool ours = Libc.FChMod(fd, OwnerOnly) == 0 && Libc.OwnerOf(fd) == Libc.GetEUid();
        _ = Libc.Close(fd);
        return ours;
    }
}

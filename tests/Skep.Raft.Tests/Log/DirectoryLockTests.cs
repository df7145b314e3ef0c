using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Skep.Raft.Log;

namespace Skep.Raft.Tests.Log;

public sealed class DirectoryLockTests
{
    [Fact]
    public void A_copy_that_a_starting_process_has_does_not_hold_it()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-lock-");
        var held = DirectoryLock.Take(directory.FullName);
        string own = Directory.GetFileSystemEntries("/proc/self/fd")
            .Single(fd => new FileInfo(fd).LinkTarget == Path.Combine(directory.FullName, "lock"));
        using var copy = new SafeFileHandle(Dup(int.Parse(Path.GetFileName(own), CultureInfo.InvariantCulture)), ownsHandle: true);

        Assert.Throws<LogLockedException>(() => DirectoryLock.Take(directory.FullName));
        held.Dispose();
        DirectoryLock.Take(directory.FullName).Dispose();
        directory.Delete(recursive: true);
    }

    [DllImport("libc", EntryPoint = "dup")]
    private static extern int Dup(int fd);
}

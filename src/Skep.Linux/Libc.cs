using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>
/// Linux system calls through libc, for what .NET lacks or offers with weaker guarantees: FileStream.Flush(true) is fsync, directories
/// cannot be synced, and RandomAccess hides the errno.
/// </summary>
public static unsafe partial class Libc
{
    public const int EPERM = 1;
    public const int ENOENT = 2;
    public const int ESRCH = 3;
    public const int EINTR = 4;
    public const int EIO = 5;
    public const int EAGAIN = 11;
    public const int EACCES = 13;
    public const int EBUSY = 16;
    public const int EEXIST = 17;
    public const int ENOTDIR = 20;
    public const int EINVAL = 22;
    public const int EFBIG = 27;
    public const int ENOSPC = 28;
    public const int ENOSYS = 38;
    public const int EOPNOTSUPP = 95;
    public const int EAFNOSUPPORT = 97;
    public const int ENOBUFS = 105;
    public const int EDQUOT = 122;

    public const int OpenReadOnlyCloseOnExec = 0x80000;
    public const int OpenReadWriteCreateCloseOnExec = 0x80000 | 0x40 | 2;
    public static readonly int OpenWriteDirectCloseOnExec = 0x80000 | (IsArm64 ? 0x10000 : 0x4000) | 1;
    public static readonly int OpenWriteDirectSyncCloseOnExec = OpenWriteDirectCloseOnExec | 0x1000;

    /// <summary>O_TMPFILE: creates an unnamed file in a directory, which is deleted when it is closed.</summary>
    public static readonly int OpenNamelessCloseOnExec = 0x400000 | (IsArm64 ? 0x4000 : 0x10000) | 0x80000 | 2;

    // It swaps the values of O_DIRECT and O_DIRECTORY.
    private static bool IsArm64 => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    public const int ModeOwnerOnly = 0x180;
    public const int LockExclusive = 2;
    public const int LockExclusiveNonBlocking = LockExclusive | 4;
    public const int Unlock = 8;

    private const int CurrentDirectory = -100;
    private const int AsEffectiveUser = 0x200;

    // Files.

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags, int mode = 0);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int fd);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(int fd, void* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    public static partial nint Write(int fd, void* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "pwrite", SetLastError = true)]
    public static partial nint WriteAt(SafeHandle fd, byte* data, nuint count, long offset);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    public static partial int Sync(int fd);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int DataSync(SafeHandle fd);

    [LibraryImport("libc", EntryPoint = "ftruncate", SetLastError = true)]
    public static partial int Truncate(SafeHandle fd, long length);

    /// <summary>Returns the error instead of setting it.</summary>
    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    public static partial int Allocate(SafeHandle fd, long offset, long length);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    public static partial int Lock(SafeHandle fd, int operation);

    [LibraryImport("libc", EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    [LibraryImport("libc", EntryPoint = "unlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unlink(string path);

    /// <summary>Checks the effective user's access to a file, without modifying it.</summary>
    public static int Access(string path, int mode) => AccessAt(CurrentDirectory, path, mode, AsEffectiveUser);

    [LibraryImport("libc", EntryPoint = "faccessat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int AccessAt(int directory, string path, int mode, int flags);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int StatX(int directory, string path, int flags, uint mask, ref byte status);

    /// <summary>Changes the owner and the group of a file; an ID of uint.MaxValue leaves it unchanged.</summary>
    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int ChangeOwner(string path, uint user, uint group);

    // Waiting.

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    public static partial int Poll(PollFd* descriptors, nuint count, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventFd(uint value, int flags);

    // Sockets and devices.

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    public static partial int Socket(int domain, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "bind", SetLastError = true)]
    public static partial int Bind(int fd, void* address, uint length);

    [LibraryImport("libc", EntryPoint = "setsockopt", SetLastError = true)]
    public static partial int SetSockOpt(int fd, int level, int name, void* value, uint length);

    [LibraryImport("libc", EntryPoint = "getsockopt", SetLastError = true)]
    public static partial int GetSockOpt(int fd, int level, int name, void* value, uint* length);

    [LibraryImport("libc", EntryPoint = "sendto", SetLastError = true)]
    public static partial nint SendTo(int fd, void* buffer, nuint length, int flags, void* address, uint addressLength);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    public static partial int IoCtl(int fd, nuint request, void* argument);

    // Processes.

    /// <summary>Replaces the process image; returns only on failure.</summary>
    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Execute(string path, nint* arguments);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    public static partial int Kill(int process, int signal);

    // Memory and threads.

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    public static partial void* MMap(void* address, nuint length, int protection, int flags, int fd, nint offset);

    [LibraryImport("libc", EntryPoint = "munmap", SetLastError = true)]
    public static partial int MUnmap(void* address, nuint length);

    [LibraryImport("libc", EntryPoint = "madvise", SetLastError = true)]
    public static partial int MAdvise(void* address, nuint length, int advice);

    [LibraryImport("libc", EntryPoint = "sched_setaffinity", SetLastError = true)]
    public static partial int SetAffinity(int thread, nuint maskBytes, void* mask);

    /// <summary>Invokes a system call that has no libc wrapper.</summary>
    // Variadic in C, but the calling convention is the same on all supported architectures.
    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    public static partial nint SysCall(nint number, nint first, void* second, nint third);

    /// <summary>Creates an exception for the last failed call, naming the operation.</summary>
    public static IOException Failed(string what) => Failed(what, Marshal.GetLastPInvokeError());

    /// <summary>The same, for a saved errno.</summary>
    public static IOException Failed(string what, int error) =>
        new($"{what}: {Marshal.GetPInvokeErrorMessage(error)} (errno {error})", hresult: error);

    /// <summary>Creates an exception for the last failed call, naming the call and the file.</summary>
    public static DiskException Error(string call, string path)
    {
        int errno = Marshal.GetLastPInvokeError();
        return new DiskException(call, path, errno, Marshal.GetPInvokeErrorMessage(errno));
    }
}

/// <summary>struct pollfd: the requested and the returned events.</summary>
[StructLayout(LayoutKind.Sequential)]
public struct PollFd
{
    public int Descriptor;
    public short Events;
    public short Result;
}

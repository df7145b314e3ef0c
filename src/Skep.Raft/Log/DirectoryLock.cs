using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>Restricts a directory to one open log. The kernel releases the lock when the process dies.</summary>
internal sealed class DirectoryLock : IDisposable
{
    private const string Name = "lock";

    private readonly SafeFileHandle _handle;

    private DirectoryLock(SafeFileHandle handle) => _handle = handle;

    /// <summary>Takes the lock, or fails immediately and names its holder.</summary>
    public static DirectoryLock Take(string directory)
    {
        string path = Path.Combine(directory, Name);

        // Not by .NET's own open, which takes a lock of its own on every file.
        int fd = Libc.Open(path, Libc.OpenReadWriteCreateCloseOnExec, Libc.ModeOwnerOnly);
        if (fd < 0)
        {
            throw Libc.Error("open", path);
        }

        var handle = new SafeFileHandle(fd, ownsHandle: true);
        if (Libc.Lock(handle, Libc.LockExclusiveNonBlocking) != 0)
        {
            DiskException error = Libc.Error("flock", path);
            using (handle)
            {
                throw error.Errno == Libc.EAGAIN ? new LogLockedException(directory, Holder(handle)) : error;
            }
        }

        // Only informational: a full disk is no reason to refuse the lock.
        try
        {
            RandomAccess.SetLength(handle, 0);
            RandomAccess.Write(handle, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture)), 0);
        }
        catch (IOException)
        {
        }

        return new DirectoryLock(handle);
    }

    /// <summary>
    /// Unlocks explicitly: a child process that is being started shares the descriptor, and so the lock, until it calls exec.
    /// </summary>
    public void Dispose()
    {
        if (!_handle.IsClosed)
        {
            _ = Libc.Lock(_handle, Libc.Unlock);
        }

        _handle.Dispose();
    }

    private static string Holder(SafeFileHandle handle)
    {
        Span<byte> text = stackalloc byte[20];
        int read = RandomAccess.Read(handle, text, 0);
        return read > 0 ? $"process {Encoding.ASCII.GetString(text[..read])}" : "another process";
    }
}

using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>Keeps a folder to one log at a time; the kernel lets go of it when the process dies, however it dies.</summary>
internal sealed class DirectoryLock : IDisposable
{
    private const string Name = "lock";

    private readonly SafeFileHandle _handle;

    private DirectoryLock(SafeFileHandle handle) => _handle = handle;

    /// <summary>Takes the lock or refuses at once, naming who has it.</summary>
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

        // Only a help for people: a full disk is no reason to refuse the lock.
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
    /// Lets go by saying so: a process that is just being started has a copy of the file until it runs its own program, and
    /// with it the lock.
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

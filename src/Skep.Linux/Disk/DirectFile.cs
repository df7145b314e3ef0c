using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Linux;

/// <summary>A file opened for direct I/O (O_DIRECT, open(2)): only whole blocks, from block-aligned memory.</summary>
internal static unsafe class DirectFile
{
    public const int BlockSizeBytes = 4096;

    /// <summary>Reopens an open file.</summary>
    /// <param name="file">The file descriptor; the path may have changed.</param>
    /// <param name="isSynced">Whether a write is durable when the call returns (O_DSYNC).</param>
    /// <returns>null if the file system does not support direct I/O.</returns>
    public static SafeFileHandle? TryOpen(SafeFileHandle file, bool isSynced)
    {
        int fd = Libc.Open(
            $"/proc/self/fd/{file.DangerousGetHandle()}",
            isSynced ? Libc.OpenWriteDirectSyncCloseOnExec : Libc.OpenWriteDirectCloseOnExec,
            0);
        return fd < 0 ? null : new SafeFileHandle(fd, ownsHandle: true);
    }

    /// <summary>Writes whole blocks.</summary>
    /// <returns>false if the file system rejects the write.</returns>
    /// <exception cref="DiskException">The disk failed.</exception>
    public static bool TryWrite(SafeFileHandle file, string path, long offset, byte* data, int sizeBytes)
    {
        for (int done = 0; done < sizeBytes;)
        {
            nint written = Libc.WriteAt(file, data + done, (nuint)(sizeBytes - done), offset + done);
            if (written >= BlockSizeBytes)
            {
                done += (int)written / BlockSizeBytes * BlockSizeBytes;
            }
            else if (written >= 0 || Marshal.GetLastPInvokeError() == Libc.EINVAL)
            {
                return false;
            }
            else if (Marshal.GetLastPInvokeError() != Libc.EINTR)
            {
                throw Libc.Error("write", path);
            }
        }

        return true;
    }
}

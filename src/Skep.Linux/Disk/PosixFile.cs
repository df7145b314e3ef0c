using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Linux;

/// <summary>A file that is accessed only through its handle. .NET needs a stream to set the mode on creation.</summary>
internal sealed class PosixFile(FileStream stream, string path) : IDiskFile
{
    private readonly SafeFileHandle _handle = stream.SafeFileHandle;
    private DirectWriter? _direct;
    private bool _hasTriedDirect;

    public long LengthBytes => RandomAccess.GetLength(_handle);

    public int Read(long offset, Span<byte> buffer)
    {
        int total = 0;
        while (total < buffer.Length)
        {
            int read = RandomAccess.Read(_handle, buffer[total..], offset + total);
            if (read == 0)
            {
                break;
            }

            total += read;
        }

        return total;
    }

    public unsafe void Write(long offset, ReadOnlySpan<byte> data)
    {
        fixed (byte* start = data)
        {
            int done = 0;
            while (done < data.Length)
            {
                nint written = Libc.WriteAt(_handle, start + done, (nuint)(data.Length - done), offset + done);
                if (written > 0)
                {
                    done += (int)written;
                }
                else if (Marshal.GetLastPInvokeError() != Libc.EINTR)
                {
                    throw Libc.Error("write", path);
                }
            }
        }
    }

    public bool Append(long offset, ReadOnlySpan<byte> data)
    {
        if (!_hasTriedDirect)
        {
            _hasTriedDirect = true;
            _direct = DirectWriter.TryOpen(_handle, path);
        }

        if (_direct?.TryWrite(offset, data) == true)
        {
            return true;
        }

        Write(offset, data);
        return false;
    }

    public void Sync()
    {
        if (Libc.DataSync(_handle) != 0)
        {
            throw Libc.Error("fdatasync", path);
        }
    }

    public void Truncate(long lengthBytes)
    {
        // A truncated file is only read afterward, never appended to.
        _direct?.Dispose();
        _direct = null;
        if (Libc.Truncate(_handle, lengthBytes) != 0)
        {
            throw Libc.Error("ftruncate", path);
        }
    }

    /// <summary>
    /// Preallocates space by writing zeros. Unlike with unwritten extents, a later sync then writes only data, no metadata.
    /// </summary>
    /// <param name="rest">Called between small chunks, so that a commit's sync waits for at most one of them.</param>
    public unsafe void Fill(long sizeBytes, Action? rest)
    {
        const int PieceSizeBytes = 128 * 1024;
        const int SyncEveryBytes = 1024 * 1024;
        int errno = Libc.Allocate(_handle, 0, sizeBytes);
        if (errno is not (0 or Libc.EOPNOTSUPP or Libc.ENOSYS))
        {
            throw new DiskException("fallocate", path, errno, Marshal.GetPInvokeErrorMessage(errno));
        }

        using SafeFileHandle? direct = DirectFile.TryOpen(_handle, isSynced: false);
        byte* zeros = (byte*)NativeMemory.AlignedAlloc(PieceSizeBytes, DirectFile.BlockSizeBytes);
        try
        {
            NativeMemory.Clear(zeros, PieceSizeBytes);
            for (long offset = 0; offset < sizeBytes; offset += PieceSizeBytes)
            {
                int size = (int)Math.Min(PieceSizeBytes, sizeBytes - offset);
                if (direct is null || size % DirectFile.BlockSizeBytes != 0 || !DirectFile.TryWrite(direct, path, offset, zeros, size))
                {
                    Write(offset, new ReadOnlySpan<byte>(zeros, size));
                    if ((offset + size) % SyncEveryBytes == 0)
                    {
                        Sync();
                    }
                }

                rest?.Invoke();
            }
        }
        finally
        {
            NativeMemory.AlignedFree(zeros);
        }

        Sync();
    }

    public void Dispose()
    {
        _direct?.Dispose();
        stream.Dispose();
    }
}

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Linux;

/// <summary>
/// Appends and syncs in one system call. A write followed by fdatasync(2) would also allocate, dirty and look up a page, and wait twice.
/// Direct I/O needs whole blocks, so the last partial block is buffered and rewritten with the next append.
/// </summary>
internal sealed unsafe class DirectWriter : IDisposable
{
    private const int BufferSizeBytes = 256 * 1024;

    private readonly SafeFileHandle _file;
    private readonly SafeFileHandle _direct;
    private readonly string _path;
    private readonly byte* _buffer = (byte*)NativeMemory.AlignedAlloc(BufferSizeBytes, DirectFile.BlockSizeBytes);

    /// <summary>The end offset of the data whose last block is at the start of the buffer; -1 if there is none.</summary>
    private long _end = -1;

    private DirectWriter(SafeFileHandle file, SafeFileHandle direct, string path) => (_file, _direct, _path) = (file, direct, path);

    /// <returns>null if the file system does not support direct I/O.</returns>
    public static DirectWriter? TryOpen(SafeFileHandle file, string path) =>
        DirectFile.TryOpen(file, isSynced: true) is { } direct ? new DirectWriter(file, direct, path) : null;

    /// <summary>Appends data durably. The rest of the file must be zeros.</summary>
    /// <returns>false if the data is too large or the file system rejects it; the caller must then use a buffered write.</returns>
    /// <exception cref="DiskException">The disk failed.</exception>
    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        int before = (int)(offset % DirectFile.BlockSizeBytes);
        int size = (before + data.Length + DirectFile.BlockSizeBytes - 1) & ~(DirectFile.BlockSizeBytes - 1);
        bool isKept = _end == offset;
        _end = -1;
        if (size > BufferSizeBytes)
        {
            return false;
        }

        var buffer = new Span<byte>(_buffer, size);
        if (!isKept && before > 0 && RandomAccess.Read(_file, buffer[..before], offset - before) != before)
        {
            // Rewriting the block without its earlier content would destroy earlier records.
            return false;
        }

        data.CopyTo(buffer[before..]);
        buffer[(before + data.Length)..].Clear();
        if (!DirectFile.TryWrite(_direct, _path, offset - before, _buffer, size))
        {
            return false;
        }

        buffer[^DirectFile.BlockSizeBytes..].CopyTo(buffer);
        _end = offset + data.Length;
        return true;
    }

    public void Dispose()
    {
        _direct.Dispose();
        NativeMemory.AlignedFree(_buffer);
    }
}

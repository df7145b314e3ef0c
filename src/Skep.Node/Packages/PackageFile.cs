using System.Security.Cryptography;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>Writes a package file, and aborts as soon as it is too large or the disk too full.</summary>
internal sealed class PackageFile(FileStream file, string directory) : Stream
{
    /// <summary>The largest file.</summary>
    public const long MaxBytes = 512L * 1024 * 1024;

    /// <summary>The space that must stay free: a manager with a full disk cannot write its log.</summary>
    public const long ReserveBytes = 256L * 1024 * 1024;

    private const long CheckEveryBytes = 8L * 1024 * 1024;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _written;
    private long _checkAt;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => _written;

    public override long Position { get => _written; set => throw new NotSupportedException(); }

    /// <summary>The SHA-256 of what was written, in lower-case hex.</summary>
    public string Digest => Convert.ToHexStringLower(_hash.GetCurrentHash());

    /// <summary>Rejects a file that does not fit.</summary>
    /// <param name="written">The number of bytes already written.</param>
    /// <param name="size">The total size, as far as it is known.</param>
    /// <exception cref="PackageException">It is too large, or the disk too full.</exception>
    public static void CheckFreeSpace(string directory, long written, long size)
    {
        if (size > MaxBytes)
        {
            throw new PackageException(
                StatusCode.ResourceExhausted, $"the package exceeds the limit of {MaxBytes >> 20} MiB; is it the right file?");
        }

        long free = new DriveInfo(directory).AvailableFreeSpace;
        long needed = size - written + ReserveBytes;
        if (free < needed)
        {
            throw new PackageException(
                StatusCode.ResourceExhausted,
                $"the disk of {directory} has {free >> 20} MiB free, but the package needs {needed >> 20} MiB, including a reserve of "
                + $"{ReserveBytes >> 20} MiB; free up space on this manager");
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        Account(buffer);
        file.Write(buffer);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Account(buffer.Span);
        return file.WriteAsync(buffer, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => file.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _hash.Dispose();
        }

        base.Dispose(disposing);
    }

    private void Account(ReadOnlySpan<byte> next)
    {
        long size = _written + next.Length;
        if (size > MaxBytes || size > _checkAt)
        {
            CheckFreeSpace(directory, _written, size);
            _checkAt = size + CheckEveryBytes;
        }

        _hash.AppendData(next);
        _written = size;
    }
}

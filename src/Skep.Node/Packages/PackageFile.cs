using System.Security.Cryptography;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>Writes a package's file, and ends that as soon as it is too large or the disk too full.</summary>
internal sealed class PackageFile(FileStream file, string directory) : Stream
{
    /// <summary>The largest file.</summary>
    public const long MaxBytes = 512L * 1024 * 1024;

    /// <summary>What stays free: a manager whose disk is full cannot write its log.</summary>
    public const long ReserveBytes = 256L * 1024 * 1024;

    private const long LookEveryBytes = 8L * 1024 * 1024;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _written;
    private long _lookAt;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => _written;

    public override long Position { get => _written; set => throw new NotSupportedException(); }

    /// <summary>The SHA-256 of what was written, in lower-case hex.</summary>
    public string Digest => Convert.ToHexStringLower(_hash.GetCurrentHash());

    /// <summary>Refuses a file that there is no room for.</summary>
    /// <param name="directory">Where it is to lie.</param>
    /// <param name="written">How much of it is there already.</param>
    /// <param name="size">What it will have, as far as known.</param>
    /// <exception cref="PackageException">It is too large, or the disk too full.</exception>
    public static void CheckRoom(string directory, long written, long size)
    {
        if (size > MaxBytes)
        {
            throw new PackageException(
                StatusCode.ResourceExhausted, $"a package has at most {MaxBytes >> 20} MiB, and this one has more; is it the right file?");
        }

        long free = new DriveInfo(directory).AvailableFreeSpace;
        long needed = size - written + ReserveBytes;
        if (free < needed)
        {
            throw new PackageException(
                StatusCode.ResourceExhausted,
                $"the disk with {directory} has {free >> 20} MiB free, and the package needs {needed >> 20} MiB there, of which "
                + $"{ReserveBytes >> 20} MiB stay free; make room on this manager");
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
        if (size > MaxBytes || size > _lookAt)
        {
            CheckRoom(directory, _written, size);
            _lookAt = size + LookEveryBytes;
        }

        _hash.AppendData(next);
        _written = size;
    }
}

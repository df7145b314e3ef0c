using System.Buffers.Binary;
using Google.Protobuf;
using Skep.Linux;

namespace Skep.Manager.Images;

/// <summary>
/// A blob's file, which is verified while it is written or read. It is a Zstandard stream after a skippable frame with the size of the
/// content, so <c>zstd -d</c> reads it. All methods block.
/// </summary>
internal sealed class BlobFile : IDisposable
{
    private const int HeaderBytes = 16;
    private const int ChunkBytes = 256 * 1024;

    // One sync of a whole large blob would delay the syncs of the Raft log.
    private const int SyncBytes = 16 << 20;

    private readonly FileStream _file;
    private readonly BlobVerifier _verifier;
    private byte[]? _chunk;
    private long _syncedBytes;

    private BlobFile(FileStream file, string digest, long sizeBytes) =>
        (_file, _verifier, SizeBytes) = (file, new(digest, sizeBytes), sizeBytes);

    /// <summary>The size before compression.</summary>
    public long SizeBytes { get; }

    /// <summary>Whether all of it has been read and verified.</summary>
    public bool IsAtEnd { get; private set; }

    private static ReadOnlySpan<byte> SkippableFrame => [0x50, 0x2A, 0x4D, 0x18, 8, 0, 0, 0];

    public static BlobFile Create(string path, string digest, long sizeBytes) => new(
        new(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
            UnixCreateMode = WholeFile.Secret,
        }),
        digest,
        sizeBytes);

    /// <exception cref="InvalidDataException">The header is corrupt.</exception>
    public static BlobFile Open(string path, string digest)
    {
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        try
        {
            Span<byte> header = stackalloc byte[HeaderBytes];
            return file.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) == HeaderBytes && header.StartsWith(SkippableFrame)
                && BinaryPrimitives.ReadInt64LittleEndian(header[SkippableFrame.Length..])
                    is >= 0 and <= ImageLimits.MaxBlobBytes and var size
                ? new(file, digest, size)
                : throw new InvalidDataException("its header is invalid");
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <exception cref="InvalidDataException">The data is invalid.</exception>
    public void Write(ReadOnlySpan<byte> compressed)
    {
        _verifier.Append(compressed);
        if (_file.Position == 0)
        {
            Span<byte> header = stackalloc byte[HeaderBytes];
            SkippableFrame.CopyTo(header);
            BinaryPrimitives.WriteInt64LittleEndian(header[SkippableFrame.Length..], SizeBytes);
            _file.Write(header);
        }
        _file.Write(compressed);
        if (_file.Position - _syncedBytes >= SyncBytes)
        {
            _file.Flush(flushToDisk: true);
            _syncedBytes = _file.Position;
        }
    }

    /// <summary>Verifies what was written, and syncs it.</summary>
    /// <exception cref="InvalidDataException">The content does not match its digest or size.</exception>
    public void Complete()
    {
        _verifier.Finish();
        _file.Flush(flushToDisk: true);
    }

    /// <summary>Reads the next part. The last one is returned only if the whole blob is sound.</summary>
    /// <exception cref="InvalidDataException">The file is corrupt.</exception>
    public ByteString Read()
    {
        _chunk ??= new byte[ChunkBytes];
        ReadOnlySpan<byte> data = _chunk.AsSpan(0, _file.ReadAtLeast(_chunk, _chunk.Length, throwOnEndOfStream: false));
        _verifier.Append(data);
        if (_file.Position >= _file.Length)
        {
            _verifier.Finish();
            IsAtEnd = true;
        }
        return ByteString.CopyFrom(data);
    }

    public void Dispose()
    {
        _file.Dispose();
        _verifier.Dispose();
    }
}

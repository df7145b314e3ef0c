using System.Buffers;
using System.Security.Cryptography;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Skep.Manager.Images;

/// <summary>Checks a Zstandard stream against the digest and the size of its content, in constant memory.</summary>
internal sealed class BlobVerifier : IDisposable
{
    private readonly string _digest;
    private readonly long _sizeBytes;
    private readonly Decompressor _zstd = new();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = new byte[64 * 1024];
    private long _compressedBytes;
    private long _contentBytes;
    private bool _isFrameComplete;

    public BlobVerifier(string digest, long sizeBytes)
    {
        (_digest, _sizeBytes) = (digest, sizeBytes);
        _zstd.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, ImageLimits.MaxWindowLog);
    }

    /// <exception cref="InvalidDataException">The stream is invalid, or longer than declared.</exception>
    public void Append(ReadOnlySpan<byte> compressed)
    {
        // Empty blocks and skippable frames have no content, so the declared size alone would not end the stream.
        if ((_compressedBytes += compressed.Length) > _sizeBytes + (_sizeBytes / 128) + (64 * 1024))
        {
            throw new InvalidDataException($"the compressed stream is too long for the declared size of {_sizeBytes} bytes");
        }
        for (bool hasMore = !compressed.IsEmpty; hasMore;)
        {
            OperationStatus status = _zstd.UnwrapStream(compressed, _buffer, out int consumed, out int written);
            if (status == OperationStatus.InvalidData)
            {
                throw new InvalidDataException(
                    $"it is not a valid Zstandard stream with a window of at most {1 << (ImageLimits.MaxWindowLog - 20)} MiB");
            }
            if ((_contentBytes += written) > _sizeBytes)
            {
                throw new InvalidDataException($"it is longer than the declared size of {_sizeBytes} bytes");
            }
            _hash.AppendData(_buffer, 0, written);
            compressed = compressed[consumed..];
            _isFrameComplete = status == OperationStatus.Done;
            hasMore = !compressed.IsEmpty || (!_isFrameComplete && written == _buffer.Length);
        }
    }

    /// <exception cref="InvalidDataException">The content is incomplete, or has another digest.</exception>
    public void Finish()
    {
        if (!_isFrameComplete || _contentBytes != _sizeBytes)
        {
            throw new InvalidDataException($"it ends prematurely, after {_contentBytes} of {_sizeBytes} bytes");
        }
        string actual = Digests.Prefix + Convert.ToHexStringLower(_hash.GetHashAndReset());
        if (actual != _digest)
        {
            throw new InvalidDataException($"its content has the digest {actual}");
        }
    }

    public void Dispose()
    {
        _zstd.Dispose();
        _hash.Dispose();
    }
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using Skep.V1;

namespace Skep.Api.Backups;

/// <summary>
/// Decrypts a backup file. Only after reading it to the end is it certain that the backup is complete, so do nothing irreversible before
/// that.
/// </summary>
public sealed class BackupDecryptingStream : Stream
{
    private const int LengthSizeBytes = 4;

    private readonly Stream _input;
    private readonly AesGcm _cipher;
    private readonly byte[] _associated = new byte[SHA256.HashSizeInBytes + LengthSizeBytes];
    private readonly byte[] _sealedChunk = new byte[BackupFormat.ChunkSizeBytes + BackupFormat.TagSizeBytes];
    private readonly byte[] _plain = new byte[BackupFormat.ChunkSizeBytes];
    private int _used;
    private int _taken;
    private ulong _number;
    private bool _isAtEnd;

    private BackupDecryptingStream(Stream input, BackupHead head, AesGcm cipher)
    {
        _input = input;
        _cipher = cipher;
        Header = head.Header;
        head.Hash.CopyTo(_associated, 0);
    }

    /// <summary>Opens a backup file and checks its header with the key.</summary>
    /// <param name="input">The file, at its beginning; it stays open.</param>
    /// <param name="secret">Returns the passphrase or unlock key, depending on the kind in the header.</param>
    /// <exception cref="BackupException">
    /// The file is not a backup, has a newer format, is corrupt, or needs another passphrase or key.
    /// </exception>
    public static BackupDecryptingStream Open(Stream input, Func<BackupHeader, BackupSecret> secret)
    {
        BackupHead head = BackupFormat.ReadHead(input);
        BackupSecret given = secret(head.Header);
        string kind = Name(head.Header.KeyKind);
        if (given.Kind != head.Header.KeyKind)
        {
            throw new BackupException($"this backup was encrypted with {kind}; provide that, not {Name(given.Kind)}");
        }
        using var keys = BackupKeys.Derive(given, head.Header);
        return CryptographicOperations.FixedTimeEquals(keys.Sign(head.Bytes), head.Signature)
            ? new BackupDecryptingStream(input, head, keys.Cipher())
            : throw new BackupException(
                $"this is not {kind} that the backup was encrypted with, or its header was changed; provide the correct one");
    }

    /// <summary>The header, whose signature has been checked.</summary>
    public BackupHeader Header { get; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        while (_taken == _used && !_isAtEnd)
        {
            ReadChunk();
        }
        int given = Math.Min(buffer.Length, _used - _taken);
        _plain.AsSpan(_taken, given).CopyTo(buffer);
        _taken += given;
        return given;
    }

    public override void Flush()
    {
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _cipher.Dispose();
            CryptographicOperations.ZeroMemory(_plain);
        }
        base.Dispose(disposing);
    }

    private static string Name(BackupHeader.Types.KeyKind kind) =>
        kind == BackupHeader.Types.KeyKind.UnlockKey ? "the cluster's unlock key" : "the passphrase";

    private void ReadChunk()
    {
        Span<byte> first = _associated.AsSpan(SHA256.HashSizeInBytes);
        if (_input.ReadAtLeast(first, LengthSizeBytes, throwOnEndOfStream: false) < LengthSizeBytes)
        {
            throw BackupFormat.Corrupt("it is truncated");
        }
        uint word = BinaryPrimitives.ReadUInt32LittleEndian(first);
        bool isLast = (word & BackupFormat.LastMark) != 0;
        uint length = word & ~BackupFormat.LastMark;
        if (length > BackupFormat.ChunkSizeBytes)
        {
            throw BackupFormat.Corrupt($"chunk {_number} was changed");
        }
        int size = (int)length + BackupFormat.TagSizeBytes;
        if (_input.ReadAtLeast(_sealedChunk.AsSpan(0, size), size, throwOnEndOfStream: false) < size)
        {
            throw BackupFormat.Corrupt("it is truncated");
        }
        Span<byte> nonce = stackalloc byte[12];
        BackupFormat.Nonce(nonce, _number, isLast);
        try
        {
            _cipher.Decrypt(
                nonce,
                _sealedChunk.AsSpan(0, (int)length),
                _sealedChunk.AsSpan((int)length, BackupFormat.TagSizeBytes),
                _plain.AsSpan(0, (int)length),
                _associated);
        }
        catch (AuthenticationTagMismatchException e)
        {
            throw new BackupException(BackupFormat.Corrupt($"chunk {_number} was changed").Message, e);
        }
        if (isLast && _input.ReadByte() >= 0)
        {
            throw BackupFormat.Corrupt("more data follows after its end");
        }
        (_used, _taken, _isAtEnd) = ((int)length, 0, isLast);
        _number++;
    }
}

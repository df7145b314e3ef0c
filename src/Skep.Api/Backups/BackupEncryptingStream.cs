using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Api.Backups;

/// <summary>Encrypts what is written to it, and writes it as a backup file, in chunks; <see cref="Complete"/> ends the file.</summary>
public sealed class BackupEncryptingStream : Stream
{
    private const int LengthSizeBytes = 4;

    private readonly Stream _output;
    private readonly AesGcm _cipher;
    private readonly byte[] _associated = new byte[SHA256.HashSizeInBytes + LengthSizeBytes];
    private readonly byte[] _plain = new byte[BackupFormat.ChunkSizeBytes];
    private readonly byte[] _frame = new byte[LengthSizeBytes + BackupFormat.ChunkSizeBytes + BackupFormat.TagSizeBytes];
    private int _used;
    private ulong _number;
    private bool _complete;

    private BackupEncryptingStream(Stream output, BackupHeader header, BackupKeys keys)
    {
        _output = output;
        _cipher = keys.Cipher();
        byte[] head = BackupFormat.WriteHead(header, keys);
        head.AsSpan(head.Length - (2 * SHA256.HashSizeInBytes), SHA256.HashSizeInBytes).CopyTo(_associated);
        output.Write(head);
    }

    /// <summary>Starts a file and writes its header.</summary>
    /// <param name="output">Receives the file; it stays open.</param>
    /// <param name="about">The header; this method fills in salt and key kind.</param>
    /// <param name="secret">The passphrase or unlock key to encrypt with.</param>
    public static BackupEncryptingStream Create(Stream output, BackupHeader about, BackupSecret secret) =>
        Create(output, about, secret, BackupKeys.Iterations);

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        ObjectDisposedException.ThrowIf(_complete, this);
        while (!buffer.IsEmpty)
        {
            // A full chunk is written only when more data follows, because the last chunk is marked.
            if (_used == _plain.Length)
            {
                WriteChunk(isLast: false);
            }
            int taken = Math.Min(buffer.Length, _plain.Length - _used);
            buffer[..taken].CopyTo(_plain.AsSpan(_used));
            _used += taken;
            buffer = buffer[taken..];
        }
    }

    /// <summary>Writes the last chunk. Without it the file is invalid.</summary>
    public void Complete()
    {
        ObjectDisposedException.ThrowIf(_complete, this);
        _complete = true;
        WriteChunk(isLast: true);
        _output.Flush();
    }

    public override void Flush()
    {
        // Chunks are written when they are full.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    internal static BackupEncryptingStream Create(Stream output, BackupHeader about, BackupSecret secret, int iterations)
    {
        BackupHeader header = about.Clone();
        header.Salt = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(BackupKeys.SaltSizeBytes));
        header.KeyKind = secret.Kind;
        header.KdfIterations = secret.Kind == BackupHeader.Types.KeyKind.Passphrase ? (uint)iterations : 0;
        using var keys = BackupKeys.Derive(secret, header);
        return new BackupEncryptingStream(output, header, keys);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _cipher.Dispose();
            CryptographicOperations.ZeroMemory(_plain);
        }
        base.Dispose(disposing);
    }

    private void WriteChunk(bool isLast)
    {
        Span<byte> nonce = stackalloc byte[12];
        BackupFormat.Nonce(nonce, _number++, isLast);
        BinaryPrimitives.WriteUInt32LittleEndian(_frame, (uint)_used | (isLast ? BackupFormat.LastMark : 0));
        _frame.AsSpan(0, LengthSizeBytes).CopyTo(_associated.AsSpan(SHA256.HashSizeInBytes));
        _cipher.Encrypt(
            nonce,
            _plain.AsSpan(0, _used),
            _frame.AsSpan(LengthSizeBytes, _used),
            _frame.AsSpan(LengthSizeBytes + _used, BackupFormat.TagSizeBytes),
            _associated);
        _output.Write(_frame, 0, LengthSizeBytes + _used + BackupFormat.TagSizeBytes);
        _used = 0;
    }
}

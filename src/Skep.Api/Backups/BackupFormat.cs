using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Api.Backups;

/// <summary>
/// The format of backup files, version 1; numbers are little-endian. <c>SKEPBACK</c>, version (4 bytes), length of the header (4), the
/// header (<see cref="BackupHeader"/>), its SHA-256, its HMAC-SHA-256 (both cover everything before), then chunks. A chunk has 4 bytes with
/// its length (31 bits) and a highest bit that marks the last one, the ciphertext, and the tag. The cipher is AES-256-GCM. The nonce is the
/// chunk's number and the mark of the last chunk; the associated data is the header's hash and the chunk's first 4 bytes. So chunks cannot
/// be swapped, removed or appended.
/// </summary>
public static class BackupFormat
{
    /// <summary>The version that is written, and the newest that can be read.</summary>
    public const uint Version = 1;

    internal const int ChunkSizeBytes = 64 * 1024;
    internal const int TagSizeBytes = 16;
    internal const int PrefixSizeBytes = 16;
    internal const uint LastMark = 0x8000_0000;
    private const int MaxHeaderSizeBytes = 64 * 1024;

    private static ReadOnlySpan<byte> Magic => "SKEPBACK"u8;

    /// <summary>Reads the header without a key. This detects accidental corruption, but not forgery.</summary>
    /// <param name="file">The file, at its beginning; it is read up to the first chunk.</param>
    /// <exception cref="BackupException">The file is not a backup, has a newer format, or is corrupt.</exception>
    public static BackupHeader ReadHeader(Stream file) => ReadHead(file).Header;

    /// <summary>Reads the chunks without a key. This detects a truncated file, but not changed content.</summary>
    /// <param name="file">The file, after its header.</param>
    /// <exception cref="BackupException">The file does not end with its last chunk.</exception>
    public static void CheckLength(Stream file)
    {
        byte[] buffer = new byte[ChunkSizeBytes + TagSizeBytes];
        uint word;
        do
        {
            word = BinaryPrimitives.ReadUInt32LittleEndian(Read(sizeof(uint)));
            _ = (word & ~LastMark) is <= ChunkSizeBytes and var length
                ? Read((int)length + TagSizeBytes)
                : throw Corrupt("the length of a chunk was changed");
        }
        while ((word & LastMark) == 0);

        Span<byte> Read(int size) => file.ReadAtLeast(buffer.AsSpan(0, size), size, throwOnEndOfStream: false) == size
            ? buffer.AsSpan(0, size)
            : throw Corrupt("it is truncated");
    }

    /// <summary>Builds the start of a file: the header, its hash and its signature.</summary>
    internal static byte[] WriteHead(BackupHeader header, BackupKeys keys)
    {
        byte[] body = header.ToByteArray();
        byte[] head = new byte[PrefixSizeBytes + body.Length];
        Magic.CopyTo(head);
        BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(8), Version);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(12), body.Length);
        body.CopyTo(head, PrefixSizeBytes);
        return [.. head, .. SHA256.HashData(head), .. keys.Sign(head)];
    }

    /// <exception cref="BackupException">The file is not a backup, has a newer format, or is corrupt.</exception>
    internal static BackupHead ReadHead(Stream file)
    {
        Span<byte> prefix = stackalloc byte[PrefixSizeBytes];
        if (file.ReadAtLeast(prefix, prefix.Length, throwOnEndOfStream: false) < prefix.Length || !prefix[..8].SequenceEqual(Magic))
        {
            throw new BackupException(
                "this is not a backup of a Skep cluster or volume; use a file written by swarmctl cluster backup or volume backup");
        }
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(prefix[8..]);
        if (version != Version)
        {
            throw new BackupException(
                $"this backup has format version {version}, but this binary only reads version {Version}; use the version of Skep "
                + "that wrote it, or a newer one");
        }
        int length = BinaryPrimitives.ReadInt32LittleEndian(prefix[12..]);
        if (length is < 0 or > MaxHeaderSizeBytes)
        {
            throw Corrupt("its header is invalid");
        }
        byte[] rest = new byte[length + (2 * SHA256.HashSizeInBytes)];
        if (file.ReadAtLeast(rest, rest.Length, throwOnEndOfStream: false) < rest.Length)
        {
            throw Corrupt("it ends inside its header");
        }
        byte[] head = [.. prefix, .. rest.AsSpan(0, length)];
        byte[] hash = SHA256.HashData(head);
        if (!hash.AsSpan().SequenceEqual(rest.AsSpan(length, SHA256.HashSizeInBytes)))
        {
            throw Corrupt("its header was changed");
        }
        return new BackupHead(Parse(rest.AsSpan(0, length)), head, hash, rest[(length + SHA256.HashSizeInBytes)..]);
    }

    internal static void Nonce(Span<byte> nonce, ulong number, bool isLast)
    {
        nonce.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(nonce, number);
        nonce[8] = isLast ? (byte)1 : (byte)0;
    }

    internal static BackupException Corrupt(string how) =>
        new($"this backup is corrupt: {how}; use another copy, or an older backup");

    private static BackupHeader Parse(ReadOnlySpan<byte> body)
    {
        BackupHeader header;
        try
        {
            header = BackupHeader.Parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new BackupException(Corrupt("its header cannot be read").Message, e);
        }
        bool isKnown = header.Salt.Length == BackupKeys.SaltSizeBytes
            && (header.KeyKind == BackupHeader.Types.KeyKind.UnlockKey
                || (header.KeyKind == BackupHeader.Types.KeyKind.Passphrase
                    && header.KdfIterations is > 0 and <= BackupKeys.MaxIterations));
        return isKnown ? header : throw Corrupt("its header specifies an unknown kind of key");
    }
}

/// <summary>The beginning of a file.</summary>
/// <param name="Bytes">The signed bytes.</param>
/// <param name="Hash">The hash of the header, which every chunk depends on.</param>
/// <param name="Signature">The signature in the file.</param>
internal sealed record BackupHead(BackupHeader Header, byte[] Bytes, byte[] Hash, byte[] Signature);

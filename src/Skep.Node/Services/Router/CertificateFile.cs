using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>
/// A router's certificates and keys on disk: a header, a nonce, a tag, and a <see cref="RouterUpdate"/> in AES-GCM. Under autolock, a
/// manager's key is derived from the unlock key. Otherwise it is derived from the node's ID alone, and only detects corruption.
/// </summary>
internal sealed class CertificateFile(string path, string nodeId)
{
    private const int NonceBytes = 12, TagBytes = 16;

    public string Path => path;

    private static ReadOnlySpan<byte> Header => "skep router certificates 1\n"u8;

    /// <param name="unlockKey">Null if the node is not locked.</param>
    /// <returns>The certificates, none without a file; and the unlock key that they were written with.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="InvalidDataException">It is corrupt, or needs another key.</exception>
    public (IReadOnlyList<SiteCertificate> Certificates, byte[]? UnlockKey) Read(byte[]? unlockKey)
    {
        if (!File.Exists(path))
        {
            return ([], unlockKey);
        }
        byte[] content = new FileInfo(path).Length <= 2L * UpdateAssembly.MaxBytes ? File.ReadAllBytes(path) : [];
        return Decrypt(content, unlockKey) is { } certificates ? (certificates, unlockKey)
            : unlockKey is not null && Decrypt(content, null) is { } fromBeforeTheLock ? (fromBeforeTheLock, null)
            : throw new InvalidDataException("it is corrupt, or was written with another unlock key");
    }

    /// <summary>Replaces the file atomically, or deletes it if there are no certificates.</summary>
    /// <exception cref="IOException">That failed, and the file is unchanged.</exception>
    public void Write(IReadOnlyCollection<SiteCertificate> certificates, byte[]? unlockKey)
    {
        if (certificates.Count == 0)
        {
            Delete();
            return;
        }
        byte[] plain = new RouterUpdate { Certificates = { certificates } }.ToByteArray();
        byte[] content = new byte[Header.Length + NonceBytes + TagBytes + plain.Length];
        Header.CopyTo(content);
        Span<byte> body = content.AsSpan(Header.Length);
        RandomNumberGenerator.Fill(body[..NonceBytes]);
        using AesGcm aes = Cipher(unlockKey);
        aes.Encrypt(body[..NonceBytes], plain, body[(NonceBytes + TagBytes)..], body.Slice(NonceBytes, TagBytes));
        WholeFile.Write(path, content);
    }

    /// <summary>Deletes the file, and what an interrupted write has left of it.</summary>
    /// <exception cref="IOException">That failed.</exception>
    public void Delete()
    {
        string directory = System.IO.Path.GetDirectoryName(path)!;
        if (File.Exists(path))
        {
            File.Delete(path);
            WholeFile.SyncDirectory(directory);
        }
        File.Delete(System.IO.Path.Combine(directory, $".{System.IO.Path.GetFileName(path)}.new"));
    }

    private IReadOnlyList<SiteCertificate>? Decrypt(ReadOnlySpan<byte> content, byte[]? unlockKey)
    {
        if (!content.StartsWith(Header) || content.Length < Header.Length + NonceBytes + TagBytes)
        {
            return null;
        }
        ReadOnlySpan<byte> body = content[Header.Length..];
        byte[] plain = new byte[body.Length - NonceBytes - TagBytes];
        using AesGcm aes = Cipher(unlockKey);
        try
        {
            aes.Decrypt(body[..NonceBytes], body[(NonceBytes + TagBytes)..], body.Slice(NonceBytes, TagBytes), plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
        return RouterUpdate.Parser.ParseFrom(plain).Certificates;
    }

    private AesGcm Cipher(byte[]? unlockKey) =>
        new(HMACSHA256.HashData(unlockKey ?? [], Encoding.UTF8.GetBytes($"router certificates of {nodeId}")), TagBytes);
}

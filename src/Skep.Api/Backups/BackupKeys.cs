using System.Security.Cryptography;
using System.Text;
using Skep.V1;

namespace Skep.Api.Backups;

/// <summary>The two keys of a backup file: one signs the header, the other encrypts the chunks.</summary>
internal sealed class BackupKeys : IDisposable
{
    /// <summary>The number of PBKDF2 rounds for a new file: OWASP's recommendation for PBKDF2-HMAC-SHA256.</summary>
    public const int Iterations = 600_000;

    /// <summary>The maximum number of rounds in a file, so that a forged one cannot keep its reader busy for long.</summary>
    public const int MaxIterations = 20_000_000;

    public const int SaltSizeBytes = 32;
    private const int KeySizeBytes = 32;

    private readonly byte[] _header;
    private readonly byte[] _chunks;

    private BackupKeys(byte[] master)
    {
        _header = HKDF.Expand(HashAlgorithmName.SHA256, master, KeySizeBytes, "skep backup header"u8.ToArray());
        _chunks = HKDF.Expand(HashAlgorithmName.SHA256, master, KeySizeBytes, "skep backup chunks"u8.ToArray());
        CryptographicOperations.ZeroMemory(master);
    }

    /// <summary>Derives the keys with the settings in the header; for a passphrase this takes almost 1 s.</summary>
    public static BackupKeys Derive(BackupSecret secret, BackupHeader of) => new(
        of.KeyKind == BackupHeader.Types.KeyKind.UnlockKey
            ? HKDF.Extract(HashAlgorithmName.SHA256, secret.Bytes, of.Salt.ToByteArray())
            : Rfc2898DeriveBytes.Pbkdf2(secret.Bytes, of.Salt.Span, (int)of.KdfIterations, HashAlgorithmName.SHA256, KeySizeBytes));

    /// <summary>Signs the header.</summary>
    public byte[] Sign(ReadOnlySpan<byte> head) => HMACSHA256.HashData(_header, head);

    /// <summary>Creates the cipher for the chunks.</summary>
    public AesGcm Cipher() => new(_chunks, BackupFormat.TagSizeBytes);

    public void Dispose()
    {
        CryptographicOperations.ZeroMemory(_header);
        CryptographicOperations.ZeroMemory(_chunks);
    }
}

/// <summary>The passphrase or unlock key that a backup is encrypted with.</summary>
public sealed class BackupSecret
{
    /// <summary>Shorter passphrases can be guessed, whatever the key derivation does.</summary>
    public const int MinPassphraseCharacters = 8;

    private const int MaxPassphraseFileBytes = 64 * 1024;

    private BackupSecret(BackupHeader.Types.KeyKind kind, byte[] bytes) => (Kind, Bytes) = (kind, bytes);

    /// <summary>Whether it is a passphrase or an unlock key.</summary>
    public BackupHeader.Types.KeyKind Kind { get; }

    internal byte[] Bytes { get; }

    /// <summary>Creates a secret from a passphrase.</summary>
    /// <exception cref="BackupException">The passphrase is too short.</exception>
    public static BackupSecret Passphrase(string text)
    {
        return text.Length < MinPassphraseCharacters
            ? throw new BackupException($"the passphrase has {text.Length} characters; use at least {MinPassphraseCharacters}")
            : new(BackupHeader.Types.KeyKind.Passphrase, Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Whether bytes of a passphrase were not UTF-8. They all count as the same character, which weakens it.</summary>
    public static bool HasInvalidText(string passphrase) => passphrase.Contains('\uFFFD', StringComparison.Ordinal);

    /// <summary>Reads a passphrase from a file, without the line break that editors add at the end.</summary>
    /// <exception cref="BackupException">The file cannot be read.</exception>
    public static string ReadPassphraseFile(string path)
    {
        try
        {
            string text = new FileInfo(path).Length > MaxPassphraseFileBytes
                ? throw new BackupException(
                    $"the passphrase file {path} has more than {MaxPassphraseFileBytes} bytes; use a file that contains only a passphrase")
                : File.ReadAllText(path);
            return text.EndsWith("\r\n", StringComparison.Ordinal) ? text[..^2] : text.EndsWith('\n') ? text[..^1] : text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"the passphrase file cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Creates a secret from the cluster's unlock key.</summary>
    /// <param name="key">The 32 bytes of the key.</param>
    public static BackupSecret UnlockKey(ReadOnlySpan<byte> key) => new(BackupHeader.Types.KeyKind.UnlockKey, key.ToArray());
}

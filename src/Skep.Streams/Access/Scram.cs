using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>The SCRAM mechanisms (RFC 5802) and their stored credentials.</summary>
internal static class Scram
{
    /// <summary>The maximum that Kafka's tools accept; clients repeat the iterations at each login.</summary>
    public const int Iterations = 16_384;

    public const int MinIterations = 4_096;

    private const int SaltBytes = 24;

    /// <summary>The mechanisms by Kafka's numbers for them.</summary>
    public static readonly IReadOnlyDictionary<int, (string Name, HashAlgorithmName Hash)> Mechanisms =
        new Dictionary<int, (string, HashAlgorithmName)>
        {
            [1] = ("SCRAM-SHA-256", HashAlgorithmName.SHA256),
            [2] = ("SCRAM-SHA-512", HashAlgorithmName.SHA512),
        };

    /// <summary>Derives the stored credentials of a password for all mechanisms.</summary>
    public static PasswordProof[] Prove(string password) => [.. Mechanisms.Keys.Select(mechanism =>
    {
        byte[] salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return Prove(mechanism, Iterations, salt, SaltedPassword(mechanism, Iterations, salt, password));
    })];

    /// <summary>Derives the stored credential from a salted password.</summary>
    public static PasswordProof Prove(int mechanism, int iterations, byte[] salt, byte[] saltedPassword)
    {
        HashAlgorithmName hash = Mechanisms[mechanism].Hash;
        byte[] clientKey = CryptographicOperations.HmacData(hash, saltedPassword, "Client Key"u8);
        return new PasswordProof
        {
            Mechanism = mechanism,
            Iterations = iterations,
            Salt = ByteString.CopyFrom(salt),
            StoredKey = ByteString.CopyFrom(CryptographicOperations.HashData(hash, clientKey)),
            ServerKey = ByteString.CopyFrom(CryptographicOperations.HmacData(hash, saltedPassword, "Server Key"u8)),
        };
    }

    /// <summary>Whether a password matches a stored credential. Takes a few milliseconds.</summary>
    public static bool Matches(PasswordProof proof, string password)
    {
        byte[] salt = proof.Salt.ToByteArray();
        PasswordProof given = Prove(
            proof.Mechanism, proof.Iterations, salt, SaltedPassword(proof.Mechanism, proof.Iterations, salt, password));
        return CryptographicOperations.FixedTimeEquals(given.StoredKey.Span, proof.StoredKey.Span);
    }

    private static byte[] SaltedPassword(int mechanism, int iterations, byte[] salt, string password)
    {
        HashAlgorithmName hash = Mechanisms[mechanism].Hash;
        int length = CryptographicOperations.HashData(hash, []).Length;
        return Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, hash, length);
    }
}

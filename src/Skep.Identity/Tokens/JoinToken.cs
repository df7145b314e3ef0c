using System.Security.Cryptography;
using System.Text;
using Skep.Api;
using Skep.Identity.Certificates;

namespace Skep.Identity.Tokens;

/// <summary>
/// The token with which a node joins a cluster: <c>SWMTKN-1-&lt;digest&gt;-&lt;secret&gt;</c>. The digest is the SHA-256 of the root CA's
/// PEM bytes, 50 characters in base 36; with it the node recognizes the cluster. The secret is 16 random bytes, 25 characters in base 36;
/// with it the cluster recognizes the node.
/// </summary>
/// <remarks>If a cluster requires FIPS, the token starts with <c>SWMTKN-2-1-…</c> (source: moby/swarmkit ca/config.go).</remarks>
public sealed record JoinToken
{
    /// <summary>SwarmKit's error text for an invalid token.</summary>
    public const string InvalidMessage = "invalid join token";

    private const string Prefix = "SWMTKN";
    private const int DigestLength = 50;
    private const int SecretLength = 25;
    private const int SecretSizeBytes = 16;

    private JoinToken(byte[] rootDigest, string secret, int version, bool fips) =>
        (RootDigest, Secret, Version, Fips) = (rootDigest, secret, version, fips);

    /// <summary>SHA-256 of the root CA's PEM bundle, 32 bytes.</summary>
    public byte[] RootDigest { get; }

    /// <summary>The secret, 25 characters in base 36.</summary>
    public string Secret { get; }

    /// <summary>1, or 2 if the token says whether the cluster requires FIPS.</summary>
    public int Version { get; }

    /// <summary>Whether all nodes of the cluster must run in FIPS mode.</summary>
    public bool Fips { get; }

    /// <summary>Creates a token for the cluster of <paramref name="root"/>. To rotate a token, create a new one.</summary>
    public static JoinToken Generate(RootCa root, bool fips = false)
    {
        Span<byte> secret = stackalloc byte[SecretSizeBytes];
        RandomNumberGenerator.Fill(secret);
        return new JoinToken([.. root.Digest], Base36.Encode(secret, SecretLength), fips ? 2 : 1, fips);
    }

    /// <summary>Parses a token.</summary>
    /// <exception cref="FormatException">The text is not a token; the message is "invalid join token".</exception>
    public static JoinToken Parse(string text) =>
        TryParse(text, out JoinToken? token) ? token : throw new FormatException(InvalidMessage);

    /// <summary>Parses a token; returns false if it is invalid.</summary>
    public static bool TryParse(string? text, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out JoinToken? token)
    {
        token = null;
        string[] parts = (text ?? "").Split('-');
        if (parts.Length < 4 || parts[0] != Prefix)
        {
            return false;
        }

        (int version, bool fips) = (parts[1], parts.Length) switch
        {
            ("1", 4) => (1, false),
            ("2", 5) when parts[2] is "0" or "1" => (2, parts[2] == "1"),
            _ => (0, false),
        };
        (string? digestText, string? secret) = (parts[^2], parts[^1]);
        if (version == 0 || digestText.Length != DigestLength || secret.Length != SecretLength)
        {
            return false;
        }

        byte[] digest = new byte[SHA256.HashSizeInBytes];
        if (!Base36.TryDecode(digestText, digest))
        {
            return false;
        }

        token = new JoinToken(digest, secret, version, fips);
        return true;
    }

    /// <summary>
    /// Whether a token equals the expected one. The time of the comparison does not reveal where they differ. An empty expected token
    /// matches nothing.
    /// </summary>
    public static bool Matches(string? expected, string? presented) =>
        !string.IsNullOrEmpty(expected)
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes(presented ?? ""));

    public bool Equals(JoinToken? other) => other is not null && Matches(ToString(), other.ToString());

    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Secret);

    /// <summary>The token as text.</summary>
    public override string ToString()
    {
        string kind = Version == 1 ? "1" : Fips ? "2-1" : "2-0";
        return $"{Prefix}-{kind}-{Base36.Encode(RootDigest, DigestLength)}-{Secret}";
    }
}

using System.Security.Cryptography;
using System.Text;

namespace Skep.Access.Accounts;

/// <summary>The secrets of sessions and links. The store keeps only their hashes, so a backup logs nobody in.</summary>
public static class Tokens
{
    private const int HexDigits = 40;

    public static string New() => RandomNumberGenerator.GetHexString(HexDigits, lowercase: true);

    public static string Hash(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}

using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Router.Middlewares;

/// <summary>A hash as htpasswd writes it: bcrypt, MD5 (apr1) or SHA-1.</summary>
[SuppressMessage("Security", "CA5350", Justification = "The format of htpasswd prescribes it.")]
[SuppressMessage("Security", "CA5351", Justification = "The format of htpasswd prescribes it.")]
internal sealed partial class PasswordHash
{
    // One check takes about 1 s at this cost, and twice as long at the next.
    private const int MaxBcryptCost = 14;
    private const string CryptAlphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private readonly byte[] _expected;
    private readonly Func<byte[], string> _compute;

    private PasswordHash(string expected, Func<byte[], string> compute) =>
        (_expected, _compute) = (Encoding.ASCII.GetBytes(expected), compute);

    public static PasswordHash Parse(string hash)
    {
        if (Bcrypt().Match(hash) is { Success: true } bcrypt)
        {
            int cost = int.Parse(bcrypt.Groups["cost"].ValueSpan, CultureInfo.InvariantCulture);
            return cost is >= 4 and <= MaxBcryptCost
                ? new PasswordHash(hash[^31..], password => BCrypt.Net.BCrypt.HashPassword(BcryptText(password), hash[..^31])[^31..])
                : throw new FormatException($"a password has the bcrypt cost {cost}; expected 4 to {MaxBcryptCost} (htpasswd -B -C 10)");
        }
        if (Md5().Match(hash) is { Success: true } md5)
        {
            byte[] magic = Encoding.ASCII.GetBytes(md5.Groups["magic"].Value);
            byte[] salt = Encoding.ASCII.GetBytes(md5.Groups["salt"].Value);
            return new PasswordHash(hash[^22..], password => Md5Crypt(password, magic, salt));
        }
        return Sha1().IsMatch(hash)
            ? new PasswordHash(hash["{SHA}".Length..], static password => Convert.ToBase64String(SHA1.HashData(password)))
            : throw new FormatException("a password's hash has an unknown format; expected bcrypt, apr1 or SHA-1, as htpasswd writes them");
    }

    public bool Matches(byte[] password) => CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(_compute(password)), _expected);

    private static string BcryptText(byte[] password) => Encoding.UTF8.GetString(password);

    // Poul-Henning Kamp's MD5-based crypt, which Apache uses with another magic string.
    private static string Md5Crypt(byte[] password, byte[] magic, byte[] salt)
    {
        using var md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        byte[] digest = MD5.HashData([.. password, .. salt, .. password]);
        md5.AppendData([.. password, .. magic, .. salt]);
        for (int left = password.Length; left > 0; left -= digest.Length)
        {
            md5.AppendData(digest, 0, Math.Min(left, digest.Length));
        }
        for (int bits = password.Length; bits > 0; bits >>= 1)
        {
            md5.AppendData([(bits & 1) == 1 ? (byte)0 : password[0]]);
        }
        md5.GetHashAndReset(digest);
        for (int round = 0; round < 1_000; round++)
        {
            md5.AppendData(round % 2 == 1 ? password : digest);
            md5.AppendData(round % 3 != 0 ? salt : []);
            md5.AppendData(round % 7 != 0 ? password : []);
            md5.AppendData(round % 2 == 1 ? digest : password);
            md5.GetHashAndReset(digest);
        }

        var text = new StringBuilder();
        foreach ((int a, int b, int c) in (ReadOnlySpan<(int, int, int)>)[(0, 6, 12), (1, 7, 13), (2, 8, 14), (3, 9, 15), (4, 10, 5)])
        {
            Append(digest[a] << 16 | digest[b] << 8 | digest[c], 4);
        }
        Append(digest[11], 2);
        return text.ToString();

        void Append(int value, int characters)
        {
            for (int i = 0; i < characters; i++)
            {
                text.Append(CryptAlphabet[value >> (6 * i) & 63]);
            }
        }
    }

    [GeneratedRegex(@"^\$2[abxy]\$(?<cost>[0-9]{2})\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex Bcrypt();

    [GeneratedRegex(@"^(?<magic>\$(apr)?1\$)(?<salt>[!-#%-~]{0,8})\$[./A-Za-z0-9]{22}\z")]
    private static partial Regex Md5();

    [GeneratedRegex(@"^\{SHA\}[+/A-Za-z0-9]{27}=\z")]
    private static partial Regex Sha1();
}

using System.Security.Cryptography;
using System.Text;
using Skep.Kafka;

namespace Swarmctl.Streams;

/// <summary>A user and a password, with which connections to brokers begin.</summary>
/// <param name="Password">The password. By SCRAM it does not travel.</param>
internal sealed record SaslLogin(string User, string Password)
{
    private const string Plain = "PLAIN";

    // In the order in which they are tried.
    private static readonly (string Name, HashAlgorithmName Hash)[] Mechanisms =
        [("SCRAM-SHA-512", HashAlgorithmName.SHA512), ("SCRAM-SHA-256", HashAlgorithmName.SHA256)];

    /// <summary>Logs in on a connection.</summary>
    /// <param name="broker">The connection.</param>
    /// <param name="isPrivate">Whether nobody on the network can read it.</param>
    /// <exception cref="UserException">The broker refuses the login.</exception>
    public async Task RunAsync(BrokerConnection broker, bool isPrivate, CancellationToken ct)
    {
        string[] offered = [];
        UserException? refusal = null;
        foreach ((string name, HashAlgorithmName hash) in Mechanisms)
        {
            SaslHandshakeResponse answer = await ChooseAsync(broker, name, ct);
            offered = answer.Mechanisms;
            if (answer.ErrorCode == 0)
            {
                try
                {
                    await ScramAsync(broker, hash, ct);
                    return;
                }
                catch (UserException e)
                {
                    // A user may have a password for the other mechanism only.
                    refusal = e;
                }
            }
        }
        if (refusal is not null)
        {
            throw refusal;
        }
        if (!isPrivate || !offered.Contains(Plain) || (await ChooseAsync(broker, Plain, ct)).ErrorCode != 0)
        {
            throw new UserException($"the broker offers {string.Join(", ", offered)} for logins, and none of them can be used here");
        }
        await SendAsync(broker, $"\0{User}\0{Password}", ct);
    }

    private static Task<SaslHandshakeResponse> ChooseAsync(BrokerConnection broker, string mechanism, CancellationToken ct) =>
        broker.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = mechanism }, version: 1, ct);

    private async Task ScramAsync(BrokerConnection broker, HashAlgorithmName hash, CancellationToken ct)
    {
        string name = User.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);
        string nonce = Convert.ToBase64String(RandomNumberGenerator.GetBytes(18));
        string first = $"n={name},r={nonce}";
        string said = await SendAsync(broker, "n,," + first, ct);
        var values = said.Split(',').Where(static p => p is [_, '=', ..]).ToDictionary(static p => p[0], static p => p[2..]);
        if (!values.TryGetValue('r', out string? both) || !both.StartsWith(nonce, StringComparison.Ordinal)
            || !values.TryGetValue('s', out string? salt) || !int.TryParse(values.GetValueOrDefault('i'), out int iterations)
            || iterations is < 1 or > 10_000_000)
        {
            throw new IOException("the broker's answer to the login is none of SCRAM");
        }
        int length = CryptographicOperations.HashData(hash, []).Length;
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(Password), Convert.FromBase64String(salt), iterations, hash, length);
        string last = $"c=biws,r={both}";
        byte[] all = Encoding.UTF8.GetBytes($"{first},{said},{last}");
        byte[] key = CryptographicOperations.HmacData(hash, salted, "Client Key"u8);
        byte[] proof = CryptographicOperations.HmacData(hash, CryptographicOperations.HashData(hash, key), all);
        for (int i = 0; i < proof.Length; i++)
        {
            proof[i] ^= key[i];
        }
        string end = await SendAsync(broker, $"{last},p={Convert.ToBase64String(proof)}", ct);
        byte[] expected = CryptographicOperations.HmacData(hash, CryptographicOperations.HmacData(hash, salted, "Server Key"u8), all);
        if (end != "v=" + Convert.ToBase64String(expected))
        {
            throw new IOException("the broker does not know the password either: it is not the one that it seems to be");
        }
    }

    private static async Task<string> SendAsync(BrokerConnection broker, string message, CancellationToken ct)
    {
        SaslAuthenticateResponse answer = await broker.AskAsync<SaslAuthenticateResponse>(
            new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, version: 2, ct);
        return answer.ErrorCode == 0 ? Encoding.UTF8.GetString(answer.AuthBytes.Span)
            : throw new UserException($"the broker refuses the login: {answer.ErrorMessage}");
    }
}

using System.Security.Cryptography;
using System.Text;

namespace Skep.Kafka.Client;

/// <summary>Credentials for SASL authentication with SCRAM, or with PLAIN over TLS.</summary>
public sealed class SaslLogin(string user, string password)
{
    private const string Plain = "PLAIN";

    // In the order in which they are tried.
    private static readonly (string Name, HashAlgorithmName Hash)[] Mechanisms =
        [("SCRAM-SHA-512", HashAlgorithmName.SHA512), ("SCRAM-SHA-256", HashAlgorithmName.SHA256)];

    public string User => user;

    public string Password => password;

    /// <summary>The only mechanism to try; null for each in turn. Kafka closes the connection after one that fails.</summary>
    public string? Mechanism { get; init; }

    /// <summary>Whether PLAIN may send the password on a connection without TLS.</summary>
    public bool AllowsPlainWithoutTls { get; init; }

    /// <summary>Logs in on a connection.</summary>
    /// <param name="isEncrypted">Whether the connection uses TLS, which PLAIN requires.</param>
    /// <exception cref="KafkaException">The broker rejects the login.</exception>
    internal async Task RunAsync(BrokerConnection broker, bool isEncrypted, CancellationToken ct)
    {
        string[] offered = Mechanism == Plain ? [Plain] : [];
        KafkaException? refusal = null;
        foreach ((string name, HashAlgorithmName hash) in Mechanisms.Where(m => (Mechanism ?? m.Name) == m.Name))
        {
            SaslHandshakeResponse response = await ChooseAsync(broker, name, ct);
            offered = response.Mechanisms;
            if (response.ErrorCode == 0)
            {
                try
                {
                    await ScramAsync(broker, hash, ct);
                    return;
                }
                catch (KafkaException e)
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
        SaslHandshakeResponse? plain = (isEncrypted || AllowsPlainWithoutTls) && Mechanism is null or Plain && offered.Contains(Plain)
            ? await ChooseAsync(broker, Plain, ct) : null;
        if (plain is not { ErrorCode: 0 })
        {
            offered = plain?.Mechanisms ?? offered;
            throw new KafkaException($"the broker offers no usable SASL mechanism, only {string.Join(", ", offered)}");
        }
        await SendAsync(broker, $"\0{User}\0{Password}", ct);
    }

    private static Task<SaslHandshakeResponse> ChooseAsync(BrokerConnection broker, string mechanism, CancellationToken ct) =>
        broker.SendAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = mechanism }, version: 1, ct);

    private async Task ScramAsync(BrokerConnection broker, HashAlgorithmName hash, CancellationToken ct)
    {
        string name = User.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);
        string nonce = Convert.ToBase64String(RandomNumberGenerator.GetBytes(18));
        string first = $"n={name},r={nonce}";
        string challenge = await SendAsync(broker, "n,," + first, ct);
        var values = challenge.Split(',').Where(static p => p is [_, '=', ..]).ToDictionary(static p => p[0], static p => p[2..]);
        if (!values.TryGetValue('r', out string? both) || !both.StartsWith(nonce, StringComparison.Ordinal)
            || !values.TryGetValue('s', out string? salt) || !int.TryParse(values.GetValueOrDefault('i'), out int iterations)
            || iterations is < 1 or > 10_000_000)
        {
            throw new IOException("the broker sent an invalid SCRAM response");
        }
        int length = CryptographicOperations.HashData(hash, []).Length;
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(Password), Convert.FromBase64String(salt), iterations, hash, length);
        string last = $"c=biws,r={both}";
        byte[] all = Encoding.UTF8.GetBytes($"{first},{challenge},{last}");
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
            throw new IOException("the broker's SCRAM signature is invalid: it does not know the password, and may be an impostor");
        }
    }

    private static async Task<string> SendAsync(BrokerConnection broker, string message, CancellationToken ct)
    {
        SaslAuthenticateResponse response = await broker.SendAsync<SaslAuthenticateResponse>(
            new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, version: 2, ct);
        return response.ErrorCode == 0 ? Encoding.UTF8.GetString(response.AuthBytes.Span)
            : throw new KafkaException($"the broker rejected the login: {response.ErrorMessage}");
    }
}

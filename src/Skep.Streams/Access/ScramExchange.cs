using System.Security.Cryptography;
using System.Text;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>The server side of one SCRAM login (RFC 5802): two client messages, each with a response. The password is never sent.</summary>
/// <param name="mechanism">Kafka's number of the mechanism.</param>
/// <param name="nonce">The server's part of the nonce.</param>
internal sealed class ScramExchange(int mechanism, string nonce)
{
    private string _authMessage = "";
    private string _binding = "";
    private string _clientNonce = "";
    private PasswordProof _proof = new();

    /// <summary>The user who is logging in.</summary>
    public string User { get; private set; } = "";

    /// <summary>Handles the client-first message.</summary>
    /// <returns>The user.</returns>
    /// <exception cref="FormatException">The message is not valid SCRAM.</exception>
    public string Begin(string message)
    {
        // "n,," means no channel binding, and "y,," that the client supports it. An authorization id may appear between the commas; Kafka's
        // clients omit it or repeat the user.
        int bare = message.IndexOf("n=", StringComparison.Ordinal);
        Dictionary<char, string> values = Read(message);
        if (message.Split(',') is not ["n" or "y", _, ..] || bare < 3 || values.GetValueOrDefault('r') is not { Length: > 0 } given)
        {
            throw new FormatException("expected n,,n=USER,r=NONCE");
        }

        (_binding, _authMessage, _clientNonce) = (message[..bare], message[bare..], given);
        User = values['n'].Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        return User;
    }

    /// <summary>The server-first message.</summary>
    /// <param name="proof">The stored credential.</param>
    public string Challenge(PasswordProof proof)
    {
        _proof = proof;
        string challenge = $"r={_clientNonce}{nonce},s={Convert.ToBase64String(_proof.Salt.Span)},i={_proof.Iterations}";
        _authMessage += "," + challenge;
        return challenge;
    }

    /// <summary>Handles the client-final message.</summary>
    /// <returns>The server-final message, with the server's signature; null if the client's proof is wrong.</returns>
    /// <exception cref="FormatException">The message is not valid SCRAM.</exception>
    public string? End(string message)
    {
        int end = message.LastIndexOf(",p=", StringComparison.Ordinal);
        Dictionary<char, string> values = Read(message);

        // librdkafka sends its part of the nonce twice. Only ours, at the end, is checked.
        if (end < 0 || !values.GetValueOrDefault('r', "").EndsWith(nonce, StringComparison.Ordinal)
            || values.GetValueOrDefault('c') != Convert.ToBase64String(Encoding.UTF8.GetBytes(_binding)))
        {
            throw new FormatException("expected c=BINDING,r=NONCE,p=PROOF with the values of this login");
        }

        HashAlgorithmName hash = Scram.Mechanisms[mechanism].Hash;
        byte[] authMessage = Encoding.UTF8.GetBytes($"{_authMessage},{message[..end]}");
        byte[] key = CryptographicOperations.HmacData(hash, _proof.StoredKey.Span, authMessage);
        byte[] given = Convert.FromBase64String(values['p']);
        if (given.Length != key.Length)
        {
            return null;
        }

        for (int i = 0; i < key.Length; i++)
        {
            key[i] ^= given[i];
        }

        return CryptographicOperations.FixedTimeEquals(CryptographicOperations.HashData(hash, key), _proof.StoredKey.Span)
            ? "v=" + Convert.ToBase64String(CryptographicOperations.HmacData(hash, _proof.ServerKey.Span, authMessage))
            : null;
    }

    private static Dictionary<char, string> Read(string message)
    {
        var values = new Dictionary<char, string>();
        foreach (string part in message.Split(','))
        {
            if (part is [var name, '=', ..])
            {
                values[name] = part[2..];
            }
        }

        return values;
    }
}

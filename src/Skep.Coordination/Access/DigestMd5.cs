using System.Security.Cryptography;
using System.Text;

namespace Skep.Coordination.Access;

/// <summary>
/// The server side of SASL DIGEST-MD5 (RFC 2831) as ZooKeeper's clients use it: one realm, one quality of protection ("auth"), no
/// subsequent authentication. It is historic (RFC 6331): it hides the password in transit, but allows offline guessing.
/// </summary>
internal static class DigestMd5
{
    /// <summary>The realm and host that clients specify: ZooKeeper's name for itself in SASL.</summary>
    public const string Realm = "zk-sasl-md5";

    /// <summary>The maximum token size (RFC 2831, 2.1.2).</summary>
    public const int MaxTokenBytes = 4096;

    private const string Uri = "zookeeper/" + Realm;
    private const string OnlyUse = "00000001";
    private const string Quality = "auth";

    /// <summary>The challenge for the client.</summary>
    /// <param name="nonce">Must be unique.</param>
    public static byte[] Challenge(string nonce) =>
        Encoding.ASCII.GetBytes($"realm=\"{Realm}\",nonce=\"{nonce}\",charset=utf-8,algorithm=md5-sess");

    /// <summary>Verifies a client's response to a challenge.</summary>
    /// <param name="passwordOf">Returns a user's password; null for an unknown user.</param>
    /// <returns>The user, and the proof that the server knows the password too.</returns>
    /// <exception cref="SaslRefusedException">The response is invalid.</exception>
    public static (string User, byte[] Proof) Verify(ReadOnlySpan<byte> token, string nonce, Func<string, string?> passwordOf)
    {
        if (token.Length > MaxTokenBytes)
        {
            throw new SaslRefusedException($"the response has {token.Length} bytes; the limit is {MaxTokenBytes}");
        }
        Dictionary<string, string> given = SaslDirectives.Read(token);
        string Directive(string name) => given.GetValueOrDefault(name) ?? throw new SaslRefusedException($"the response has no {name}");
        bool isUtf8 = given.TryGetValue("charset", out string? charset) && charset == "utf-8";
        string user = Text(Directive("username"), isUtf8);
        Require("realm", Text(given.GetValueOrDefault("realm", ""), isUtf8), Realm);
        Require("nonce", Directive("nonce"), nonce);
        Require("nc", Directive("nc"), OnlyUse);
        Require("qop", given.GetValueOrDefault("qop", Quality), Quality);
        Require("digest-uri", Directive("digest-uri").ToLowerInvariant(), Uri);
        string? authorized = given.TryGetValue("authzid", out string? other) ? Text(other, isUtf8) : null;
        if (authorized is { Length: > 0 } && authorized != user)
        {
            throw new SaslRefusedException($"{user} cannot act as {authorized}: impersonation is not supported");
        }

        // An unknown user takes the same work, so that timing reveals nothing.
        string? password = passwordOf(user);
        byte[] session = Session(
            Secret(user, Realm, password ?? "", isUtf8), nonce, Directive("cnonce"), authorized is { Length: > 0 } ? other : null);
        string Response(string what) => DigestMd5.Response(session, $"{what}:{Directive("digest-uri")}", nonce, Directive("cnonce"));
        bool isValid = CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(Response("AUTHENTICATE")), Encoding.Latin1.GetBytes(Directive("response")));
        return isValid && password is not null
            ? (user, Encoding.ASCII.GetBytes("rspauth=" + Response("")))
            : throw new SaslRefusedException($"unknown user {user}, or wrong password");
    }

    /// <summary>H(user:realm:password).</summary>
    internal static byte[] Secret(string user, string realm, string password, bool isUtf8) =>
        Hash([.. Bytes(user, isUtf8), (byte)':', .. Bytes(realm, isUtf8), (byte)':', .. Bytes(password, isUtf8)]);

    /// <summary>H(A1), from the client's values with one byte per character.</summary>
    internal static byte[] Session(byte[] secret, string nonce, string cnonce, string? authzid) =>
        Hash([.. secret, .. Encoding.Latin1.GetBytes(authzid is null ? $":{nonce}:{cnonce}" : $":{nonce}:{cnonce}:{authzid}")]);

    /// <summary>The digest that proves knowledge of the session key.</summary>
    internal static string Response(byte[] session, string a2, string nonce, string cnonce) =>
        Hex(Hash(
            Encoding.Latin1.GetBytes($"{Hex(session)}:{nonce}:{OnlyUse}:{cnonce}:{Quality}:{Hex(Hash(Encoding.Latin1.GetBytes(a2)))}")));

    private static void Require(string name, string given, string expected)
    {
        if (given != expected)
        {
            throw new SaslRefusedException($"{name} is \"{given}\"; expected \"{expected}\"");
        }
    }

    // Values are kept with one byte per character until their charset is known.
    private static string Text(string bytes, bool isUtf8) => isUtf8 ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes)) : bytes;

    // Latin-1 where possible (RFC 2831, 2.1.2.1), so that the result does not depend on the client's encoding.
    private static byte[] Bytes(string text, bool isUtf8) =>
        text.All(static c => c <= 0xFF) ? Encoding.Latin1.GetBytes(text)
        : isUtf8 ? Encoding.UTF8.GetBytes(text)
        : throw new SaslRefusedException("the password has characters outside Latin-1, and the client does not support UTF-8");

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);

#pragma warning disable CA5351 // The mechanism is MD5.
    private static byte[] Hash(byte[] bytes) => MD5.HashData(bytes);
#pragma warning restore CA5351
}

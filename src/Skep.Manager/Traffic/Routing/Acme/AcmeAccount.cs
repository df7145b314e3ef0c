using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

/// <summary>An account, which signs requests with ES256 (RFC 7515).</summary>
/// <param name="Key">A P-256 key in PEM.</param>
/// <param name="Url">Empty before the registration.</param>
internal sealed record AcmeAccount(string Key, string Url)
{
    /// <summary>The response to a challenge (RFC 8555, section 8.1).</summary>
    public string KeyAuthorization(string token)
    {
        using ECDsa key = Open();
        return $"{token}.{Base64Url.EncodeToString(SHA256.HashData(AcmeJson.Object(json => WriteJwk(json, key))))}";
    }

    /// <summary>The body of a request. An empty payload reads the resource.</summary>
    public byte[] Sign(string url, string nonce, byte[] payload)
    {
        using ECDsa key = Open();
        string header = Base64Url.EncodeToString(AcmeJson.Object(json =>
        {
            json.WriteString("alg", "ES256");
            json.WriteString("nonce", nonce);
            json.WriteString("url", url);
            if (Url.Length > 0)
            {
                json.WriteString("kid", Url);
                return;
            }
            json.WriteStartObject("jwk");
            WriteJwk(json, key);
            json.WriteEndObject();
        }));
        string content = Base64Url.EncodeToString(payload);
        byte[] signature = key.SignData(Encoding.ASCII.GetBytes($"{header}.{content}"), HashAlgorithmName.SHA256);
        return AcmeJson.Object(json =>
        {
            json.WriteString("protected", header);
            json.WriteString("payload", content);
            json.WriteString("signature", Base64Url.EncodeToString(signature));
        });
    }

    // A record would print the key.
    public override string ToString() => Url;

    // The thumbprint (RFC 7638) depends on this order.
    private static void WriteJwk(Utf8JsonWriter json, ECDsa key)
    {
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        json.WriteString("crv", "P-256");
        json.WriteString("kty", "EC");
        json.WriteString("x", Base64Url.EncodeToString(point.X));
        json.WriteString("y", Base64Url.EncodeToString(point.Y));
    }

    private ECDsa Open()
    {
        var key = ECDsa.Create();
        key.ImportFromPem(Key);
        return key;
    }
}

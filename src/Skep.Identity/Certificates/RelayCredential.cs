using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Skep.Identity.Certificates;

/// <summary>
/// Lets a process relay containers' connections for a node, without the node's key. It is a key of its own, which the node's key has signed
/// for that purpose, and is valid as long as the node's certificate. It is not a certificate, so no TLS listener takes it for the node.
/// </summary>
/// <remarks>
/// The relay verifies the server by TLS, and then sends a proof that names that server, so one server cannot use it at another.
/// </remarks>
public sealed class RelayCredential
{
    private const int MaxPartBytes = 16 * 1024;
    private const DSASignatureFormat Format = DSASignatureFormat.Rfc3279DerSequence;

    private readonly byte[] _chain, _grant, _privateKey;

    private RelayCredential(byte[] chain, byte[] grant, byte[] privateKey) => (_chain, _grant, _privateKey) = (chain, grant, privateKey);

    /// <exception cref="CertificateException">The node's key is not an ECDSA key.</exception>
    public static RelayCredential Issue(NodeIdentity node)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using ECDsa signer =
            node.Certificate.GetECDsaPrivateKey() ?? throw new CertificateException("the node's key is not an ECDSA key");
        byte[] grant = signer.SignData(Grant(key.ExportSubjectPublicKeyInfo()), HashAlgorithmName.SHA256, Format);
        return new(node.CertificatePem, grant, key.ExportPkcs8PrivateKey());
    }

    /// <summary>Reads the result of <see cref="ToBytes"/>.</summary>
    public static async Task<RelayCredential> ParseAsync(byte[] bytes, CancellationToken ct)
    {
        using var stream = new MemoryStream(bytes);
        return new(await ReadPartAsync(stream, ct), await ReadPartAsync(stream, ct), await ReadPartAsync(stream, ct));
    }

    /// <summary>Reads a relay's proof, and returns the certificate of the node for which it relays.</summary>
    /// <param name="server">The identity of the node that reads it.</param>
    /// <exception cref="CertificateException">The proof is invalid, or is for another server.</exception>
    /// <exception cref="IOException">The stream fails.</exception>
    public static async Task<X509Certificate2> VerifyAsync(Stream relay, NodeIdentity server, DateTimeOffset now, CancellationToken ct)
    {
        byte[] chainPem = await ReadPartAsync(relay, ct), grant = await ReadPartAsync(relay, ct);
        byte[] publicKey = await ReadPartAsync(relay, ct), signature = await ReadPartAsync(relay, ct);
        try
        {
            X509Certificate2Collection chain = Pem.Certificates(chainPem, "the certificate of the relay's node");
            X509Certificate2 node = chain.FirstOrDefault() ?? throw new CertificateException("the relay has sent no certificate");
            chain.RemoveAt(0);
            _ = TrustedChain.Issuer(node, chain, server.Root, now);
            using ECDsa? nodeKey = node.GetECDsaPublicKey();
            if (nodeKey?.VerifyData(Grant(publicKey), grant, HashAlgorithmName.SHA256, Format) != true)
            {
                throw new CertificateException("the relay's key is not signed by its node");
            }

            using var relayKey = ECDsa.Create();
            relayKey.ImportSubjectPublicKeyInfo(publicKey, out _);
            return relayKey.VerifyData(Proof(server.NodeId), signature, HashAlgorithmName.SHA256, Format)
                ? node
                : throw new CertificateException("the relay's proof is for another server");
        }
        catch (CryptographicException e)
        {
            throw new CertificateException($"the relay's credential cannot be checked: {e.Message}", e);
        }
    }

    /// <summary>The credential with its private key.</summary>
    public byte[] ToBytes() => [.. Part(_chain), .. Part(_grant), .. Part(_privateKey)];

    /// <summary>What the relay sends to a server whose certificate it has verified.</summary>
    public byte[] ProveTo(string serverNodeId)
    {
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(_privateKey, out _);
        byte[] signature = key.SignData(Proof(serverNodeId), HashAlgorithmName.SHA256, Format);
        return [.. Part(_chain), .. Part(_grant), .. Part(key.ExportSubjectPublicKeyInfo()), .. Part(signature)];
    }

    private static byte[] Grant(byte[] publicKey) => [.. "skep-relay/2 key\0"u8, .. publicKey];

    private static byte[] Proof(string serverNodeId) => [.. "skep-relay/2 server\0"u8, .. Encoding.UTF8.GetBytes(serverNodeId)];

    private static byte[] Part(byte[] content)
    {
        byte[] part = new byte[sizeof(int) + content.Length];
        BinaryPrimitives.WriteInt32BigEndian(part, content.Length);
        content.CopyTo(part, sizeof(int));
        return part;
    }

    private static async Task<byte[]> ReadPartAsync(Stream stream, CancellationToken ct)
    {
        byte[] header = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(header, ct);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (length > MaxPartBytes)
        {
            throw new CertificateException($"a part of the relay's credential has {length} bytes; the limit is {MaxPartBytes}");
        }

        byte[] content = new byte[length];
        await stream.ReadExactlyAsync(content, ct);
        return content;
    }
}

using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Skep.Coordination.Access;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Authenticates clients by user name and password (ZooKeeper's scheme <c>digest</c>) or by SASL. The identity is added to the session with
/// a write, so that every member knows it.
/// </summary>
internal sealed class Authentication(
    MemberOptions options, RequestPipeline requests, ConnectionCloser closer, Outbox outbox)
{
    private const int NonceBytes = 24;

    /// <summary>Handles an <c>auth</c> packet: credentials, or with Skep's own scheme the choice of linearizable reads.</summary>
    public void Authenticate(Connection connection, RequestHeader header, AuthPacket packet, long nowMs)
    {
        string? proof = packet.Auth is { } auth ? Encoding.UTF8.GetString(auth.Span) : null;
        switch (packet.Scheme)
        {
            case "digest" when connection.Peer.MayProveByPassword && proof is { Length: <= ConnectionCloser.MaxProofLength }:
                var identity = new AclId("digest", Digest(proof));
                if (connection.IsReadOnly)
                {
                    connection.OwnIdentities = [.. connection.OwnIdentities.Append(identity).Distinct()];
                    Respond(connection, header, ErrorCode.Ok);
                    break;
                }
                requests.AddWrite(connection, header.Xid, OpCode.Auth, Encode(identity), nowMs);
                break;
            case "ip" or "x509":
                // Both identities come from the connection itself.
                Respond(connection, header, ErrorCode.Ok);
                break;
            case "skep" when proof is "reads=linearizable" or "reads=sequential":
                connection.IsLinearizable = proof == "reads=linearizable";
                Respond(connection, header, ErrorCode.Ok);
                break;
            default:
                Respond(connection, header, ErrorCode.AuthFailed);
                closer.RejectFailedAuth(connection, packet.Scheme);
                break;
        }
    }

    /// <summary>
    /// Handles a step of SASL (DIGEST-MD5). As in ZooKeeper, the client's first token gets a challenge. Its second proves that it knows the
    /// password, and the response proves that this member does too.
    /// </summary>
    public void StepSasl(Connection connection, RequestHeader header, SaslToken token, long nowMs)
    {
        if (options.PasswordOf is null)
        {
            // As in ZooKeeper without configured users: the client continues unauthenticated.
            RespondToSasl(connection, header, null, nowMs);
            return;
        }
        string? nonce = connection.SaslNonce;
        connection.SaslNonce = null;
        try
        {
            if (!connection.Peer.MayProveByPassword)
            {
                throw new SaslRefusedException("the connection is not encrypted: SASL requires TLS or the loopback");
            }
            if (nonce is null)
            {
                Span<byte> random = stackalloc byte[NonceBytes];
                options.Fill(random);
                connection.SaslNonce = Convert.ToBase64String(random);
                RespondToSasl(connection, header, DigestMd5.Challenge(connection.SaslNonce), nowMs);
                return;
            }
            (string user, byte[] proof) = DigestMd5.Verify(token.Token.GetValueOrDefault().Span, nonce, options.PasswordOf);
            var identity = new AclId("sasl", user);
            if (connection.IsReadOnly)
            {
                connection.OwnIdentities = [.. connection.OwnIdentities.Append(identity).Distinct()];
                RespondToSasl(connection, header, proof, nowMs);
                return;
            }
            requests.AddWrite(connection, header.Xid, OpCode.Auth, Encode(identity), nowMs, proof);
        }
        catch (SaslRefusedException e)
        {
            connection.Reply(
                header.Xid, 0, ErrorCode.AuthFailed, new SaslToken(null), static (SaslToken t, ref JuteWriter w) => t.Write(ref w));
            closer.RejectFailedSasl(connection, e.Message);
        }
    }

    private void Respond(Connection connection, RequestHeader header, ErrorCode err)
    {
        connection.Reply(header.Xid, 0, err);
        outbox.Wake(connection);
    }

    // Queued as a read whose body is the response, so that responses stay in order.
    private void RespondToSasl(Connection connection, RequestHeader header, byte[]? token, long nowMs) =>
        requests.AddRead(connection, header.Xid, OpCode.Sasl, Encode(new SaslToken(token)), nowMs);

    /// <summary>user:password as ACLs have it: user:base64(SHA-1(user:password)).</summary>
    private static string Digest(string proof)
    {
#pragma warning disable CA5350 // ZooKeeper's digest scheme is SHA-1.
        return proof.Split(':')[0] + ":" + Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(proof)));
#pragma warning restore CA5350
    }

    private static byte[] Encode<T>(T record) where T : IJuteRecord<T>
    {
        var bytes = new ArrayBufferWriter<byte>();
        JuteFrame.Put(bytes, record);
        return bytes.WrittenSpan.ToArray();
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Manager.Problems;

namespace Skep.Manager.Certificates;

/// <summary>
/// Replaces the root CA as SwarmKit does. The old root signs the new one, so that the new one's certificates are valid under both. When
/// every node has such a certificate, the new root takes the old one's place.
/// </summary>
internal static class RootRotations
{
    private const int MinRsaBits = 2048;

    private static readonly ECCurve[] Curves = [ECCurve.NamedCurves.nistP256, ECCurve.NamedCurves.nistP384, ECCurve.NamedCurves.nistP521];
    private static readonly TimeSpan MinValidity = TimeSpan.FromDays(365), ExpectedTime = TimeSpan.FromMinutes(10);

    /// <summary>Whether a spec asks for another root CA. One that omits the counter does not, unlike in SwarmKit.</summary>
    public static bool IsRequested(Cluster cluster, CAConfig wanted) =>
        wanted.ForceRotate > (cluster.RootCa?.LastForcedRotation ?? 0)
        || (!wanted.SigningCaCert.IsEmpty && wanted.SigningCaCert != (cluster.RootCa?.RootRotation?.CaCert ?? cluster.RootCa?.CaCert));

    /// <summary>Begins a rotation, in place of one that is in progress.</summary>
    /// <exception cref="Grpc.Core.RpcException">The given root CA is invalid.</exception>
    public static void Begin(RootCA stored, CAConfig wanted, TimeProvider time)
    {
        RootCa next = wanted.SigningCaCert.IsEmpty ? RootCa.Create(time) : Read(wanted, time.GetUtcNow());
        var present = RootCa.ForSigning(stored.CaCert.Span, stored.CaKey.Span);
        if (IssuerKeyOf(next) == IssuerKeyOf(present))
        {
            throw Refusal.Invalid("the new root CA has the key of the present one: create another key, or omit both to have one created");
        }
        if (present.Roots.Any(ForbidsIntermediates))
        {
            throw Refusal.Precondition("the present root CA cannot sign a successor, because its path length is 0: create a new cluster");
        }
        stored.LastForcedRotation = Math.Max(stored.LastForcedRotation, wanted.ForceRotate);
        stored.RootRotation = new()
        {
            CaCert = ByteString.CopyFrom(next.BundlePem),
            CaKey = ByteString.CopyFrom(next.SigningKeyPem),
            CrossSignedCaCert = ByteString.CopyFrom(present.CrossSign(next, time.GetUtcNow())),
        };
    }

    /// <summary>The nodes that have not reported a certificate of the new root, including those that are down.</summary>
    public static List<Node> Awaited(RootRotation rotation, IEnumerable<Node> nodes)
    {
        ByteString key = IssuerKeyOf(RootCa.FromBundle(rotation.CaCert.Span));
        return [.. nodes.Where(node => node.Description?.TlsInfo?.CertIssuerPublicKey != key)];
    }

    /// <summary>Makes the new root the only one. Join tokens contain the root's digest, so they change too.</summary>
    public static void Complete(Cluster cluster)
    {
        RootRotation rotation = cluster.RootCa.RootRotation;
        var root = RootCa.FromBundle(rotation.CaCert.Span);
        cluster.RootCa = new()
        {
            CaCert = rotation.CaCert,
            CaKey = rotation.CaKey,
            CaCertHash = root.DigestText,
            JoinTokens =
                new() { Worker = $"{JoinToken.Generate(root, cluster.Fips)}", Manager = $"{JoinToken.Generate(root, cluster.Fips)}" },
            LastForcedRotation = cluster.RootCa.LastForcedRotation,
        };
    }

    public static IEnumerable<Problem> FindProblems(Store.IStoreLists lists)
    {
        if (lists.List<Cluster>().FirstOrDefault()?.RootCa?.RootRotation is { } rotation
            && Awaited(rotation, lists.List<Node>()) is [_, ..] nodes)
        {
            string names = UserText.List([.. nodes.OrderByDescending(LostTasks.IsDown).Select(NodeNames.Of)]);
            var text = new ProblemText(
                "rotation",
                $"The old root CA is still trusted, because the rotation waits for {UserText.Count(nodes.Count, "node")}: {names}",
                nodes.Exists(LostTasks.IsDown)
                    ? "Start the nodes that are down, or remove them: swarmctl node rm --force NODE"
                    : "If this lasts, look for \"failed to renew the certificate\" in the logs of these nodes",
                "nodes");
            yield return new("root-ca", "cluster", V1.ProblemSeverity.Warning, ExpectedTime, () => text);
        }
    }

    private static ByteString IssuerKeyOf(RootCa root) => ByteString.CopyFrom(root.Roots[0].PublicKey.ExportSubjectPublicKeyInfo());

    private static bool ForbidsIntermediates(X509Certificate2 root) =>
        root.Extensions.OfType<X509BasicConstraintsExtension>()
            .Any(static e => e is { HasPathLengthConstraint: true, PathLengthConstraint: 0 });

    // OpenSSL refuses weaker keys, and Docker Engines other curves.
    private static bool HasAcceptedKey(X509Certificate2 root)
    {
        using RSA? rsa = root.GetRSAPublicKey();
        using ECDsa? ecdsa = root.GetECDsaPublicKey();
        return rsa?.KeySize >= MinRsaBits || Curves.Any(curve => curve.Oid.Value == ecdsa?.ExportParameters(false).Curve.Oid?.Value);
    }

    private static RootCa Read(CAConfig wanted, DateTimeOffset now)
    {
        if (wanted.SigningCaKey.IsEmpty)
        {
            throw Refusal.Invalid("the new root CA needs its key, because the managers sign node certificates with it");
        }
        try
        {
            var root = RootCa.ForSigning(wanted.SigningCaCert.Span, wanted.SigningCaKey.Span);
            if (root.Roots is not [X509Certificate2 only] || only.Subject != only.Issuer)
            {
                throw new CertificateException("expected exactly one certificate, which is self-signed");
            }
            if (only.NotAfter.ToUniversalTime() < now + MinValidity)
            {
                throw new CertificateException("it must be valid for at least one more year");
            }
            if (ForbidsIntermediates(only))
            {
                throw new CertificateException("its path length is 0, so it could never sign a successor; create it without pathlen");
            }
            if (!HasAcceptedKey(only))
            {
                throw new CertificateException($"TLS needs an RSA key of at least {MinRsaBits} bits, or one on P-256, P-384 or P-521");
            }
            root.CheckSigning(now);
            return root;
        }
        catch (CertificateException e)
        {
            throw Refusal.Invalid($"invalid root CA: {e.Message}");
        }
    }
}

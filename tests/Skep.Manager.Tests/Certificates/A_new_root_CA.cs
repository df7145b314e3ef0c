using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Certificates;
using Skep.Manager.Certificates;

namespace Skep.Manager.Tests.Certificates;

public sealed class A_new_root_CA
{
    private readonly RootCA _stored;

    public A_new_root_CA()
    {
        var present = RootCa.Create(TimeProvider.System);
        _stored = new() { CaCert = ByteString.CopyFrom(present.BundlePem), CaKey = ByteString.CopyFrom(present.SigningKeyPem) };
    }

    [Theory]
    [InlineData(1024, 800, false, "at least 2048 bits")]
    [InlineData(2048, 800, true, "path length is 0")]
    [InlineData(2048, 300, false, "one more year")]
    public void That_would_break_the_cluster_is_refused(int bits, int days, bool forbidsIntermediates, string reason)
    {
        RpcException error =
            Assert.Throws<RpcException>(() => RootRotations.Begin(_stored, Own(bits, days, forbidsIntermediates), TimeProvider.System));

        Assert.Contains(reason, error.Status.Detail);
        Assert.Null(_stored.RootRotation);
    }

    [Fact]
    public void Waits_for_every_node_and_then_replaces_the_root_and_the_tokens()
    {
        CAConfig wanted = Own(2048, 800, forbidsIntermediates: false);
        using var root = X509Certificate2.CreateFromPem(wanted.SigningCaCert.ToStringUtf8());
        var info = new NodeTLSInfo { CertIssuerPublicKey = ByteString.CopyFrom(root.PublicKey.ExportSubjectPublicKeyInfo()) };
        var cluster = new Cluster { RootCa = _stored };

        RootRotations.Begin(_stored, wanted, TimeProvider.System);
        Node[] nodes = [new() { Id = "renewed", Description = new() { TlsInfo = info } }, new() { Id = "down" }];
        Assert.Equal("down", Assert.Single(RootRotations.Awaited(_stored.RootRotation, nodes)).Id);

        RootRotations.Complete(cluster);
        Assert.Equal(root.Thumbprint, RootCa.FromBundle(cluster.RootCa.CaCert.Span).Roots.Single().Thumbprint);
        Assert.NotEqual(cluster.RootCa.JoinTokens.Worker, cluster.RootCa.JoinTokens.Manager);
    }

    private static CAConfig Own(int bits, int days, bool forbidsIntermediates)
    {
        using var key = RSA.Create(bits);
        var request = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, forbidsIntermediates, 0, true));
        using X509Certificate2 root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(days));
        return new()
        {
            SigningCaCert = ByteString.CopyFromUtf8(root.ExportCertificatePem()),
            SigningCaKey = ByteString.CopyFromUtf8(key.ExportPkcs8PrivateKeyPem()),
        };
    }
}

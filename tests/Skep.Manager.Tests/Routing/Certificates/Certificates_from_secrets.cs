using System.Security.Cryptography;
using Skep.Manager.Routing.Certificates;
using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class Certificates_from_secrets : SimulatedLeader
{
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    [Theory]
    [InlineData("pkcs8", "{0}\n{1}{2}", "\n")]
    [InlineData("rsa", "{2}{1}{0}", "\n")]
    [InlineData("rsa-pkcs8", "\uFEFF{1}\uFEFF{2}\uFEFF{0}", "\r\n")]
    [InlineData("ec", "Bag Attributes\n{0}{2}subject=shop\n{1}", "\r\n")]
    public async Task Are_read_in_any_order_and_preferred_to_ACME(string format, string layout, string newline)
    {
        using AsymmetricAlgorithm key = format.StartsWith("rsa", StringComparison.Ordinal) ? RSA.Create(2048) : TestCa.NewKey();
        string keyPem = format switch
        {
            "rsa" => ((RSA)key).ExportRSAPrivateKeyPem(),
            "ec" => ((ECDsa)key).ExportECPrivateKeyPem(),
            _ => key.ExportPkcs8PrivateKeyPem(),
        };
        string leaf = TestCa.Sign(new(key), Now, Month, "*.Example.com");
        await DeployAsync(string.Format(layout, keyPem, leaf, TestCa.RootPem).Replace("\n", newline), $"{Shop} *.example.com");

        Assert.Equal((leaf + TestCa.RootPem, key.ExportPkcs8PrivateKeyPem() + "\n"), (Served()!.Chain, Served()!.Key));
        Assert.Equal((Source.Secret, Source.Secret, ""), (Status().Source, Served("*.example.com")!.Source, Status().Problem));
        Assert.Empty(Authority.Requests);
    }

    [Theory]
    [InlineData("other key", "has no certificate that matches the private key")]
    [InlineData("other host", "does not cover shop.example.com (its certificate is for example.org)")]
    [InlineData("expired", "has a certificate that expired at 2029-12-31")]
    [InlineData("early", "has a certificate that is not valid before 2030-01-02")]
    [InlineData("encrypted", "has an encrypted private key")]
    [InlineData("weak", "has an unsupported private key")]
    [InlineData("no key", "has no private key")]
    [InlineData("no certificate", "has no certificate in PEM")]
    [InlineData("truncated", "has a malformed or truncated PEM block")]
    [InlineData("corrupt", "has a corrupt certificate")]
    [InlineData("missing", "does not exist")]
    public async Task Are_explained_and_replaced_by_ACME_if_they_cannot_be_used(string fault, string text)
    {
        using AsymmetricAlgorithm key = fault == "weak" ? RSA.Create(1024) : TestCa.NewKey();
        using ECDsa other = TestCa.NewKey();
        (string keyPem, string leaf) = (key.ExportPkcs8PrivateKeyPem(), TestCa.Sign(new(key), Now, Month, Shop));
        await DeployAsync(fault switch
        {
            "other key" => other.ExportPkcs8PrivateKeyPem() + leaf,
            "other host" => TestCa.Bundle(Now, Month, "example.org"),
            "expired" => TestCa.Bundle(Now.AddDays(-31), Month, Shop),
            "early" => TestCa.Bundle(Now.AddDays(1), Month, Shop),
            "encrypted" =>
                key.ExportEncryptedPkcs8PrivateKeyPem("x", new(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1)) + leaf,
            "weak" => keyPem + leaf,
            "no key" => leaf,
            "no certificate" => keyPem,
            "truncated" => keyPem + leaf[..200],
            "corrupt" => keyPem + PemEncoding.WriteString("CERTIFICATE", [1, 2, 3]),
            _ => null,
        });

        Assert.Equal(Source.Acme, Served()!.Source);
        Assert.StartsWith($"secret tls {text}", Status().Problem);
        Assert.EndsWith("--route-certificate", Status().Problem);
    }

    [Fact]
    public async Task May_cover_only_some_hosts_of_a_service()
    {
        await DeployAsync(TestCa.Bundle(Now, Month, Shop), $"{Shop} example.org");

        Assert.Equal((Source.Secret, Source.Acme, ""), (Status().Source, Status("example.org").Source, Status("example.org").Problem));
    }

    [Fact]
    public async Task Take_over_when_they_become_valid_and_hand_over_before_they_expire()
    {
        await DeployAsync(TestCa.Bundle(Now.AddDays(1), TimeSpan.FromDays(100), Shop));

        await RunAsync(days: 100);
        Assert.Equal(Source.Secret, Served()!.Source);

        await RunAsync(days: 1, minutes: -30);
        Assert.Equal((Source.Acme, 2), (Served()!.Source, Authority.Issuances.Count));
        Assert.Contains("that expires at", Status().Problem);
    }

    [Fact]
    public async Task Stay_in_use_after_their_expiry_if_there_is_no_other()
    {
        await DeployAsync(TestCa.Bundle(Now, Month, "*.example.com"), "*.example.com");
        await RunAsync(days: 31);

        Assert.NotNull(Served("*.example.com"));
        Assert.Contains("that expired at", Status("*.example.com").Problem);
        Assert.Contains("secret tls", Assert.Single(Warnings));
    }

    [Fact]
    public async Task Are_parsed_once()
    {
        await DeployAsync(TestCa.Bundle(Now, Month, Shop));

        Assert.Same(Store.Read(SiteFacts.Of).Sites[0].Preferred!.Bundle, Store.Read(SiteFacts.Of).Sites[0].Preferred!.Bundle);
    }

    private async Task DeployAsync(string? secret, string hosts = Shop)
    {
        await TurnOnAcmeAsync();
        await (secret is null ? Task.CompletedTask : Store.SecretAsync("tls", secret));
        await Store.RouteAsync("shop", hosts, "tls");
        await RunAsync(seconds: 10);
    }
}

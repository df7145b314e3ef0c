using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Router.Tests;

public sealed class TlsTests
{
    [Theory]
    [InlineData("SHOP.test", "CN=exact")]
    [InlineData("other.test", "CN=wildcard")]
    [InlineData("a.b.test", "CN=Skep router: no certificate for this host")]
    [InlineData("", "CN=Skep router: no certificate for this host")]
    public async Task The_server_name_chooses_the_certificate(string name, string subject)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.Router.SetCertificates([CertificateOf(Site, Issue("exact")), CertificateOf("*.test", Issue("wildcard"))], []);
        Assert.Equal(subject, await SubjectAsync(router, name));
    }

    [Fact]
    public async Task The_whole_chain_is_sent_and_nothing_is_fetched()
    {
        using var authority = new TcpListener(IPAddress.Loopback, 0);
        authority.Start();
        string[] urls = [$"http://{authority.LocalEndpoint}/"];
        X509Certificate2 issuer = Issue("issuer", Issue("root"), new X509AuthorityInformationAccessExtension(urls, urls));
        X509Certificate2 leaf = Issue("leaf", issuer, new X509AuthorityInformationAccessExtension(urls, urls));
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.Router.SetCertificates([CertificateOf(Site, leaf, issuer)], []);
        string[] chain = [];
        await using SslStream tls = await router.HandshakeAsync(Site, sent => chain = sent);
        Assert.Equal(["CN=leaf", "CN=issuer"], chain);
        Assert.False(authority.Pending());
    }

    [Fact]
    public async Task A_new_certificate_leaves_connections_open_and_a_corrupt_one_leaves_its_predecessor()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        router.Router.SetCertificates([CertificateOf(Site, Issue("first"))], []);
        using var client = new RawClient(await router.HandshakeAsync(Site));
        SiteCertificate second = CertificateOf(Site, Issue("second"));
        router.Router.SetCertificates([second], []);
        Assert.Equal("https", (await client.GetAsync()).Seen("X-Forwarded-Proto"));

        SiteCertificate wrongKey = new(CertificateOf(Site, Issue("third"))) { Key = second.Key };
        foreach (SiteCertificate corrupt in new[] { wrongKey, new(second) { Chain = "text" }, new(second) { Key = "" } })
        {
            router.Router.SetCertificates([corrupt], []);
            Assert.Equal("CN=second", await SubjectAsync(router, Site));
            Assert.Contains("shop.test cannot be loaded, and the previous one stays", Assert.Single(router.Router.TakeReport().Problems));
        }
        router.Router.SetCertificates([], [Site]);
        Assert.Empty(router.Router.TakeReport().Problems);
        Assert.Contains("no certificate", await SubjectAsync(router, Site));
    }

    [Fact]
    public async Task A_route_that_prefers_HTTPS_redirects_once_it_has_a_public_certificate()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(new HttpRoute(RouteOf()) { PrefersHttps = true });
        SiteCertificate certificate = CertificateOf(Site, Issue("leaf"));
        router.Router.SetCertificates([new(certificate) { Source = SiteCertificateStatus.Types.Source.PrivateCa }], []);
        Assert.Equal(200, (await router.GetAsync()).Status);
        router.Router.SetCertificates([certificate], []);
        Assert.Equal("https://shop.test/a?b", (await router.GetAsync("/a?b"))["Location"]);
        Assert.Equal(
            $"https://shop.test:{router.Router.HttpsAddress!.Port}/",
            (await router.GetAsync("/", $"{Site}:{router.Router.HttpAddress!.Port}"))["Location"]);
    }

    private static async Task<string> SubjectAsync(RouterFixture router, string name)
    {
        await using SslStream tls = await router.HandshakeAsync(name);
        return tls.RemoteCertificate!.Subject;
    }
}

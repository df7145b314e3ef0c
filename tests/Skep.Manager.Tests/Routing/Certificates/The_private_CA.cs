using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Tests.Support;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class The_private_CA : SimulatedLeader
{
    [Fact]
    public async Task Is_created_for_the_first_private_name_and_renews_its_certificates()
    {
        await RunAsync(seconds: 1);
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(CaAsync)).StatusCode);

        await Store.RouteAsync("shop", "shop.internal");
        await RunAsync(seconds: 1);
        (string ca, string serial) = (await CaAsync(), Status("shop.internal").Serial);
        await RunAsync(days: 59);
        Assert.Equal((serial, ""), (Status("shop.internal").Serial, Status("shop.internal").Problem));

        await RunAsync(days: 2);
        Assert.NotEqual(serial, Status("shop.internal").Serial);
        Assert.Equal(ca, await CaAsync());
        Assert.DoesNotContain("PRIVATE KEY", ca);
    }

    [Theory]
    [Needs("curl", "openssl")]
    [InlineData("localhost", "localhost")]
    [InlineData("shop.localhost", "shop.localhost")]
    [InlineData("*.apps.internal", "shop.apps.internal")]
    [InlineData("nas.home.arpa", "nas.home.arpa")]
    [InlineData("wiki", "wiki")]
    public async Task Signs_certificates_that_curl_and_openssl_accept(string host, string requested)
    {
        StoredSiteCertificate ca = PrivateAuthority.Create(DateTimeOffset.UtcNow);
        StoredSiteCertificate leaf = PrivateAuthority.Sign(ca, host, DateTimeOffset.UtcNow);
        using var certificate = X509Certificate2.CreateFromPem(leaf.Chain, leaf.Key);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.UseHttps(certificate)));
        await using WebApplication server = builder.Build();
        server.Run(static http => http.Response.WriteAsync("hello"));
        await server.StartAsync();
        string target = $"--connect-to ::127.0.0.1:{new Uri(server.Urls.Single()).Port}";

        Assert.Equal(
            "hello", await RunAsync(ca.Chain, leaf.Chain, "curl", $"-q -sS --noproxy * --cacert ca {target} https://{requested}/"));
        Assert.Equal(
            "leaf: OK\n",
            await RunAsync(ca.Chain, leaf.Chain, "openssl", $"verify -purpose sslserver -verify_hostname {requested} -CAfile ca leaf"));
    }

    [Theory]
    [Needs("openssl")]
    [InlineData("bank.example.com", "permitted subtree violation")]
    [InlineData("192.0.2.1", "excluded subtree violation")]
    public async Task Cannot_vouch_for_a_public_name_or_an_address(string name, string error)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        StoredSiteCertificate ca = PrivateAuthority.Create(now);
        using var issuer = X509Certificate2.CreateFromPem(ca.Chain, ca.Key);
        using ECDsa key = TestCa.NewKey();
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(name, out IPAddress? address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(name);
        }
        var request = new CertificateRequest("O=Skep", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using X509Certificate2 leaf = request.Create(issuer, now.AddMinutes(-1), now.AddDays(1), [1]);

        Assert.Contains(error, await RunAsync(ca.Chain, leaf.ExportCertificatePem(), "openssl", "verify -CAfile ca leaf"));
    }

    private static async Task<string> RunAsync(string ca, string leaf, string tool, string arguments)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-private-ca-");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "ca"), ca);
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "leaf"), leaf);
            using Process process = Process.Start(new ProcessStartInfo($"/usr/bin/{tool}", arguments)
            {
                WorkingDirectory = directory.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            return string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private async Task<string> CaAsync() => (await Api.GetPrivateCa(new(), Call.From("manager"))).Certificate;
}

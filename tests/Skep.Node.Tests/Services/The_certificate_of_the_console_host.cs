using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Access.Admission;
using Skep.Manager.Routing;
using Skep.Node.Services.WebConsole;
using Skep.Store;
using Skep.V1;
using Skep.WebConsole;
using Skep.WebConsole.Web;

namespace Skep.Node.Tests.Services;

public sealed class The_certificate_of_the_console_host
{
    private const string Host = "console.example.com";

    private static readonly StoredKind<StoredSiteCertificate> Issued =
        new(ConfidentialKinds.Prefix + "site-certificate.v1", StoredSiteCertificate.Parser);

    [Fact]
    public async Task Is_served_for_its_name_and_replaced_without_a_restart()
    {
        TimeProvider time = TimeProvider.System;
        using var store = new ClusterStore(time);
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = (IPEndPoint)reserved.LocalEndPoint!;
        StoredSiteCertificate ownPem = Certificate("own");
        using var own = X509Certificate2.CreateFromPem(ownPem.Chain, ownPem.Key);
        var named = new ConsoleCertificate(store);
        var options = new ConsoleOptions
        {
            Listen = address,
            Url = $"https://{address}",
            Tls = _ => new() { ServerCertificate = own },
            ClusterHost = named.Host,
            TlsForName = named.For,
        };
        string noSocket = Path.Combine(Path.GetTempPath(), $"skep-{Guid.NewGuid():N}.sock");
        using var gateway = new UserGateway(store, static _ => Task.FromResult(true), noSocket, time, NullLogger<UserGateway>.Instance);
        await using var console = new ConsoleService(new("manager-1", gateway, static () => []), options, time, NullLoggerFactory.Instance);
        await console.StartAsync();
        Assert.Equal(("CN=own", false), await VisitAsync(address, Host));

        await store.UpdateAsync(static tx => StoredSettings.Put(tx, new() { ConsoleHost = Host }));
        Assert.Equal(("CN=own", true), await VisitAsync(address, Host));

        foreach (string subject in (string[])["first", "renewed"])
        {
            await store.UpdateAsync(tx => Issued.Put(tx, Host, Certificate(subject)));
            Assert.Equal(($"CN={subject}", true), await VisitAsync(address, Host.ToUpperInvariant()));
        }
        Assert.Equal(("CN=own", true), await VisitAsync(address, "127.0.0.1"));
        Assert.Equal(("CN=own", false), await VisitAsync(address, "other.example.com"));
    }

    private static StoredSiteCertificate Certificate(string subject)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest($"CN={subject}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return new() { Chain = certificate.ExportCertificatePem(), Key = key.ExportPkcs8PrivateKeyPem() };
    }

    // The client takes the server name from the Host header.
    private static async Task<(string? Subject, bool IsAccepted)> VisitAsync(IPEndPoint address, string host)
    {
        string? subject = null;
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => (subject = shown?.Subject) is not null },
        });
        http.DefaultRequestHeaders.Host = host;
        using HttpResponseMessage response = await http.GetAsync($"https://{address}/");
        return (subject, response.StatusCode != HttpStatusCode.Forbidden);
    }
}

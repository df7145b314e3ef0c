using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing.Certificates;

[Needs("pebble")]
public sealed class Orders_at_Pebble
{
    private const string Shop = "shop.example.com";
    private const string Elsewhere = "elsewhere.example.com";
    private const string Closed = "closed.example.com";
    private const string Unknown = "unknown.example.com";

    private static readonly string Long = $"{new string('a', 60)}.example.com";

    [Fact]
    public async Task Issue_and_renew_certificates_and_explain_failed_validations()
    {
        using var store = new ClusterStore(TimeProvider.System);
        await using WebApplication router = await StartRouterAsync(store);
        int port = new Uri(router.Urls.Single()).Port;
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), port));
        using var pebble = new Pebble();
        await pebble.StartAsync(port);
        await Task.WhenAll(((string[])[Shop, Long, Elsewhere]).Select(host => pebble.ResolveAsync(host, "127.0.0.1")));
        await pebble.ResolveAsync(Closed, "127.0.0.2");
        var context = new OrderContext(store, TimeProvider.System, NullLogger.Instance)
        {
            HasRouter = static () => true,
            UntilAppliedAsync = static (_, _, _) => Task.FromResult<IReadOnlyList<string>?>([]),
        };
        var api = new SiteCertificatesService(store, context.Counts, TimeProvider.System);
        await using var loop = new CertificateKeeperLoop(new(context), context);
        loop.Start();
        await store.RouteAsync("shop", $"{Shop} {Long} {Elsewhere} {Closed} {Unknown}");

        await store.SetAsync(s => (s.AcmeDirectory, s.AcmeEmail) = (pebble.Directory, "admin@example.com"));
        await UntilAsync(store, Shop, static s => s.Problem.Contains("--acme-ca"));

        await store.SetAsync(static s => s.AcmeCa = TestCa.RootPem);
        await store.Until(static view => SiteCertificateView.Challenges(view).Count > 0, "an order has its challenge");
        await loop.StopAsync();
        loop.Start();
        SiteCertificateStatus first = await UntilAsync(store, Shop, static s => s.Serial.Length > 0);
        await UntilAsync(store, Long, static s => s.Serial.Length > 0);
        await UntilAsync(store, Elsewhere, static s => s.Problem.Contains("points to another server"));
        await UntilAsync(store, Closed, static s => s.Problem.Contains("cannot connect to port 80"));
        await UntilAsync(store, Unknown, static s => s.Problem.Contains("does not resolve"));

        await api.Renew(new() { Host = Shop }, Call.From("manager"));
        await UntilAsync(store, Shop, s => s.Serial != first.Serial);
        SiteCertificate served = store.Read(SiteCertificateView.ForRouters).Single(static c => c.Host == Shop);
        using var leaf = X509Certificate2.CreateFromPem(served.Chain, served.Key);
        Assert.True(leaf.MatchesHostname(Shop));
        Assert.StartsWith("Pebble Intermediate CA", first.Issuer);
        Assert.Equal(2, served.Chain.Split("BEGIN CERTIFICATE").Length - 1);
    }

    [Fact]
    [Needs("lego", "curl")]
    public async Task Issue_a_wildcard_by_DNS_without_a_router_and_keep_the_credentials_out_of_errors()
    {
        const string Wildcard = "*.example.com";
        using var store = new ClusterStore(TimeProvider.System);
        using var pebble = new Pebble();
        await pebble.StartAsync(httpPort: 1);
        var context =
            new OrderContext(store, TimeProvider.System, NullLogger.Instance) { HasRouter = static () => false, UntilAppliedAsync = null! };
        await using var loop = new CertificateKeeperLoop(new(context), context);
        loop.Start();
        string variables = $"# for tests\r\nexport EXEC_PATH={pebble.CreateDnsProvider("right-token")}\nEXEC_POLLING_INTERVAL=1\n";
        await store.SecretAsync("wrong", $"{variables}TOKEN=wrong-token");
        await store.SecretAsync("right", $"{variables}TOKEN=\"right-token\"");
        await store.RouteAsync("shop", Wildcard);

        var dns = new AcmeDns
        {
            Provider = "exec",
            SecretId = "wrong",
            Domains = { "example.com" },
            Flags = { $"--dns.resolvers={pebble.DnsAddress}", "--dns.disable-cp" },
        };
        await store.SetAsync(s => (s.AcmeDirectory, s.AcmeEmail, s.AcmeCa, s.AcmeDns) = (pebble.Directory, "a@b.org", TestCa.RootPem, dns));
        Assert.DoesNotContain("wrong-token", (await UntilAsync(store, Wildcard, static s => s.Problem.Contains("by DNS failed"))).Problem);

        await store.SetAsync(static s => s.AcmeDns.SecretId = "right");
        await UntilAsync(store, Wildcard, static s => s.Serial.Length > 0);
        SiteCertificate served = Assert.Single(store.Read(SiteCertificateView.ForRouters));
        using var leaf = X509Certificate2.CreateFromPem(served.Chain, served.Key);
        Assert.True(leaf.MatchesHostname(Shop));
    }

    private static async Task<SiteCertificateStatus> UntilAsync(ClusterStore store, string host, Func<SiteCertificateStatus, bool> holds)
    {
        SiteCertificateStatus? status = null;
        try
        {
            await store.Until(view => holds(status = SiteCertificateView.Statuses(view, DateTimeOffset.UtcNow)[host]), host);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"unexpected status: {status}");
        }
        return status!;
    }

    private static async Task<WebApplication> StartRouterAsync(ClusterStore store)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication router = builder.Build();
        router.Run(http => http.Response.WriteAsync(
            store.Read(SiteCertificateView.Challenges)
                .FirstOrDefault(c => c.Host != Elsewhere && http.Request.Path == $"/.well-known/acme-challenge/{c.Token}")?.Response
            ?? "another site"));
        await router.StartAsync();
        return router;
    }
}
